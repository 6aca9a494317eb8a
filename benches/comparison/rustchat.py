"""Runs `rustchat bench`, and clusters for the jobs that it does not have."""

import json
import re
from pathlib import Path
from typing import Any

from .network import Network
from .processes import Child, Scope, Word, free_ports, wait_until


def bench(scope: Scope, program: Path, *options: Word) -> Any:
    scope.hide_home()
    return scope.start(program, "bench", *options, "--json").report()


class Cluster:
    """Three servers with TLS. In a network, clients run on machine 0 and server N on machine N."""

    def __init__(self, scope: Scope, program: Path, network: Network | None = None) -> None:
        scope.hide_home()
        self.scope = scope
        self.program = program
        self.network = network
        free = free_ports(12)
        # Client, peer and admin port, also for a fourth server.
        self.ports = {node: free[3 * node - 3 : 3 * node] for node in (1, 2, 3, 4)}
        self.conf = scope.directory / "nodes.conf"
        self.conf.write_text('cluster = "compare"\ndiscovery = 0\n')
        scope.env["RUSTCHAT_NODES"] = str(self.conf)
        self.password = scope.directory / "password"
        self.password.write_text("only for this benchmark\n")
        for node in 1, 2, 3:
            self.configure(node)
        self.fingerprint = re.findall(r"SHA256:\S+", self.command("keys", "init").output())[0]
        self.servers = {node: self.serve(node) for node in (1, 2, 3)}
        self.leader()

    def host(self, node: int) -> str:
        return self.network.host(node) if self.network else "127.0.0.1"

    def admin(self, node: int) -> str:
        return f"127.0.0.1:{self.ports[node][2]}"

    def configure(self, node: int) -> None:
        client, peer, admin = self.ports[node]
        with self.conf.open("a") as conf:
            conf.write(f'[[node]]\nid = {node}\nhost = "{self.host(node)}"\n')
            conf.write(f"client = {client}\npeer = {peer}\nadmin = {admin}\n")

    def command(self, *words: Word, machine: int = 0) -> Child:
        prefix = self.network.on(machine) if self.network else []
        return self.scope.start(*prefix, self.program, *words)

    def serve(self, node: int, *options: Word) -> Child:
        data = self.scope.directory / f"server-{node}"
        return self.command("serve", "--node", node, "--data", data, *options, machine=node)

    def client(self, *words: Word, node: int = 1) -> Child:
        server = f"{self.host(node)}:{self.ports[node][0]}"
        return self.command(*words, "--server", server, "--fingerprint", self.fingerprint)

    def user(self, *words: Word, node: int = 1) -> Child:
        return self.client(*words, "--user", "writer", "--password-file", self.password, node=node)

    def sender(self, *options: Word, node: int = 1) -> Child:
        """Sends each line of its input as a message of the user to itself."""
        return self.user("chat", "--register", "--send", "writer", *options, node=node)

    def status(self, *options: Word) -> Any:
        """Also of a cluster that is not healthy, unless the options wait for that."""
        child = self.command("status", "--json", "--fingerprint", self.fingerprint, *options)
        return child.report() if options else json.loads(child.process.communicate()[0])

    def leader(self) -> int:
        """Waits until the cluster is healthy."""
        return int(self.status("--wait", "healthy")["leader"]["id"])

    def add_fourth(self) -> None:
        client, peer, _ = self.ports[4]
        self.command("member", "add", 4, self.host(4), "--client", client, "--peer", peer).output()
        self.configure(4)
        self.command("keys", "node", 4).output()
        self.servers[4] = self.serve(4, "--rejoin")

        def promoted() -> bool:
            # Refused until the server has caught up.
            return self.command("member", "promote", 4).process.wait() == 0

        wait_until(promoted, *self.servers.values())
