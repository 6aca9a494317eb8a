"""An etcd cluster of three with default settings."""

import time
from pathlib import Path

from . import peers
from .network import SERVERS
from .processes import Child, Word, need

TICK_S = 0.1


class Cluster(peers.Cluster):
    peer = "etcd"

    def serve(self, node: int) -> Child:
        # Members that start together tick together, and would split more votes than real ones.
        time.sleep(TICK_S / len(SERVERS))
        return super().serve(node)

    def server_command(self, node: int) -> list[Word]:
        need("etcd", "put it in PATH (Debian: apt install etcd-server; or https://etcd.io)")
        members = (f"n{each}=http://{self.for_servers[each]}" for each in SERVERS)
        settings = {
            "name": f"n{node}",
            "data-dir": self.scope.directory / f"data{node}",
            "listen-client-urls": f"http://{self.for_clients[node]}",
            "advertise-client-urls": f"http://{self.for_clients[node]}",
            "listen-peer-urls": f"http://{self.for_servers[node]}",
            "initial-advertise-peer-urls": f"http://{self.for_servers[node]}",
            "initial-cluster": ",".join(members),
        }
        return ["etcd", *(f"--{key}={value}" for key, value in settings.items())]

    def file_sender(self, file: Path) -> None:
        """etcd stores no files: a request has at most 1.5 MiB."""
