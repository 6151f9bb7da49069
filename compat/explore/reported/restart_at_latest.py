"""A new service starts at the end of each partition that has no committed offset.

If it restarts before it has committed on every partition, it skips what arrived in between. The twin starts at the
beginning.

Report: https://github.com/fyndiq/confluent_kafka_helpers/pull/48
"""

from contextlib import closing

from reported_common import BUG, Source, handle

with closing(Source({"auto.offset.reset": "latest" if BUG else "earliest"})) as source:
    while source.running:
        if record := source.poll():
            handle(record, 0.02)
            source.commit([record])
