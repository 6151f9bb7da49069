"""Writes an invoice for each order, and then commits.

With "no-flush" it does not wait for the write. With "ignore-error" it waits, but ignores the outcome. "ok" is correct.
"""

import os
import sys

from confluent_kafka import Consumer, KafkaError, Producer

mode, servers = sys.argv[1], os.environ["KAFKA_BOOTSTRAP_SERVERS"]
producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "message.timeout.ms": 3000})
consumer = Consumer(
    {
        "bootstrap.servers": servers,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])
outcomes: list[KafkaError | None] = []
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    outcomes.clear()
    producer.produce("invoices", order.value(), order.key(), on_delivery=lambda error, _: outcomes.append(error))
    if mode == "no-flush":
        producer.poll(0)
    else:
        producer.flush()
    if mode == "ok" and (len(outcomes) != 1 or outcomes[0] is not None):
        sys.exit(f"the invoice was not written: {outcomes}")
    consumer.commit(message=order, asynchronous=False)
