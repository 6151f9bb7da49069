# Shared by the Python clients: generates records until standard input ends, and
# counts those that are acknowledged and read.
import sys
import threading
import time

bootstrap, topic, group = sys.argv[1:4]


class Story:
    """Records the acknowledged values, and the partitions and offsets at which each value was read."""

    def __init__(self):
        self.lock = threading.Lock()
        self.acked, self.places = set(), {}
        self.ending = threading.Event()
        threading.Thread(target=lambda: (sys.stdin.read(), self.ending.set()), daemon=True).start()

    def ack(self, value):
        with self.lock:
            self.acked.add(value)

    def note(self, partition, offset, value):
        """Records that a consumer has read a value at an offset."""
        with self.lock:
            self.places.setdefault(value.decode(), set()).add((partition, offset))

    def missing(self):
        with self.lock:
            return len(self.acked - self.places.keys())

    def verdict(self, client, codecs):
        """Returns the counts of acknowledged, read, lost and duplicated records."""
        read, doubled = len(self.places), sum(len(p) - 1 for p in self.places.values())
        return f"{client} codecs={','.join(codecs)} acked={len(self.acked)} read={read} lost={self.missing()} doubled={doubled}"


def batches(codec):
    """Yields ten values at a time, enough to reach all partitions."""
    i = 0
    while True:
        yield [f"{codec} {n}" + " pizza" * 50 for n in range(i, i + 10)]
        i += 10


def until_read(story, timeout=30):
    """Waits until all acknowledged records are read, or reading stops making progress."""
    left, since = story.missing(), time.monotonic()
    while left and time.monotonic() - since < timeout:
        time.sleep(0.1)
        now = story.missing()
        if now < left:
            left, since = now, time.monotonic()
