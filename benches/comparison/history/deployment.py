"""The company's three servers, their databases, and the clients that write its history."""

import itertools
import os
import selectors
import time
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

from .. import mongodb
from ..network import DESK, NEAR, SERVERS, Network
from ..processes import Child, Failed, Scope, wait_until_idle
from ..relay import Line
from ..rustchat import PASSWORD, Cluster
from . import company
from .company import Message

# The smallest cache that MongoDB allows. By default, it takes half of the machine's RAM.
MONGODB_CACHE = "--wiredTigerCacheSizeGB=0.25"
# A bulk load has this many messages in flight, so that the authors of a room take turns.
BATCH = 10_000
# Stays below a server's limit for pending logins from one address.
CONCURRENT_LOGINS = 20
# An idle process uses less than this share of a core, even in an unoptimised build.
IDLE_LOAD = 0.08


class Usage(NamedTuple):
    """Counters since the start, or their increase in an interval."""

    wall_s: float
    # By node ID.
    server_cpu_s: dict[int, float]
    mongod_cpu_s: dict[int, float]
    # Between the servers.
    traffic_bytes: float

    def minus(self, other: Usage, times: float = 1) -> Usage:
        def each(own: dict[int, float], others: dict[int, float]) -> dict[int, float]:
            return {node: own[node] - times * others[node] for node in own}

        return Usage(
            self.wall_s - times * other.wall_s,
            each(self.server_cpu_s, other.server_cpu_s),
            each(self.mongod_cpu_s, other.mongod_cpu_s),
            self.traffic_bytes - times * other.traffic_bytes,
        )

    def above(self, idle: Usage) -> Usage:
        """Subtracts what an idle cluster would have used in the same time."""
        return self.minus(idle, times=self.wall_s / idle.wall_s)

    def total_cpu_s(self) -> float:
        return sum(self.server_cpu_s.values()) + sum(self.mongod_cpu_s.values())


class Deployment:
    """On MongoDB, each server has its own mongod on its machine."""

    def __init__(self, scope: Scope, program: Path, on_mongodb: bool) -> None:
        self.scope = scope
        self.network = Network(scope, Line())
        self.databases = {
            node: mongodb.serve(scope, MONGODB_CACHE, on=self.network.on(node))
            for node in (SERVERS if on_mongodb else ())
        }
        stores = {node: database.uri for node, database in self.databases.items()}
        self.cluster = Cluster(scope, program, self.network, with_page=True, stores=stores)
        self.cluster.lead(NEAR)
        for room in company.ROOMS:
            self.admin("rooms", "create", room)
        self.add_users(company.memberships())

    def admin(self, *words: str | Path) -> str:
        return self.cluster.command(*words, machine=NEAR).output()

    def add_users(self, memberships: dict[str, list[str]]) -> None:
        rows = [f'{name},{PASSWORD},"{",".join(rooms)}"' for name, rooms in memberships.items()]
        file = self.scope.directory / "users.csv"
        file.write_text("\n".join(["user,password,rooms", *rows]))
        self.admin("user", "import", file)

    def usage(self) -> Usage:
        sent_bytes = sum(map(self.network.sent_bytes, SERVERS))
        return Usage(
            time.monotonic(),
            {node: server.processor_s() for node, server in self.cluster.servers.items()},
            {node: database.process.processor_s() for node, database in self.databases.items()},
            sent_bytes - self.network.received_bytes(DESK),
        )

    def usage_since(self, start: Usage) -> Usage:
        return self.usage().minus(start)

    def idle_usage(self, duration_s: float) -> Usage:
        start = self.usage()
        time.sleep(duration_s)
        return self.usage_since(start)

    def settle(self) -> None:
        """Waits until all messages are stored and indexed, and compactions have ended."""
        processes = [*self.cluster.servers.values()]
        processes += [database.process for database in self.databases.values()]
        wait_until_idle(processes, IDLE_LOAD * len(processes))
        for node in SERVERS:
            self.wait_for_index(node)
        wait_until_idle(processes, IDLE_LOAD * len(processes))

    def wait_for_index(self, node: int) -> Any:
        """Returns the status of the complete search index, or None if the program has none."""
        while (server := self.cluster.servers[node]).running():
            [status] = (each for each in self.cluster.status()["nodes"] if int(each["id"]) == node)
            if "search_index" not in status:
                return None
            if index := status["search_index"]:
                if index["unindexed_messages"] == 0:
                    return index
                if index["obstacle"]:
                    raise Failed(f"server {node} cannot build its index: {index['obstacle']}")
            time.sleep(0.25)
        raise server.failure()


class Authors:
    """One `rustchat chat --send` for each user."""

    def __init__(self, cluster: Cluster) -> None:
        self.text_bytes = 0
        self.clients: dict[str, Child] = {}
        waiting = ((name, room) for room, names in company.AUTHORS.items() for name in names)
        while group := list(itertools.islice(waiting, CONCURRENT_LOGINS)):
            for name, room in group:
                self.clients[name] = cluster.user("chat", "--send", f"#{room}", "--json", name=name)
            self.send(Message(name, "hello") for name, _ in group)

    def load(self, messages: Iterable[Message]) -> None:
        remaining = iter(messages)
        while batch := list(itertools.islice(remaining, BATCH)):
            self.send(batch)

    def send(self, messages: Iterable[Message]) -> None:
        """Returns when all messages are acknowledged."""
        unwritten: dict[Child, bytearray] = defaultdict(bytearray)
        for author, text in messages:
            unwritten[self.clients[author]] += f"{text}\n".encode()
            self.text_bytes += len(text)
        unacknowledged = {client: lines.count(b"\n") for client, lines in unwritten.items()}
        # Reads and writes alternate, because a client with a full output pipe may stop reading.
        with selectors.DefaultSelector() as selector:
            for client in unwritten:
                assert client.process.stdin and client.process.stdout
                os.set_blocking(client.process.stdin.fileno(), False)
                selector.register(client.process.stdin, selectors.EVENT_WRITE, client)
                selector.register(client.process.stdout, selectors.EVENT_READ, client)
            while selector.get_map():
                for key, _ in selector.select():
                    client = key.data
                    if key.events == selectors.EVENT_WRITE:
                        del unwritten[client][: os.write(key.fd, unwritten[client])]
                        is_done = not unwritten[client]
                    elif output := os.read(key.fd, 1 << 16):
                        unacknowledged[client] -= output.count(b"\n")
                        is_done = not unacknowledged[client]
                    else:
                        raise client.failure()
                    if is_done:
                        selector.unregister(key.fileobj)

    def disconnect(self) -> None:
        for client in self.clients.values():
            client.output()
