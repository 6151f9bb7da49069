import pytest
from confluent_kafka import Consumer, Producer

from brokersim import Cluster


@pytest.mark.brokersim("-t", "orders:1:3:min.insync.replicas=2", "-c", "offsets.topic.num.partitions=1")
def test_a_group_reads_what_was_written_before_and_after_a_failover(kafka_cluster: Cluster) -> None:
    producer = Producer({"bootstrap.servers": kafka_cluster.bootstrap_servers, "enable.idempotence": True})
    producer.produce("orders", b"before")
    assert producer.flush(30) == 0
    leader = kafka_cluster.partition("orders")["leader"]

    killed = kafka_cluster.do("kill leader orders-0")
    assert killed["nodes"] == [f"broker-{leader}"]
    producer.produce("orders", b"after")
    assert producer.flush(30) == 0
    assert "leader.elected" in [e["kind"] for e in kafka_cluster.events(killed["after"])]

    kafka_cluster.do(f"start {leader}")
    kafka_cluster.wait("full-isr")
    consumer = Consumer(
        {"bootstrap.servers": kafka_cluster.bootstrap_servers, "group.id": "billing", "auto.offset.reset": "earliest"}
    )
    consumer.subscribe(["orders"])
    assert [m.value() for m in consumer.consume(2, 60)] == [b"before", b"after"]
    kafka_cluster.wait("group-stable billing 1")
    consumer.close()
    kafka_cluster.wait("group-offset billing orders-0 2")
    kafka_cluster.wait("caught-up billing")

    isolated = kafka_cluster.do("isolate group-coordinator billing")
    slow = kafka_cluster.do("slow-disk 1 1ms")
    kafka_cluster.heal(isolated["fault"])
    assert [f["id"] for f in kafka_cluster.state()["faults"]] == [slow["fault"]]
    kafka_cluster.heal()
    assert kafka_cluster.state()["faults"] == []
