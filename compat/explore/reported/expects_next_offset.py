"""A sink discards as stale any record whose offset is not exactly the next one.

After a gap in the offsets, as compaction or retention leaves, it discards the rest of the partition. The twin has
no such check.

Report: https://github.com/confluentinc/kafka-connect-hdfs/issues/132
"""

import json
from contextlib import closing
from pathlib import Path

from reported_common import (
    BUG,
    Source,
    handle,
    log,
    write_atomically,
)

CHECKPOINT = Path("checkpoint.json")
expected: dict[str, int] = json.loads(CHECKPOINT.read_text()) if CHECKPOINT.exists() else {}
with closing(Source()) as source:
    while source.running:
        written = []
        for record in source.batch():
            if BUG and record.offset != expected.get(str(record.partition), record.offset):
                log(f"stale record {record.partition}@{record.offset}")
                continue
            handle(record)
            expected[str(record.partition)] = record.offset + 1
            written.append(record)
        if written:
            write_atomically(CHECKPOINT, json.dumps(expected))
            source.commit(written)
