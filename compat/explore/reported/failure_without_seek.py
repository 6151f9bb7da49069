"""A consumer expects a failed record to come again because it did not commit it.

The next poll goes on with newer records, whose commit covers the failed one. The twin seeks back. Here the handler
fails when it cannot write its result.

Report: https://github.com/navikt/common-java-modules/pull/484
"""

from contextlib import closing

from confluent_kafka import TopicPartition
from reported_common import BUG, INPUT, Source, log, new_producer, order_of, send

producer = new_producer()
with closing(Source()) as source:
    while source.running:
        if record := source.poll():
            order = order_of(record)
            if order is None or send(producer, record.key, order):
                source.commit([record])
                continue
            log("the handler failed; leaving the record uncommitted")
            if not BUG:
                source.consumer.seek(TopicPartition(INPUT, record.partition, record.offset))
