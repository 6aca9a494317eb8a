"""The jobs in which messages go from senders to receivers, on rustchat and on NATS."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

from . import nats
from .model import Measurement, Plan, Result
from .processes import Scope, Word
from .rustchat import bench

# For each job: what it is called in the table, its messages, and their bytes.
CASES = {
    "stream": [("stream, 100 bytes", 100_000, 100)],
    "sizes": [(f"stream, {size:,} bytes", 100_000, size) for size in (150, 1000)],
    "latency": [("one message at a time", 2000, 100)],
    "rate": [("1,000 a second", 5000, 100)],
    "pairs": [("100 pairs", 100_000, 100)],
    "fanout": [("fan-out to 100 devices", 2000, 100)],
}


def job(name: str, plan: Plan) -> Iterator[Measurement]:
    kind = "stream" if name == "sizes" else name
    for row, full, size in CASES[name]:
        # At least one message for each of 100 senders.
        count = plan.scaled(full, least=100)
        for system, program in plan.programs.items():
            options: list[Word] = [kind, "--messages", count, "--size", size]
            yield Measurement(system, partial(on_rustchat, row, program, options))
        yield from beside(row, ["-job", kind, "-n", count, "-size", size])


def on_rustchat(row: str, program: Path, options: list[Word], scope: Scope) -> Iterator[Result]:
    yield Result("messages", row, bench(scope, program, *options))


def beside(row: str, options: list[Word]) -> Iterator[Measurement]:
    for system, synced in ("NATS, synced", True), ("NATS, not synced", False):
        yield Measurement(system, partial(on_nats, row, synced, options), "nats", deadline_s=90)


def on_nats(row: str, synced: bool, options: list[Word], scope: Scope) -> Iterator[Result]:
    yield Result("messages", row, nats.Cluster(scope, synced=synced).client(*options).report())
