"""Runs the jobs round by round, and keeps their results."""

import argparse
import json
import signal
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path

from . import (
    background,
    clients,
    elections,
    failover,
    floor,
    gray,
    messages,
    mongodb,
    peers,
    phone,
    programs,
    rooms,
    sites,
)
from .history.jobs import JOBS as HISTORY_JOBS
from .model import Measurement, Plan
from .options import USAGE, parse
from .processes import STOP_SIGNALS, Failed, Missing, scope
from .tables import Record, markdown

UNAVAILABLE = 69
FAILED = 75
INTERRUPTED = 130

JOBS: dict[str, Callable[[Plan], Iterable[Measurement]]] = {
    "floor": floor.job,
    **{name: partial(messages.job, name) for name in messages.CASES},
    "rooms": rooms.job,
    "failover": failover.kill_job,
    "freeze": failover.freeze_job,
    "cable": failover.cable_job,
    **gray.JOBS,
    "sites": sites.job,
    "phone": phone.job,
    "background": background.job,
    "memory": clients.memory_job,
    "mongodb": mongodb.job,
    **HISTORY_JOBS,
    "reconnect": clients.reconnect_job,
    "elections": elections.job,
}
DEFAULT_JOBS = [job for job in JOBS if job != "elections"]


def main() -> int:
    options = parse(JOBS, gray.JOBS)
    for stop in STOP_SIGNALS:
        if signal.getsignal(stop) != signal.SIG_IGN:
            signal.signal(stop, signal.default_int_handler)
    try:
        records = read(options.tables) if options.tables else read(options.results, create=True)
    except (OSError, ValueError) as why:
        say(f"compare: cannot use the file of results: {why}")
        return USAGE
    status = 0
    try:
        for record in [] if options.tables else run(options):
            records.append(record)
            status = FAILED if record.get("failed") else status
            if options.results:
                with options.results.open("a", encoding="utf-8") as file:
                    print(json.dumps(record), file=file)
    except (Failed, Missing) as why:
        say(f"compare: {why}")
        return UNAVAILABLE
    except KeyboardInterrupt:
        say("\ncompare: interrupted")
        records.append({"left_out": "the rest of the run, which was interrupted"})
        status = INTERRUPTED
    print(*markdown(records), sep="\n")
    return status


def read(path: Path | None, create: bool = False) -> list[Record]:
    if not path:
        return []
    if create:
        path.touch()
    return [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]


def run(options: argparse.Namespace) -> Iterator[Record]:
    plan = programs.plan(options)
    selected = options.peers if options.peers_only else [None, *options.peers]
    yield {"run": programs.description(plan)}
    for number in range(1, plan.rounds + 1):
        for job in DEFAULT_JOBS if options.jobs is None else options.jobs:
            for measurement in JOBS[job](plan):
                due = number == 1 or options.jobs or not measurement.once
                if due and measurement.peer in selected:
                    yield from measure(number, job, measurement)


def measure(number: int, job: str, measurement: Measurement) -> Iterator[Record]:
    what = f"{job}, {measurement.system}"
    say(f"round {number}: {what}", end="")
    begin = time.monotonic()
    try:
        if measurement.peer and (obstacle := peers.build(measurement.peer)):
            raise Missing(obstacle)
        with scope(measurement.deadline_s) as own:
            for result in measurement.run(own):
                yield {"round": number, "system": measurement.system} | vars(result)
    except Missing as why:
        say(f": left out: {why}")
        yield {"left_out": f"{what}: {why}"}
    except (Failed, OSError, ValueError, LookupError) as why:
        say(f": failed: {why}")
        yield {"left_out": f"{what}, round {number}: {why}", "failed": not measurement.peer}
    else:
        say(f" ({time.monotonic() - begin:.0f} s)")


def say(text: str, end: str = "\n") -> None:
    print(text, end=end, file=sys.stderr, flush=True)
