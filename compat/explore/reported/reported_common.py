"""What the programs of this directory share. None of their bugs is in this file."""

import json
import os
import signal
import sys
import time
import uuid
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

if sys.argv[1:] not in (["bug"], ["ok"]):
    sys.exit(f"usage: {sys.argv[0]} bug|ok")

BUG = sys.argv[1] == "bug"
SERVICE = Path(sys.argv[0]).stem
CLUSTER = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
INPUT = "orders"
OUTPUT = "invoices"


@dataclass(frozen=True)
class Record:
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None


class InvalidOrder(Exception):
    """The record is not an order, and never will be."""


def parse(record: Record) -> str:
    """Return the id of the order in a record."""
    try:
        order = json.loads(record.value or b"")["id"]
    except (ValueError, KeyError, TypeError, RecursionError) as error:
        raise InvalidOrder(type(error).__name__) from None
    if not (isinstance(order, str) and len(order) == 15 and order.isascii() and order.isdigit()):
        raise InvalidOrder("malformed id")
    return order


def order_of(record: Record) -> str | None:
    """Like parse, but log an invalid record and return None."""
    try:
        return parse(record)
    except InvalidOrder as error:
        log(f"skipping {record.partition}@{record.offset}: {error}")
        return None


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def emit(order: str) -> None:
    """Print a result with one write, which neither a thread nor a kill can split."""
    os.write(sys.stdout.fileno(), f"{order}\n".encode())


def handle(record: Record, seconds: float = 0) -> None:
    """Work on an order for some time, then print it."""
    if order := order_of(record):
        time.sleep(seconds)
        emit(order)


def write_atomically(path: Path, text: str) -> None:
    temporary = path.with_name(f"{uuid.uuid4()}.tmp")
    with temporary.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(path)


def offsets_after(records: Iterable[Record]) -> list[TopicPartition]:
    """Return the offset that follows the last of the records, for each partition."""
    last = {record.partition: record.offset for record in records}
    return [TopicPartition(INPUT, partition, offset + 1) for partition, offset in last.items()]


class Source:
    """A member of the service's group that commits only when told to. SIGTERM clears `running`.

    Rebalances are eager: each one revokes all partitions, also those that then come back.
    """

    def __init__(self, config: dict[str, Any] | None = None) -> None:
        defaults = {
            "group.id": SERVICE,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "isolation.level": "read_committed",
            "session.timeout.ms": 10_000,
            "topic.metadata.refresh.interval.ms": 10_000,
        }
        self.running = True
        self.buffer: list[Record] = []
        self.consumer = Consumer({**CLUSTER, **defaults, **(config or {})})
        self.consumer.subscribe(
            [INPUT],
            on_assign=lambda _, partitions: self.assigned(partitions),
            on_revoke=lambda _, partitions: self.revoked(),
        )
        signal.signal(signal.SIGTERM, self.stop)

    def stop(self, *_: object) -> None:
        self.running = False

    def close(self) -> None:
        self.consumer.close()

    def assigned(self, partitions: list[TopicPartition]) -> None:
        self.consumer.assign(partitions)

    def revoked(self) -> None:
        self.buffer.clear()

    def poll(self, seconds: float = 0.2) -> Record | None:
        message = self.consumer.poll(seconds)
        if message is None:
            return None
        if error := message.error():
            if error.code() != KafkaError._MAX_POLL_EXCEEDED:  # after which the client rejoins by itself
                raise KafkaException(error)
            log(str(error))
            return None
        partition, offset = message.partition(), message.offset()
        assert partition is not None
        assert offset is not None
        return Record(partition, offset, message.key(), message.value())

    def batch(self, size: int = 100, seconds: float = 0.5) -> list[Record]:
        """Collect records until there are enough or the time is up."""
        deadline = time.monotonic() + seconds
        while len(self.buffer) < size and (left := deadline - time.monotonic()) > 0:
            if record := self.poll(left):
                self.buffer.append(record)
        records, self.buffer = self.buffer, []
        return records

    def commit(self, records: Iterable[Record]) -> None:
        """Commit up to and including the records. A failure only means that they may come again."""
        if offsets := offsets_after(records):
            try:
                self.consumer.commit(offsets=offsets, asynchronous=False)
            except KafkaException as error:
                log(f"commit failed: {error}")


def new_producer() -> Producer:
    return Producer({**CLUSTER, "enable.idempotence": True, "message.timeout.ms": 10_000})


def send(producer: Producer, key: bytes | None, order: str) -> bool:
    """Write one result, and return whether Kafka acknowledged it."""
    reports: list[KafkaError | None] = []
    producer.produce(OUTPUT, order.encode(), key, on_delivery=lambda error, _: reports.append(error))
    while not reports:
        producer.flush(1)
    return reports[0] is None


def new_transactional_producer() -> Producer:
    producer = Producer({**CLUSTER, "transactional.id": SERVICE})
    producer.init_transactions()
    return producer


def transact(producer: Producer, source: Source, records: list[Record], offsets: list[TopicPartition]) -> None:
    """Write results and offsets atomically. An error must end the process; the next one settles the transaction."""
    producer.begin_transaction()
    for record in records:
        if order := order_of(record):
            producer.produce(OUTPUT, order.encode(), record.key)
    producer.send_offsets_to_transaction(offsets, source.consumer.consumer_group_metadata(), 30)
    producer.commit_transaction()
