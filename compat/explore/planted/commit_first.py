"""Bills and commits each order. With "bug" it commits first. Further arguments are configs of the consumer."""

import os
import sys
import time

from confluent_kafka import Consumer

bug = sys.argv[1] == "bug"
consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        **dict(argument.split("=", 1) for argument in sys.argv[2:]),
    }
)
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    if bug:
        consumer.commit(message=order, asynchronous=False)
    time.sleep(0.02)  # the work
    print("billed", order.value())
    if not bug:
        consumer.commit(message=order, asynchronous=False)  # an error ends the process, which then starts again
