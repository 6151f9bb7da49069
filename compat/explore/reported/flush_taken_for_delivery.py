"""A relay takes an empty producer queue for proof of delivery.

A result that fails for good also leaves the queue, so its input is committed and the result is lost. The twin reads
the delivery reports and exits on a failure.

Report: https://github.com/tenzir/tenzir/pull/6406
"""

import sys
from contextlib import closing

from confluent_kafka import KafkaError
from reported_common import BUG, OUTPUT, Source, log, new_producer, order_of

producer = new_producer()
reports: list[KafkaError | None] = []
with closing(Source()) as source:
    while source.running:
        records = source.batch()
        for record in records:
            if order := order_of(record):
                producer.produce(OUTPUT, order.encode(), record.key, on_delivery=lambda error, _: reports.append(error))
        while producer.flush(1):
            log("waiting for Kafka")
        if not BUG and any(error is not None for error in reports):
            sys.exit("a result was not delivered")
        reports.clear()
        source.commit(records)
