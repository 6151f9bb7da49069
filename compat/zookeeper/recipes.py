"""Uses kazoo's recipes before and after a line of input, by which every coordinator node and one broker have died.

Arguments: a connect string, and the state of a partition that the broker leads.
"""
import json
import queue
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, RolledBackError

hosts, state = sys.argv[1:]
ann, bob = KazooClient(hosts, timeout=30), KazooClient(hosts, timeout=30)
ann.start()
bob.start()
assert ann.server_version()[:2] == (3, 9)
leaders, epochs = queue.Queue(), queue.Queue()


def stand(client, name):
    def lead():
        leaders.put(name)
        threading.Event().wait()

    threading.Thread(target=client.Election("/app/leader", name).run, args=[lead], daemon=True).start()


stand(ann, "ann")
assert leaders.get(timeout=30) == "ann"
stand(bob, "bob")
held, wanted = ann.Lock("/app/lock"), bob.Lock("/app/lock")
assert held.acquire()
bob.DataWatch(state, lambda data, stat: epochs.put(json.loads(data)["leader_epoch"]))
assert epochs.get(timeout=30) == 0
transaction = ann.transaction()
transaction.create("/app/never")
transaction.check("/app", 7)
assert [type(result) for result in transaction.commit()] == [RolledBackError, BadVersionError]

input("ready\n")

assert epochs.get(timeout=30) == 1
assert not wanted.acquire(blocking=False)
held.release()
assert wanted.acquire(timeout=30)
assert leaders.empty()
ann.stop()
assert leaders.get(timeout=30) == "bob"
print("all held")
