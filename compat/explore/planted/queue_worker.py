"""Polls into a queue, from which a thread bills. With "bug" the automatic commit covers queued orders."""

import os
import queue
import sys
import threading
import time

from confluent_kafka import Consumer, Message

work: queue.Queue[Message] = queue.Queue()
done: queue.Queue[Message] = queue.Queue()


def bill() -> None:
    while True:
        order = work.get()
        time.sleep(0.5)  # the work
        print("billed", order.value())
        done.put(order)


threading.Thread(target=bill, daemon=True).start()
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
    order = consumer.poll(0.3)
    if order is not None and not order.error():
        work.put(order)
    while not bug and not done.empty():
        consumer.store_offsets(message=done.get())  # after a revocation this fails, and the process starts again
