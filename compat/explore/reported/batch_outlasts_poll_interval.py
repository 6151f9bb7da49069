"""A full batch takes longer than max.poll.interval.ms.

With a backlog, the consumer leaves the group during each batch, fails to commit, and starts on the same records
again. The twin takes small batches. The interval is scaled down from minutes.

Report: https://github.com/AronChung/blog/issues/97
"""

from contextlib import closing

from reported_common import BUG, Source, handle

with closing(Source({"max.poll.interval.ms": 10_000})) as source:
    while source.running:
        records = source.batch(size=100 if BUG else 10)
        for record in records:
            handle(record, 0.12)
        source.commit(records)
