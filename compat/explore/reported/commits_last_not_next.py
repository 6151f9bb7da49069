"""A service commits the offset of the last record that it handled, not of the next one.

Each restart or rebalance repeats one record of each partition. The twin adds one. Unlike the reported service, this
one uses transactions, so that the twin repeats nothing.

Report: https://github.com/apache/flink/pull/2579
"""

from contextlib import closing

from confluent_kafka import TopicPartition
from reported_common import BUG, INPUT, Source, new_transactional_producer, transact

producer = new_transactional_producer()
with closing(Source()) as source:
    while source.running:
        if records := source.batch():
            ends = {record.partition: record.offset if BUG else record.offset + 1 for record in records}
            transact(producer, source, records, [TopicPartition(INPUT, number, end) for number, end in ends.items()])
