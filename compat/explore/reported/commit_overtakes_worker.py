"""A pool of workers commits a finished record while an earlier one is still in progress.

A crash then loses the earlier one. The twin commits only up to the first unfinished record.

Report: https://github.com/robinhood/faust/issues/682
"""

import random
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing

from reported_common import BUG, Record, Source, handle

jobs: list[tuple[Record, Future[None]]] = []
with closing(Source()) as source, ThreadPoolExecutor(8) as pool:
    while source.running:
        if len(jobs) >= 64:
            time.sleep(0.05)
        elif record := source.poll(0.05):
            seconds = 1.0 if random.random() < 0.2 else 0.05  # some calls downstream are slow
            jobs.append((record, pool.submit(handle, record, seconds)))
        finished = []
        for started, job in list(jobs):
            if job.done():
                job.result()
                jobs.remove((started, job))
                finished.append(started)
            elif not BUG:
                break
        source.commit(finished)
