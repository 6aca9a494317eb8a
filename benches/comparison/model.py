"""What jobs are given, and what they return."""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .processes import Scope
from .relay import Line

ROOT = Path(__file__).resolve().parents[2]
OURS = "rustchat"
BASELINE = "baseline"


@dataclass(frozen=True)
class Phone:
    round_trip_ms: float
    kbit: int
    pictures_kbit: int


@dataclass(frozen=True)
class Plan:
    rounds: int
    part: int
    # rustchat, and the baseline if there is one.
    programs: dict[str, Path]
    mongo_bench: Path | None
    # Between the sites.
    line: Line
    phone: Phone
    # The line and the duration of the job `elections`.
    bad_line: Line
    minutes: int
    # The durations of the gray failures.
    disk_fault_s: int
    uplink_fault_s: int
    # The delay that a slow disk adds to each sync.
    sync_ms: int

    def scaled(self, full: int, least: int = 1) -> int:
        """A size or duration, which is smaller in a trial run."""
        return max(least, math.ceil(full / self.part))


@dataclass(frozen=True)
class Result:
    table: str
    row: str
    # Has the table's columns, among whatever else was reported.
    figures: dict[str, Any]


@dataclass(frozen=True)
class Measurement:
    """One run on one system."""

    system: str
    run: Callable[[Scope], Iterable[Result]]
    # Its name in `--peers`, if the system is one.
    peer: str | None = None
    deadline_s: int = 180
    # Slow, so it runs only in the first round unless `--jobs` names its job.
    once: bool = False


def deadline_s(line: Line) -> int:
    """Allows for 2,000 round trips, since 0.3.0 needs over 1,000 for a file."""
    return 120 + math.ceil(2 * (line.round_trip_ms + line.jitter_ms) * (1 + line.loss_percent))
