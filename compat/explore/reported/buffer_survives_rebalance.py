"""A sink that stores offsets with its rows keeps its buffer through a rebalance.

A partition that comes back is read again from the stored offset, so the buffered records are stored twice. The twin
empties the buffer. In both, an epoch in the database fences former owners.

Report: https://github.com/akka/alpakka-kafka/issues/1038
"""

import os
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, TopicPartition
from reported_common import BUG, INPUT, Source, offsets_after, order_of

database = sqlite3.connect(Path(os.environ["SHARED_DIR"], "ledger.db"), timeout=30)
database.execute("CREATE TABLE IF NOT EXISTS ledger (id TEXT)")
database.execute("CREATE TABLE IF NOT EXISTS progress (part INTEGER PRIMARY KEY, next INTEGER, epoch INTEGER)")
epochs: dict[int, int] = {}


class LedgerSource(Source):
    def assigned(self, partitions: list[TopicPartition]) -> None:
        epochs.clear()
        starts = []
        with database:
            for number in (each.partition for each in partitions):
                database.execute("INSERT OR IGNORE INTO progress VALUES (?, ?, 0)", (number, OFFSET_BEGINNING))
                database.execute("UPDATE progress SET epoch = epoch + 1 WHERE part = ?", (number,))
                rows = database.execute("SELECT next, epoch FROM progress WHERE part = ?", (number,))
                offset, epochs[number] = rows.fetchone()
                starts.append(TopicPartition(INPUT, number, offset))
        super().assigned(starts)

    def revoked(self) -> None:
        epochs.clear()
        if not BUG:
            self.buffer.clear()


with closing(LedgerSource()) as source:
    while source.running:
        records = [record for record in source.batch(seconds=2) if record.partition in epochs]
        with database:
            for end in offsets_after(records):
                update = database.execute(
                    "UPDATE progress SET next = ? WHERE part = ? AND epoch = ?",
                    (end.offset, end.partition, epochs[end.partition]),
                )
                if not update.rowcount:
                    sys.exit("another instance has claimed the partition")
            for record in records:
                if order := order_of(record):
                    database.execute("INSERT INTO ledger VALUES (?)", (order,))
        source.commit(records)  # only for those who watch the lag
