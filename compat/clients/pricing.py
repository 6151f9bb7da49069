"""The program of package pricing, with confluent-kafka: pricing.py BROKERS"""
import faulthandler
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer

common = {"bootstrap.servers": sys.argv[1], "reconnect.backoff.max.ms": 200}
producer = Producer({**common, "transactional.id": "pricing"})
consumer = Consumer({**common, "group.id": "pricing", "enable.auto.commit": False, "auto.offset.reset": "earliest",
                     "session.timeout.ms": 6000, "heartbeat.interval.ms": 200})


def price(orders):
    """Returns whether the transaction is committed."""
    for order in orders:
        producer.produce("priced", b"priced " + order.value(), order.key())
    producer.flush()
    try:
        send_offsets()
        if input("commit?\n") != "true":
            return False
        producer.commit_transaction()
        return True
    except KafkaException as e:
        if e.args[0].txn_requires_abort():
            return False
        raise


def send_offsets():
    """Ends the process if librdkafka waits for a group coordinator that is gone: see docs/clients.md."""
    faulthandler.dump_traceback_later(5, exit=True)
    try:
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata())
    finally:
        faulthandler.cancel_dump_traceback_later()


def poll():
    """Returns up to ten orders, and none from before a rebalance."""
    orders.clear()
    while len(orders) < 10 and (order := consumer.poll(0.1)) is not None:
        if not order.error():
            orders.append(order)
    return orders


def rewind():
    for partition in consumer.committed(consumer.assignment()):
        if partition.offset < 0:
            partition.offset = OFFSET_BEGINNING
        consumer.seek(partition)


orders = []
producer.init_transactions()
consumer.subscribe(["orders"], on_revoke=lambda *_: orders.clear())
while True:
    if poll():
        producer.begin_transaction()
        if not price(orders):
            producer.abort_transaction()
            rewind()
