"""Charges each order in SQLite, and then commits. With "bug" an order that is delivered again is charged again."""

import json
import os
import sqlite3
import sys

from confluent_kafka import Consumer

constraint = "" if sys.argv[1] == "bug" else "primary key"
db = sqlite3.connect("shop.db", isolation_level=None)
db.execute("pragma synchronous = off")
db.execute(f"create table if not exists charges (id text {constraint})")
consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])
while True:
    order = consumer.poll(1)
    if order is None or order.error():
        continue
    db.execute("insert or ignore into charges values (?)", [json.loads(order.value() or b"")["id"]])
    consumer.commit(message=order, asynchronous=False)
