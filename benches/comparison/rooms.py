"""A room of 1,000 members, with the processor time of the servers and of the clients apart."""

import re
import time
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple

from . import messages
from .model import BASELINE, Measurement, Plan, Result
from .processes import Child, Scope, Word
from .rustchat import Cluster

SAMPLE_INTERVAL_S = 0.25
STREAM = "stream to a room, {:,} connected"


class Sample(NamedTuple):
    accepted: int
    at_s: float
    servers_s: float
    clients_s: float


def job(plan: Plan) -> Iterator[Measurement]:
    members = plan.scaled(1000, least=10)
    count = plan.scaled(2000, least=100)
    few = members // 10
    busy: list[Word] = ["--connected", f"{few},{members}", "--messages", count]
    busy += ["--rate", 1000, "--seconds", plan.scaled(3, least=2)]
    human: list[Word] = ["--connected", members, "--messages", 1]
    human += ["--rate", 20, "--seconds", plan.scaled(5, least=2)]
    for options in busy, human:
        for system, program in plan.programs.items():
            run = partial(measure, program, ["--members", members, *options])
            yield Measurement(system, run, once=system == BASELINE and options is human)
    for connected in members, few:
        options = ["-job", "rooms", "-n", count, "-members", connected]
        yield from messages.beside(STREAM.format(connected), options)


def measure(program: Path, options: list[Word], scope: Scope) -> Iterator[Result]:
    cluster = Cluster(scope, program)
    clients = cluster.client("bench", "rooms", "--json", *options)
    samples = []
    while clients.running():
        samples.append(sample(cluster, clients))
        time.sleep(SAMPLE_INTERVAL_S)
    steps = clients.report()["measurements"]
    # The number of accepted messages tells which step a sample belongs to.
    end = accepted(cluster) - sum(step["messages"] for step in steps)
    for step in steps:
        begin, end = end, end + step["messages"]
        if "rate" in step:
            load = processor_load([each for each in samples if begin < each.accepted < end])
            row = f"{step['rate']:,} a second, {step['connected']:,} connected"
            yield Result("rooms", row, step | load)
        elif step["messages"] > 1:
            yield Result("messages", STREAM.format(step["connected"]), step)


def sample(cluster: Cluster, clients: Child) -> Sample:
    servers_s = sum(server.processor_s() for server in cluster.servers.values())
    at_s, clients_s = time.monotonic(), clients.processor_s()
    return Sample(accepted(cluster), at_s, servers_s, clients_s)


def accepted(cluster: Cluster) -> int:
    total = 0
    for node in cluster.servers:
        with closing(HTTPConnection(cluster.admin(node))) as connection:
            connection.request("GET", "/metrics")
            page = connection.getresponse().read().decode()
        total += int(re.findall(r"^rustchat_messages_accepted_total (\d+)", page, re.MULTILINE)[0])
    return total


def processor_load(samples: list[Sample]) -> dict[str, float]:
    if len(samples) < 2:
        return {}
    first, last = samples[0], samples[-1]
    percent = 100 / (last.at_s - first.at_s)
    return {
        "servers_percent": (last.servers_s - first.servers_s) * percent,
        "clients_percent": (last.clients_s - first.clients_s) * percent,
    }
