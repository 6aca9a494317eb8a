"""Builds the Go programs for the other systems, and runs their clients of benches/peers."""

import functools
import os
from abc import ABC, abstractmethod
from pathlib import Path

from . import processes
from .model import ROOT
from .network import DESK, SERVERS, Machines
from .processes import Child, Failed, Missing, Scope, Word, free_ports, need

NATS_VERSION = "v2.15.4"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "rustchat-peers"
NATS_SERVER = CACHE / NATS_VERSION / "nats-server"
BUILD_DEADLINE_S = 900


def client_program(peer: str) -> Path:
    return CACHE / f"{peer}-job"


@functools.cache
def build(peer: str) -> str | None:
    """Builds the peer's programs, once. Returns why that is impossible, if it is."""
    try:
        need("go", "put it in PATH (Debian: apt install golang-go; or https://go.dev/dl)")
        with processes.scope(BUILD_DEADLINE_S) as scope:
            if peer == "nats" and not NATS_SERVER.exists():
                scope.env["GOBIN"] = str(NATS_SERVER.parent)
                scope.run("go", "install", f"github.com/nats-io/nats-server/v2@{NATS_VERSION}")
            source = ROOT / "benches/peers" / peer
            scope.run("go", "build", "-C", source, "-buildvcs=false", "-o", client_program(peer))
    except (Failed, Missing) as why:
        return str(why)
    return None


class Cluster(ABC):
    """Three servers of another system. Its clients start at the near one."""

    peer: str

    def __init__(self, scope: Scope, network: Machines) -> None:
        self.scope = scope
        self.network = network
        # Unlike loopback, the sites would be reached through a proxy that the user has set.
        scope.env |= {"NO_PROXY": "*", "no_proxy": "*"}
        ports = iter(free_ports(6))
        self.for_clients = {node: f"{network.host(node)}:{next(ports)}" for node in SERVERS}
        self.for_servers = {node: f"{network.host(node)}:{next(ports)}" for node in SERVERS}
        self.servers = {node: self.serve(node) for node in SERVERS}

    @abstractmethod
    def server_command(self, node: int) -> list[Word]: ...

    def serve(self, node: int) -> Child:
        return self.scope.start(*self.network.on(node), *self.server_command(node), talks=False)

    def client(self, *options: Word) -> Child:
        program = [*self.network.on(DESK), client_program(self.peer)]
        return self.scope.start(*program, "-servers", ",".join(self.for_clients.values()), *options)

    def lead(self, node: int) -> None:
        self.client("-job", "lead", "-leader", node).output()

    def current_leader(self) -> int:
        return int(self.client("-job", "leader").output())

    def chat_sender(self) -> Child:
        return self.client("-job", "send")

    def failover_sender(self) -> Child:
        return self.client("-job", "write")

    def roaming_sender(self) -> Child:
        return self.client("-job", "roam")

    def bulk_sender(self) -> Child:
        return self.client("-job", "bulk")
