"""Servers without clients, and with very many."""

import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from .model import Measurement, Plan, Result
from .processes import Scope
from .rustchat import Cluster, bench


def reconnect_job(plan: Plan) -> Iterator[Measurement]:
    # The two followers share the clients, so the killed one has half of them. Each costs a
    # password hash, which takes minutes in all.
    clients = plan.scaled(10_000, least=100)
    for system, program in plan.programs.items():
        yield Measurement(system, partial(reconnect, program, clients), deadline_s=900, once=True)


def reconnect(program: Path, clients: int, scope: Scope) -> Iterator[Result]:
    report = bench(scope, program, "connections", "--clients", clients, "--idle", 1)
    for role in "follower", "leader":
        yield Result("reconnect", f"{role} killed", report | report[role])


def memory_job(plan: Plan) -> Iterator[Measurement]:
    for system, program in plan.programs.items():
        yield Measurement(system, partial(memory, program, plan.scaled(3)))


def memory(program: Path, idle_s: int, scope: Scope) -> Iterator[Result]:
    cluster = Cluster(scope, program)
    time.sleep(idle_s)
    resident = [node["resident_bytes"] / 2**20 for node in cluster.status()["nodes"]]
    yield Result("memory", "idle server of three, no data", {"resident_mib": resident})
