"""A Kafka-compatible cluster with fault injection, for tests.

Cluster starts "brokersim up" as a child process. Client controls a cluster that is already running.
explore searches for faults under which a program loses records.
"""

from . import schemas
from .client import Client, Error, WaitTimeout
from .cluster import Cluster, find_binary
from .search import Finding, ProgramFailed, Report, explore

__all__ = [
    "Client",
    "Cluster",
    "Error",
    "Finding",
    "ProgramFailed",
    "Report",
    "WaitTimeout",
    "explore",
    "find_binary",
    "schemas",
]
