"""Machines at three sites, with cables that can be pulled: network namespaces around a router.

Server N has machine N. The namespaces have no names, so they disappear with their processes, and
no route leads out of them.
"""

import itertools
import json
import sys
from pathlib import Path

from . import relay
from .processes import Failed, Missing, Scope, Word, need
from .relay import Line

SERVERS = (1, 2, 3)
# The machines of the clients. Both reach the other sites through the near one.
DESK = 0
PHONE = 4
MACHINES = (DESK, *SERVERS, PHONE)
NEAR = 1
FAR = 2
DESK_ROUND_TRIP_MS = 2
# The phone's line drops a packet that would wait longer for its turn.
PHONE_BUFFER = "1s"
# The same for a server's throttled uplink.
UPLINK_BUFFER = "200ms"
# In /proc/net/dev.
RECEIVED_BYTES_COLUMN = 0
SENT_BYTES_COLUMN = 8


class Loopback:
    """All machines are this one."""

    def host(self, machine: int) -> str:
        return "127.0.0.1"

    def on(self, machine: int) -> list[Word]:
        return []


class Network:
    """`line` is between any two sites. Without any delay, packets do not pass the relay."""

    def __init__(self, scope: Scope, line: Line, phone_round_trip_ms: float = 0) -> None:
        for tool, package in (
            ("ip", "iproute2"),
            ("unshare", "util-linux"),
            ("nsenter", "util-linux"),
        ):
            need(tool, f"install {package}")
        self.scope = scope
        try:
            self.router = self.namespace()
        except Failed as why:
            raise Missing(f"no network namespaces: run this as root ({why})") from why
        self.machines = {machine: self.namespace() for machine in MACHINES}
        # A packet returns from the relay on another device than its source's, which a filter drops.
        settings = "echo 1 >ip_forward && echo 0 | tee conf/*/rp_filter"
        scope.run(*inside(self.router), "sh", "-c", f"cd /proc/sys/net/ipv4 && {settings}")
        for machine in MACHINES:
            self.connect(machine)
        if any(line) or phone_round_trip_ms:
            self.start_relay(line, {DESK: DESK_ROUND_TRIP_MS, PHONE: phone_round_trip_ms})

    def namespace(self) -> int:
        holder = self.scope.start("unshare", "--net", "cat")
        holder.ask("replies from within the new namespace")
        return holder.process.pid

    def connect(self, machine: int) -> None:
        gateway = f"10.0.{machine}.1"
        self.ip(
            self.router,
            f"link add to{machine} type veth peer name cable netns {self.machines[machine]}",
            f"address add {gateway}/24 dev to{machine}",
            f"link set to{machine} up",
        )
        self.ip(
            self.machines[machine],
            f"address add {self.host(machine)}/24 dev cable",
            "link set cable up",
            "link set lo up",
            f"route add default via {gateway}",
        )

    def start_relay(self, between_sites: Line, to_site_ms: dict[int, float]) -> None:
        routes = []
        for ends in itertools.permutations(MACHINES, 2):
            sites = {machine if machine in SERVERS else NEAR for machine in ends}
            line = between_sites if len(sites) == 2 else Line()
            total_ms = line.round_trip_ms + sum(to_site_ms.get(machine, 0) for machine in ends)
            routes.append([*map(self.host, ends), line._replace(round_trip_ms=total_ms)])
        child = self.scope.start(*inside(self.router), sys.executable, "-I", relay.__file__)
        try:
            child.ask(json.dumps(routes))
        except Failed as why:
            raise Missing(f"no TUN device: run `modprobe tun` ({why})") from why
        self.ip(
            self.router,
            f"link set {relay.DEVICE} txqueuelen 20000 up",
            f"route add 10.0.0.0/16 dev {relay.DEVICE} table 1",
            *(f"rule add iif to{machine} table 1" for machine in MACHINES),
        )

    def ip(self, pid: int, *commands: str) -> None:
        self.scope.start(*inside(pid), "ip", "-batch", "-").output("\n".join(commands) + "\n")

    def host(self, machine: int) -> str:
        return f"10.0.{machine}.2"

    def on(self, machine: int) -> list[Word]:
        """The prefix that runs a command on this machine."""
        return inside(self.machines[machine])

    def set_cable(self, machine: int, plugged: bool) -> None:
        """Without its cable, the router drops a machine's packets and tells nobody."""
        verb = "del" if plugged else "add"
        ways = f"iif to{machine}", f"to {self.host(machine)}"
        self.ip(self.router, *(f"rule {verb} {way} blackhole" for way in ways))

    def limit_phone(self, kbit: int) -> None:
        """Sets the rate of each direction."""
        for pid, device in (self.router, f"to{PHONE}"), (self.machines[PHONE], "cable"):
            self.limit(pid, device, kbit, PHONE_BUFFER)

    def limit_uplink(self, machine: int, kbit: int) -> None:
        self.limit(self.machines[machine], "cable", kbit, UPLINK_BUFFER)

    def limit(self, pid: int, device: str, kbit: int, buffer: str) -> None:
        """Limits what a device sends. All connections share the rate, and a burst is one packet."""
        bucket = f"tbf rate {kbit}kbit burst 1600 latency {buffer}"
        self.tc(pid, f"qdisc replace dev {device} root {bucket}")

    def throttled_bytes(self, machine: int) -> int:
        """What the machine has sent since `limit_uplink`."""
        queues = json.loads(self.tc(self.machines[machine], "-json -stats qdisc show dev cable"))
        return int(queues[0]["bytes"])

    def sent_bytes(self, machine: int) -> int:
        return self.cable_counters(machine)[SENT_BYTES_COLUMN]

    def received_bytes(self, machine: int) -> int:
        return self.cable_counters(machine)[RECEIVED_BYTES_COLUMN]

    def cable_counters(self, machine: int) -> list[int]:
        devices = Path(f"/proc/{self.machines[machine]}/net/dev").read_text()
        return [int(number) for number in devices.partition("cable:")[2].splitlines()[0].split()]

    def tc(self, pid: int, command: str) -> str:
        need("tc", "install iproute2")
        return self.scope.run(*inside(pid), "tc", *command.split())


Machines = Loopback | Network
LOOPBACK = Loopback()


def inside(pid: int) -> list[Word]:
    return ["nsenter", "--net", "--target", pid]
