"""A failed commit ends the listener thread of a web application, and the process lives on.

Nothing is consumed any more, and the supervisor sees no reason for a restart. The twin exits when the thread has
ended.

Report: https://github.com/NimzyMaina/flask_kafka/issues/3
"""

import sys
import threading
import time
from contextlib import closing

from reported_common import BUG, Source, handle, offsets_after


def listen(source: Source) -> None:
    with closing(source):
        while source.running:
            if record := source.poll():
                handle(record, 0.05)
                source.consumer.commit(offsets=offsets_after([record]), asynchronous=False)


source = Source()
listener = threading.Thread(target=listen, args=(source,))
listener.start()
while source.running:  # stands for the web server
    if not BUG and not listener.is_alive():
        sys.exit("the listener has ended")
    time.sleep(0.2)
listener.join()
