"""Bills each order slowly in the poll loop. With "bug" it has the defaults, so a commit covers the current order."""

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
        "enable.auto.offset.store": bug,
    }
)
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    time.sleep(0.5)  # the work
    print("billed", order.value())
    if not bug:
        consumer.store_offsets(message=order)
