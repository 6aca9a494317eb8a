"""Machines with cables that can be pulled: network namespaces around one that routes.

The namespaces have no names, so they disappear with their processes.
"""

from .processes import Failed, Missing, Scope, Word, need


class Network:
    def __init__(self, scope: Scope, machines: int) -> None:
        for tool, package in (
            ("ip", "iproute2"),
            ("unshare", "util-linux"),
            ("nsenter", "util-linux"),
        ):
            need(tool, f"install {package}")
        self.scope = scope
        try:
            self.router, *self.machines = (self.namespace() for _ in range(machines + 1))
        except Failed as why:
            raise Missing(f"no network namespaces: run this as root ({why})") from why
        scope.run(*inside(self.router), "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        for number, pid in enumerate(self.machines):
            gateway = f"10.0.{number}.1"
            self.ip(
                self.router,
                f"link add to{number} type veth peer name cable netns {pid}",
                f"address add {gateway}/24 dev to{number}",
                f"link set to{number} up",
            )
            self.ip(
                pid,
                f"address add {self.host(number)}/24 dev cable",
                "link set cable up",
                "link set lo up",
                f"route add default via {gateway}",
            )

    def namespace(self) -> int:
        holder = self.scope.start("unshare", "--net", "cat")
        holder.ask("replies from within the new namespace")
        return holder.process.pid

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
        rules = (f"rule {verb} {way} {self.host(machine)} blackhole" for way in ("from", "to"))
        self.ip(self.router, *rules)


def inside(pid: int) -> list[Word]:
    return ["nsenter", "--net", "--target", pid]
