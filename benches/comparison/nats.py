"""A NATS JetStream cluster of three, and the client in benches/peers/nats."""

import functools
import os
from pathlib import Path

from . import processes
from .model import ROOT
from .processes import Child, Failed, Missing, Scope, Word, free_ports, need

VERSION = "v2.15.2"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "rustchat-peers"
SERVER = CACHE / VERSION / "nats-server"
CLIENT = CACHE / "nats-job"
BUILD_DEADLINE_S = 900


@functools.cache
def build() -> str | None:
    """Builds server and client, once. Returns why that is impossible, if it is."""
    try:
        need("go", "NATS is built with it (Debian: apt install golang-go; or https://go.dev/dl)")
        with processes.scope(BUILD_DEADLINE_S) as scope:
            scope.env["GOBIN"] = str(SERVER.parent)
            if not SERVER.exists():
                scope.run("go", "install", f"github.com/nats-io/nats-server/v2@{VERSION}")
            scope.run(
                "go", "build", "-C", ROOT / "benches/peers/nats", "-buildvcs=false", "-o", CLIENT
            )
    except (Failed, Missing) as why:
        return str(why)
    return None


class Cluster:
    """With `synced`, a message is on disk before it is acknowledged. That is not the default."""

    def __init__(self, scope: Scope, synced: bool) -> None:
        self.scope = scope
        ports = free_ports(6)
        self.urls = [f"nats://127.0.0.1:{port}" for port in ports[:3]]
        routes = ", ".join(f"nats://127.0.0.1:{port}" for port in ports[3:])
        sync = ", sync_interval: always" if synced else ""
        for node in range(3):
            (scope.directory / f"{node}.conf").write_text(
                f'server_name: "n{node}"\n'
                f"listen: 127.0.0.1:{ports[node]}\n"
                f'jetstream {{ store_dir: "{scope.directory}/data{node}"{sync} }}\n'
                f"cluster {{ name: peers, listen: 127.0.0.1:{ports[3 + node]}\n"
                f"routes: [{routes}] }}\n"
            )
        self.servers = [self.serve(node) for node in range(3)]

    def serve(self, node: int) -> Child:
        return self.scope.start(SERVER, "-c", self.scope.directory / f"{node}.conf", talks=False)

    def client(self, *options: Word, node: int = 0) -> Child:
        """The client sends through this server."""
        urls = self.urls[node:] + self.urls[:node]
        return self.scope.start(CLIENT, "-servers", ",".join(urls), *options)

    def leader(self) -> int:
        """Waits until all copies of the stream are current."""
        return int(self.client("-job", "leader").output().removeprefix("n"))
