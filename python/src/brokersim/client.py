"""A client of the control API."""

import http.client
import json
import os
import threading
from typing import Any, cast
from urllib.parse import urlsplit

from .schemas import Event, Info, Partition, Result, State


class Error(Exception):
    """The cluster has rejected a request, or could not be started or reached, or the setup of a search is wrong."""


class WaitTimeout(Error, TimeoutError):
    """A condition did not hold in time, or a request did not finish in time. The message says what was missing."""


class Client:
    """Controls a cluster through the URL that "brokersim up --control" prints. Threads may share a client.

    The token defaults to the variable BROKERSIM_CONTROL_TOKEN.
    """

    def __init__(self, url: str, token: str | None = None) -> None:
        parts = urlsplit(url)
        if parts.scheme != "http" or not parts.netloc:
            raise ValueError(f"{url!r} is not the URL of a control API, such as http://127.0.0.1:8080")
        self.url = url
        self._address = parts.netloc
        self._token = (token or os.environ.get("BROKERSIM_CONTROL_TOKEN", "")).strip()

    def do(self, command: str, *, timeout: float | None = 120) -> Result:
        """Executes a shell command such as "kill leader orders-0", and returns when it has taken effect.

        The result's "nodes" are the nodes that the command hit, and its "fault" is the id of a fault that heal can end.
        A kill has no "fault": undo it with do(f"start {result['nodes'][0]}").
        After timeout seconds, do raises WaitTimeout; None means no limit.
        """
        __tracebackhide__ = True
        if timeout is not None and not 0 < timeout <= threading.TIMEOUT_MAX:
            raise ValueError(f"timeout={timeout!r}: want a positive number of seconds")
        return cast(Result, self._call("/v1/commands", {"command": command}, timeout))

    def heal(self, fault: int | None = None) -> None:
        """Ends the fault with that id. Without an id, it ends all faults and resumes paused nodes.

        It does not start a killed node.
        """
        __tracebackhide__ = True
        self.do("heal" if fault is None else f"heal {fault}")

    def wait(self, condition: str, *, timeout: float = 30) -> None:
        """Waits for a condition such as "caught-up billing", and raises WaitTimeout after timeout seconds."""
        __tracebackhide__ = True
        self._call("/v1/wait", {"condition": condition, "timeout_ms": round(timeout * 1000)}, abs(timeout) + 30)

    def info(self) -> Info:
        """Returns the cluster's current addresses."""
        return cast(Info, self._call("/v1/cluster"))

    def state(self) -> State:
        """Returns the state of the nodes, partitions, groups, transactions and faults."""
        return cast(State, self._call("/v1/state"))

    def partition(self, topic: str, partition: int = 0) -> Partition:
        """Returns the state of one partition, such as its "leader" and its "isr"."""
        for p in self.state()["partitions"]:
            if (p["topic"], p["partition"]) == (topic, partition):
                return p
        raise Error(f"there is no partition {topic}-{partition}")

    def events(self, after: int = 0) -> list[Event]:
        """Returns the events so far whose "seq" is above after."""
        return cast(list[Event], self._call(f"/v1/events?after={after}")["events"])

    def check(self) -> None:
        """Raises AssertionError if the cluster violates one of its invariants."""
        __tracebackhide__ = True
        if violations := self._call("/v1/invariants")["violations"]:
            raise AssertionError("\n".join(["the cluster violates its invariants:", *violations]))

    def _call(self, path: str, body: object = None, timeout: float | None = 30) -> Any:
        __tracebackhide__ = True  # pytest then shows the line of the test
        headers = {"Content-Type": "application/json"}
        if self._token:
            headers["Authorization"] = "Bearer " + self._token
        connection = http.client.HTTPConnection(self._address, timeout=timeout)  # unlike urllib, it uses no proxy
        connected = False
        try:
            connection.connect()
            connected = True
            if body is None:
                connection.request("GET", path, headers=headers)
            else:
                connection.request("POST", path, json.dumps(body), headers)
            response = connection.getresponse()
            result = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as e:
            if connected and isinstance(e, TimeoutError):
                raise WaitTimeout(f"{path} did not finish in {timeout} s; a command may still take effect") from None
            raise Error(f"no control API responds at {self.url}: {e}") from e
        finally:
            connection.close()
        if response.status != 200:
            kind = WaitTimeout if response.status == 504 else Error
            raise kind(result.get("error", f"status {response.status}").removesuffix(": context deadline exceeded"))
        return result
