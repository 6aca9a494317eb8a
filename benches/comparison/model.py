"""What jobs are given, and what they return."""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .processes import Scope

ROOT = Path(__file__).resolve().parents[2]
OURS = "rustchat"
BASELINE = "baseline"


@dataclass(frozen=True)
class Plan:
    rounds: int
    part: int
    # rustchat, and the baseline if there is one.
    programs: dict[str, Path]
    mongo_bench: Path | None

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
