"""An archiver cuts files by the clock, but names them only by partition and first offset.

An instance that hangs loses its partition, and its successor uploads a longer file from the same offset. The first
then wakes and overwrites that with its shorter one. The twin never uses a name twice.

Report: https://github.com/confluentinc/kafka-connect-storage-cloud/issues/800
"""

import os
import time
import uuid
from contextlib import closing
from pathlib import Path

from reported_common import BUG, Record, Source, order_of, write_atomically


def upload(records: list[Record]) -> None:
    name = f"{records[0].partition}+{records[0].offset}"
    if not BUG:
        name += f"+{uuid.uuid4()}"
    text = "".join(f"{order}\n" for record in records if (order := order_of(record)))
    time.sleep(0.3)  # the way to the object store
    write_atomically(Path(os.environ["SHARED_DIR"], f"{name}.orders"), text)


with closing(Source()) as source:
    while source.running:
        records = source.batch(size=1000, seconds=1)
        for partition in {record.partition for record in records}:
            upload([record for record in records if record.partition == partition])
        source.commit(records)
