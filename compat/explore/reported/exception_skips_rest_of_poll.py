"""An exception from the handler of one record ends the loop over the whole poll.

The good records behind it are never handled. The twin goes on with the next record.

Report: https://github.com/micronaut-projects/micronaut-kafka/issues/372
"""

from contextlib import closing

from reported_common import BUG, InvalidOrder, Source, emit, log, parse

with closing(Source()) as source:
    while source.running:
        records = source.batch()
        for record in records:
            try:
                emit(parse(record))
            except InvalidOrder as error:
                log(f"the handler failed: {error}")
                if BUG:
                    break
        source.commit(records)
