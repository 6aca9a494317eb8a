"""The systems behind one interface, so that the same code measures them all."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple, Protocol

from . import etcd, nats, rustchat
from .model import Plan
from .network import Machines
from .processes import Child, Scope

BODY = "x" * 100


class Cluster(Protocol):
    """A sender runs at the desk, and is given the near server."""

    servers: dict[int, Child]

    def serve(self, node: int) -> Child: ...

    def lead(self, node: int) -> None:
        """Returns once this server leads, and all have caught up."""

    def current_leader(self) -> int:
        """Waits until there is a leader, even if the cluster is not healthy."""

    def chat_sender(self) -> Child:
        """Sends each line at once, and prints it as `text` in JSON when it is acknowledged."""

    def failover_sender(self) -> Child:
        """The same for one line at a time, even if the leader fails."""

    def roaming_sender(self) -> Child:
        """Like `failover_sender`, but is given all servers. It is a separate user."""

    def bulk_sender(self) -> Child:
        """Sends all lines as fast as it can, and ends when they are acknowledged."""

    def file_sender(self, file: Path) -> Child | None:
        """Ends when the file is stored through the far leader. None if there are no files."""


class System(NamedTuple):
    name: str
    start: Callable[[Scope, Machines], Cluster]
    peer: str | None = None


ETCD = System("etcd", etcd.Cluster, "etcd")
NATS = System("NATS", partial(nats.Cluster, synced=False), "nats")
NATS_SYNCED = System("NATS, synced", partial(nats.Cluster, synced=True), "nats")


def ours(plan: Plan) -> Iterator[System]:
    def start(program: Path, scope: Scope, network: Machines) -> Cluster:
        return rustchat.Cluster(scope, program, network)

    for name, program in plan.programs.items():
        yield System(name, partial(start, program))
