"""The longest time without an acknowledged write when the leader fails."""

import math
import random
import signal
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from . import etcd, nats
from .model import BASELINE, Measurement, Plan, Result
from .network import Network
from .processes import Scope
from .rustchat import Cluster, bench

KILLED = "leader killed"
# Over all rounds. Only rustchat's own longest time needs many kills.
KILLS = 50
BASELINE_KILLS = 12
# In each round.
FAULTS = 2
# How long writes flow before and after a fault.
STEADY_S = 0.5
BODY = "x" * 100


def kill_job(plan: Plan) -> Iterator[Measurement]:
    for system, program in plan.programs.items():
        total = BASELINE_KILLS if system == BASELINE else KILLS
        kills = plan.scaled(math.ceil(total / plan.rounds))
        yield Measurement(system, partial(kill, program, kills), deadline_s=60 + 10 * kills)
    yield Measurement("etcd", partial(kill_etcd, plan.scaled(FAULTS)), "etcd")
    yield Measurement("NATS", partial(kill_nats, plan.scaled(FAULTS)), "nats")


def silence_job(pull_cable: bool, plan: Plan) -> Iterator[Measurement]:
    for system, program in plan.programs.items():
        yield Measurement(system, partial(silence, program, pull_cable, plan.scaled(FAULTS)))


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


def silence(program: Path, pull_cable: bool, times: int, scope: Scope) -> Iterator[Result]:
    network = Network(scope, 4) if pull_cable else None
    cluster = Cluster(scope, program, network)

    def set_silent(node: int, silent: bool) -> None:
        if network:
            network.set_cable(node, plugged=not silent)
        else:
            cluster.servers[node].process.send_signal(signal.SIGSTOP if silent else signal.SIGCONT)

    for _ in range(times):
        leader = cluster.leader()
        writer = cluster.sender("--json", node=leader % 3 + 1)
        pause = pause_ms(partial(writer.ask, BODY), partial(set_silent, leader, True))
        writer.output()
        set_silent(leader, False)
        row = "leader's cable pulled" if pull_cable else "leader frozen"
        yield Result("failover", row, {"pause_ms": pause})


def kill_etcd(times: int, scope: Scope) -> Iterator[Result]:
    cluster = etcd.Cluster(scope)
    for _ in range(times):
        leader = cluster.leader()
        # A restarted member takes writes only once it has caught up.
        for node in range(3):
            cluster.write(node)
        write = partial(cluster.write, (leader + 1) % 3)
        pause = pause_ms(write, cluster.servers[leader].process.kill)
        cluster.servers[leader] = cluster.serve(leader)
        yield Result("failover", KILLED, {"pause_ms": pause})


def kill_nats(times: int, scope: Scope) -> Iterator[Result]:
    cluster = nats.Cluster(scope, synced=False)
    for _ in range(times):
        leader = cluster.leader()
        writer = cluster.client("-job", "write", node=(leader + 1) % 3)
        pause = pause_ms(partial(writer.ask, BODY), cluster.servers[leader].process.kill)
        writer.output()
        cluster.servers[leader] = cluster.serve(leader)
        yield Result("failover", KILLED, {"pause_ms": pause})
