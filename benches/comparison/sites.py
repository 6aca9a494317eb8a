"""The waits of a person beside one of three distant servers."""

import json
import random
import statistics
import threading
import time
from collections.abc import Iterator
from functools import partial

from .model import Measurement, Plan, Result, deadline_s
from .network import FAR, NEAR, Network
from .processes import Child, Scope
from .relay import Line
from .systems import BODY, ETCD, NATS_SYNCED, Cluster, System, ours

MESSAGES_PER_S = 20
MESSAGES_PER_CLIENT = 30
# One after the other. A leader that redirects its clients in turn sends one to each follower.
CLIENTS = 2


def job(plan: Plan) -> Iterator[Measurement]:
    cases = [(system, plan.line) for system in (*ours(plan), ETCD, NATS_SYNCED)]
    if any(plan.line):
        cases += [(system, Line()) for system in ours(plan)]
    for system, line in cases:
        run = partial(measure, plan, system, line)
        yield Measurement(system.name, run, system.peer, deadline_s(line))


def measure(plan: Plan, system: System, line: Line, scope: Scope) -> Iterator[Result]:
    cluster = system.start(scope, Network(scope, line))
    if line == plan.line:
        for place, leader in ("near", NEAR), ("far", FAR):
            cluster.lead(leader)
            yield from single_messages(plan, cluster, f"leader {place} ({line})")
    else:
        cluster.lead(FAR)
        # The registration is no part of the stream.
        cluster.chat_sender().output(f"{BODY}\n")

    count = plan.scaled(50_000)
    stream_s = run_s(cluster.bulk_sender(), f"{BODY}\n" * count)
    yield Result("bulk", f"stream of {count:,} ({line})", {"sent_s": stream_s})

    mib = plan.scaled(20)
    file = scope.directory / "upload"
    file.write_bytes(random.randbytes(mib << 20))
    if sender := cluster.file_sender(file):
        yield Result("bulk", f"{mib} MiB sent ({line})", {"sent_s": run_s(sender)})


def single_messages(plan: Plan, cluster: Cluster, case: str) -> Iterator[Result]:
    def result(row: str, waits_s: list[float]) -> Result:
        figures = {"fastest_ms": 1000 * min(waits_s), "slowest_ms": 1000 * max(waits_s)}
        if plan.line.round_trip_ms:
            figures["round_trips"] = figures["slowest_ms"] / plan.line.round_trip_ms
        return Result("sites", f"{row}, {case}", figures)

    count = plan.scaled(MESSAGES_PER_CLIENT, least=10)
    waits_s = [median_wait_s(cluster.chat_sender(), count) for _ in range(CLIENTS)]
    yield result(f"{MESSAGES_PER_S} a second", waits_s)
    yield result("one command", [run_s(cluster.chat_sender(), f"{BODY}\n") for _ in range(CLIENTS)])


def median_wait_s(sender: Child, count: int) -> float:
    """Sends at random moments, the same for each system, whatever is still unacknowledged."""
    sent_at: dict[str, float] = {}

    def send() -> None:
        pauses = random.Random(1)
        for number in range(count):
            time.sleep(pauses.expovariate(MESSAGES_PER_S))
            text = str(number).ljust(len(BODY), "x")
            sent_at[text] = time.monotonic()
            sender.tell(text)

    sender.ask("the client has connected")
    threading.Thread(target=send, daemon=True).start()
    waits_s = []
    for _ in range(count):
        text = json.loads(sender.reply())["text"]
        waits_s.append(time.monotonic() - sent_at[text])
    sender.output()
    return statistics.median(waits_s)


def run_s(command: Child, text: str = "") -> float:
    """From the start of the process to its end."""
    command.output(text)
    return time.monotonic() - command.started_at
