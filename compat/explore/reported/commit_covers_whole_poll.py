"""A consumer commits after each record, but names no offset.

That commits everything that it has polled, so a failure loses the rest of the batch. The twin names the offset.

Report: https://github.com/linkedin/kafka-monitor/issues/303
"""

from contextlib import closing

from reported_common import BUG, Source, handle

with closing(Source()) as source:
    while source.running:
        for record in source.batch():
            handle(record, 0.05)
            if BUG:
                source.consumer.commit(asynchronous=True)
            else:
                source.commit([record])
