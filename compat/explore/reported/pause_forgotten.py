"""A consumer with back pressure forgets in a rebalance which partitions it has paused.

The client remembers, so a partition that comes back stays paused for ever. The twin resumes partitions before it
forgets them.

Report: https://github.com/atleon/atleon/issues/422
"""

import random
from contextlib import closing

from confluent_kafka import TopicPartition
from reported_common import BUG, INPUT, Source, handle

LIMIT = 10
paused: set[int] = set()


class ThrottledSource(Source):
    def resume(self) -> None:
        if paused:
            self.consumer.resume([TopicPartition(INPUT, number) for number in paused])
            paused.clear()

    def revoked(self) -> None:
        super().revoked()
        if BUG:
            paused.clear()
        else:
            self.resume()


with closing(ThrottledSource({"fetch.wait.max.ms": 100})) as source:
    while source.running:
        if record := source.poll(0 if source.buffer else 0.2):
            source.buffer.append(record)
            if len(source.buffer) >= LIMIT:
                source.consumer.pause([TopicPartition(INPUT, record.partition)])
                paused.add(record.partition)
        elif source.buffer:
            oldest = source.buffer.pop(0)
            handle(oldest, random.uniform(0.05, 0.25))
            source.commit([oldest])
        if not source.buffer:
            source.resume()
    source.resume()
