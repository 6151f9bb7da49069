"""A record that can never be valid is retried like a passing failure.

It comes again for ever and blocks its partition. The twin drops it.

Report: https://github.com/ethpandaops/xatu/pull/861
"""

import time
from contextlib import closing

from confluent_kafka import TopicPartition
from reported_common import BUG, INPUT, InvalidOrder, Source, emit, log, parse

with closing(Source()) as source:
    while source.running:
        if record := source.poll():
            try:
                emit(parse(record))
            except (InvalidOrder, OSError) as error:
                log(f"cannot store {record.partition}@{record.offset}: {error}")
                if BUG or isinstance(error, OSError):
                    time.sleep(0.2)
                    source.consumer.seek(TopicPartition(INPUT, record.partition, record.offset))
                    continue
            source.commit([record])
