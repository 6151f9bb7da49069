"""An outbox puts a failed message aside for a later retry, and goes on with newer ones.

After an outage of Kafka, the results of one key are out of order. The twin sends nothing until the oldest message
is acknowledged. Both may repeat a message whose acknowledgement was lost.

Report: https://github.com/dotnetcore/CAP/issues/1078
"""

import sqlite3
import time
from contextlib import closing

from reported_common import BUG, Source, new_producer, order_of, send

RETRY_SECONDS = 5
producer = new_producer()
database = sqlite3.connect("outbox.db")
database.execute("CREATE TABLE IF NOT EXISTS outbox (id TEXT UNIQUE, key BLOB, due REAL DEFAULT 0, sent DEFAULT 0)")


def dispatch() -> None:
    for order, key, due in database.execute("SELECT id, key, due FROM outbox WHERE NOT sent ORDER BY rowid").fetchall():
        if due > time.time():
            if BUG:
                continue
            return
        sent = send(producer, key, order)
        with database:
            database.execute(
                "UPDATE outbox SET sent = ?, due = ? WHERE id = ?", (sent, time.time() + RETRY_SECONDS, order)
            )
        if not sent:
            return


with closing(Source()) as source:
    while source.running:
        records = source.batch()
        with database:
            for record in records:
                if order := order_of(record):
                    database.execute("INSERT OR IGNORE INTO outbox (id, key) VALUES (?, ?)", (order, record.key))
        source.commit(records)
        dispatch()
