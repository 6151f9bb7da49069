"""Sends and consumes with PyPI's rocketmq, which wraps the C++ client. The argument is the name server.

For each line of its input it sends 20 messages, and prints "received N" once the consumer has all that were sent.
"""

import os
import sys
import threading

from rocketmq.client import Message, Producer, PushConsumer, RecvMessage, SendStatus

arrived = threading.Condition()
failed: set[bytes] = set()
received: set[bytes] = set()


def consume(message: RecvMessage) -> None:
    with arrived:
        if message.body == b"0" and not failed:
            failed.add(message.body)
            raise RuntimeError("the first message needs a retry")
        received.add(message.body)
        arrived.notify()


def main(name_server: str) -> None:
    consumer = PushConsumer("billing")
    consumer.set_namesrv_addr(name_server)
    consumer.subscribe("orders", consume, "paid")
    consumer.start()
    producer = Producer("shop")
    producer.set_namesrv_addr(name_server)
    producer.start()
    sent: set[bytes] = set()
    print("ready", flush=True)
    for _ in sys.stdin:
        for _ in range(20):
            body = str(len(sent)).encode()
            message = Message("orders")
            message.set_tags("paid")
            message.set_body(body)
            assert producer.send_sync(message).status == SendStatus.OK
            sent.add(body)
        with arrived:
            assert arrived.wait_for(lambda: received == sent, 120), sorted(sent - received)
        print("received", len(received), flush=True)


if __name__ == "__main__":
    try:
        main(sys.argv[1])
    except BaseException:
        sys.excepthook(*sys.exc_info())
        os._exit(1)  # the client's threads would keep the process alive
