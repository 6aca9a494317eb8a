"""An etcd cluster of three with default settings, used through its JSON gateway."""

import json
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from typing import Any

from .processes import Child, Scope, free_ports, need, wait_until

# A request that went to a dead leader is never answered, so the client asks again this soon.
ATTEMPT_S = 0.05


class Cluster:
    def __init__(self, scope: Scope) -> None:
        need("etcd", "put it in PATH (Debian: apt install etcd-server; or https://etcd.io)")
        self.scope = scope
        self.ports = free_ports(6)
        self.servers = [self.serve(node) for node in range(3)]

    def serve(self, node: int) -> Child:
        urls = [f"http://127.0.0.1:{port}" for port in self.ports]
        settings = {
            "name": f"n{node}",
            "data-dir": self.scope.directory / f"data{node}",
            "listen-client-urls": urls[node],
            "advertise-client-urls": urls[node],
            "listen-peer-urls": urls[3 + node],
            "initial-advertise-peer-urls": urls[3 + node],
            "initial-cluster": ",".join(f"n{each}={urls[3 + each]}" for each in range(3)),
        }
        options = (f"--{key}={value}" for key, value in settings.items())
        return self.scope.start("etcd", *options, talks=False)

    def post(self, node: int, path: str, body: dict[str, str]) -> Any:
        """The reply, or None if there is no good one in time."""
        try:
            with closing(HTTPConnection("127.0.0.1", self.ports[node], ATTEMPT_S)) as connection:
                connection.request("POST", f"/v3/{path}", json.dumps(body))
                reply = connection.getresponse()
                return json.load(reply) if reply.status == 200 else None
        except (OSError, HTTPException):
            return None

    def write(self, node: int) -> None:
        while not self.post(node, "kv/put", {"key": "a2V5", "value": "eHh4" * 33}):
            pass

    def leader(self) -> int:
        """Waits until every member answers and one leads."""
        leads: list[bool] = []

        def ready() -> bool:
            replies = [self.post(node, "maintenance/status", {}) for node in range(3)]
            leads[:] = [it.get("leader") == it["header"]["member_id"] for it in replies if it]
            return len(leads) == 3 and sum(leads) == 1

        wait_until(ready, *self.servers)
        return leads.index(True)
