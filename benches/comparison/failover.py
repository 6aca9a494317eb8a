"""The longest time without an acknowledged write when the leader fails."""

import math
import random
import signal
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from .model import Measurement, Plan, Result, deadline_s
from .network import FAR, LOOPBACK, Network
from .processes import Scope
from .relay import Line
from .rustchat import bench
from .systems import BODY, ETCD, NATS, Cluster, System, ours

KILLED = "leader killed"
# Over all rounds. The baseline gets as many, so that the two are comparable.
KILLS = 50
# In each round. NATS needs several times as long for a fault as the others.
FAULTS = 2
NATS_FAULTS = 1
# How long writes flow before and after a fault.
STEADY_S = 0.5


def kill_job(plan: Plan) -> Iterator[Measurement]:
    kills = plan.scaled(math.ceil(KILLS / plan.rounds))
    for system, program in plan.programs.items():
        yield Measurement(system, partial(kill, program, kills), deadline_s=60 + 10 * kills)
    for peer in ETCD, NATS:
        yield Measurement(peer.name, partial(kill_peer, peer, fault_count(plan, peer)), peer.peer)


def freeze_job(plan: Plan) -> Iterator[Measurement]:
    for system in ours(plan):
        yield Measurement(system.name, partial(freeze, system, fault_count(plan, system)))


def cable_job(plan: Plan) -> Iterator[Measurement]:
    for line in dict.fromkeys([Line(), plan.line]):
        for system in *ours(plan), ETCD, NATS:
            run = partial(pull_cable, system, line, fault_count(plan, system))
            yield Measurement(system.name, run, system.peer, deadline_s(line))


def fault_count(plan: Plan, system: System) -> int:
    return plan.scaled(NATS_FAULTS if system is NATS else FAULTS)


def pause_ms(write: Callable[[], object], fault: Callable[[], object]) -> float:
    """Writes one message after the other, and returns the longest wait after the fault."""

    def longest_wait_s(seconds: float) -> float:
        waits = [0.0]
        # The longest wait does not count, so that writes also flow after it.
        while sum(waits) - max(waits) < seconds:
            begin = time.monotonic()
            write()
            waits.append(time.monotonic() - begin)
        return max(waits)

    # Random, so that faults do not always hit the same moment between two heartbeats.
    longest_wait_s(STEADY_S * (1 + random.random()))
    fault()
    return 1000 * longest_wait_s(STEADY_S)


def kill(program: Path, kills: int, scope: Scope) -> Iterator[Result]:
    report = bench(scope, program, "failover", "--rounds", kills, "--planned", 0)
    yield Result("failover", KILLED, report | {"pause_ms": report["kills"]["each_ms"]})


def kill_peer(system: System, times: int, scope: Scope) -> Iterator[Result]:
    cluster = system.start(scope, LOOPBACK)

    def set_running(running: bool) -> None:
        if running:
            cluster.servers[FAR] = cluster.serve(FAR)
        else:
            cluster.servers[FAR].process.kill()

    yield from faults(KILLED, cluster, set_running, times)


def freeze(system: System, times: int, scope: Scope) -> Iterator[Result]:
    cluster = system.start(scope, LOOPBACK)

    def set_running(running: bool) -> None:
        cluster.servers[FAR].process.send_signal(signal.SIGCONT if running else signal.SIGSTOP)

    yield from faults("leader frozen", cluster, set_running, times)


def pull_cable(system: System, line: Line, times: int, scope: Scope) -> Iterator[Result]:
    network = Network(scope, line)
    row = f"leader's cable pulled ({line})"
    yield from faults(row, system.start(scope, network), partial(network.set_cable, FAR), times)


def faults(
    row: str, cluster: Cluster, set_working: Callable[[bool], None], times: int
) -> Iterator[Result]:
    """The same server fails each time, so the connection of the other two is never in a backoff."""
    for number in range(times):
        if number > 0:
            set_working(True)
        cluster.lead(FAR)
        sender = cluster.failover_sender()
        pause = pause_ms(partial(sender.ask, BODY), partial(set_working, False))
        yield Result("failover", row, {"pause_ms": pause})
        sender.output()
