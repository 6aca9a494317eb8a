"""Runs `rustchat bench`, and clusters for the jobs that it does not have."""

import json
import re
from pathlib import Path
from typing import Any

from .network import DESK, LOOPBACK, NEAR, SERVERS, Machines
from .processes import Child, Scope, Word, free_ports, wait_until

USER = "writer"
ROAMING_USER = "roamer"
PASSWORD = "only for this benchmark"


def bench(scope: Scope, program: Path, *options: Word) -> Any:
    scope.hide_home()
    return scope.start(program, "bench", *options, "--json").report()


class Cluster:
    """Three servers with TLS. The page has port 443, so it needs a machine for each."""

    def __init__(
        self,
        scope: Scope,
        program: Path,
        network: Machines = LOOPBACK,
        with_page: bool = False,
        stores: dict[int, str] | None = None,
    ) -> None:
        scope.hide_home()
        self.scope = scope
        self.program = program
        self.network = network
        self.with_page = with_page
        # The database URL of each server that does not use the embedded store.
        self.stores = stores or {}
        self.is_registered = False
        free = free_ports(12)
        # Client, peer and admin port, also for a fourth server.
        self.ports = {node: free[3 * node - 3 : 3 * node] for node in (1, 2, 3, 4)}
        self.conf = scope.directory / "nodes.conf"
        self.conf.write_text('cluster = "compare"\ndiscovery = 0\n')
        scope.env["RUSTCHAT_NODES"] = str(self.conf)
        self.password = scope.directory / "password"
        self.password.write_text(f"{PASSWORD}\n")
        for node in SERVERS:
            self.configure(node)
        self.fingerprint = re.findall(r"SHA256:\S+", self.command("keys", "init").output())[0]
        if with_page:
            self.command("keys", "web").output()
        self.servers = {node: self.serve(node) for node in SERVERS}
        self.leader()

    def address(self, node: int) -> str:
        return f"{self.network.host(node)}:{self.ports[node][0]}"

    def admin(self, node: int) -> str:
        return f"127.0.0.1:{self.ports[node][2]}"

    def configure(self, node: int) -> None:
        client, peer, admin = self.ports[node]
        with self.conf.open("a") as conf:
            conf.write(f'[[node]]\nid = {node}\nhost = "{self.network.host(node)}"\n')
            conf.write(f"client = {client}\npeer = {peer}\nadmin = {admin}\n")

    def command(self, *words: Word, machine: int = DESK) -> Child:
        return self.scope.start(*self.network.on(machine), self.program, *words)

    def data(self, node: int) -> Path:
        return self.scope.directory / f"server-{node}"

    def serve(self, node: int, *options: Word) -> Child:
        options += ("--data", self.data(node))
        if node in self.stores:
            options += ("--store", self.stores[node])
        if self.with_page:
            options += ("--web", f"{self.network.host(node)}:443")
        return self.command("serve", "--node", node, *options, machine=node)

    def client(self, *words: Word, node: int = NEAR, machine: int = DESK) -> Child:
        words += ("--server", self.address(node), "--fingerprint", self.fingerprint)
        return self.command(*words, machine=machine)

    def user(self, *words: Word, name: str = USER, node: int = NEAR, machine: int = DESK) -> Child:
        words += ("--user", name, "--password-file", self.password)
        return self.client(*words, node=node, machine=machine)

    def sender(
        self, *options: Word, to: str = USER, node: int = NEAR, machine: int = DESK
    ) -> Child:
        """Sends each line of its input as a message. The first sender registers the user."""
        if not self.is_registered:
            options += ("--register",)
            self.is_registered = True
        return self.user("chat", "--send", to, *options, node=node, machine=machine)

    def chat_sender(self) -> Child:
        return self.sender("--json")

    def failover_sender(self) -> Child:
        return self.chat_sender()

    def roaming_sender(self) -> Child:
        servers = [f"--server={self.address(node)}" for node in SERVERS]
        login = "--user", ROAMING_USER, "--password-file", self.password, "--register"
        options = "--send", ROAMING_USER, "--json", "--fingerprint", self.fingerprint
        return self.command("chat", *servers, *login, *options)

    def bulk_sender(self) -> Child:
        return self.sender()

    def file_sender(self, file: Path) -> Child:
        return self.sender("--file", file)

    def status(self, *options: Word) -> Any:
        """Also of a cluster that is not healthy, unless the options wait for that."""
        child = self.command("status", "--json", "--fingerprint", self.fingerprint, *options)
        return child.report() if options else json.loads(child.process.communicate()[0])

    def leader(self) -> int:
        """Waits until the cluster is healthy."""
        return int(self.status("--wait", "healthy")["leader"]["id"])

    def current_leader(self) -> int:
        return int(self.status("--wait", "leader")["leader"]["id"])

    def lead(self, node: int) -> None:
        while (leader := self.leader()) != node:
            self.command(
                "leader", "transfer", node, "--admin", self.admin(leader), machine=leader
            ).output()

    def add_fourth(self) -> None:
        client, peer, _ = self.ports[4]
        self.command(
            "member", "add", 4, self.network.host(4), "--client", client, "--peer", peer
        ).output()
        self.configure(4)
        self.command("keys", "node", 4).output()
        self.servers[4] = self.serve(4, "--rejoin")

        def promoted() -> bool:
            # Refused until the server has caught up.
            return self.command("member", "promote", 4).process.wait() == 0

        wait_until(promoted, *self.servers.values())
