"""A NATS JetStream cluster of three."""

from pathlib import Path

from . import peers
from .network import FAR, LOOPBACK, Machines
from .processes import Child, Scope, Word


class Cluster(peers.Cluster):
    """With `synced`, a message is on disk before it is acknowledged. That is not the default."""

    peer = "nats"

    def __init__(self, scope: Scope, network: Machines = LOOPBACK, *, synced: bool) -> None:
        self.synced = synced
        super().__init__(scope, network)

    def server_command(self, node: int) -> list[Word]:
        routes = ", ".join(f"nats://{address}" for address in self.for_servers.values())
        sync = ", sync_interval: always" if self.synced else ""
        conf = self.scope.directory / f"{node}.conf"
        conf.write_text(
            f'server_name: "n{node}"\n'
            f"listen: {self.for_clients[node]}\n"
            f'jetstream {{ store_dir: "{self.scope.directory}/data{node}"{sync} }}\n'
            f"cluster {{ name: peers, listen: {self.for_servers[node]}\n"
            f"routes: [{routes}] }}\n"
        )
        return [peers.NATS_SERVER, "-c", conf]

    def file_sender(self, file: Path) -> Child:
        # The object store is a Raft group of its own.
        self.client("-job", "lead-files", "-leader", FAR).output()
        return self.client("-job", "upload", file)
