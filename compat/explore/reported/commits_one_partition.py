"""A batch has records of several partitions, but only its last record is committed.

The records of the other partitions come again after a restart or a rebalance. The twin commits every partition.
Unlike the reported service, this one uses transactions, so that the twin repeats nothing.

Report: https://github.com/ordermentum/steveo/pull/1054
"""

from contextlib import closing

from reported_common import BUG, Source, new_transactional_producer, offsets_after, transact

producer = new_transactional_producer()
with closing(Source()) as source:
    while source.running:
        if records := source.batch():
            transact(producer, source, records, offsets_after(records[-1:] if BUG else records))
