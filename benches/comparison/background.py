"""The latency of 1,000 messages a second while the servers do other work on a million stored."""

import itertools
import random
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from .model import BASELINE, Measurement, Plan, Result
from .processes import Child, Scope, wait_until_idle
from .rustchat import Cluster

# They take longer than a backup, so that its end is measured too.
PROBE_MESSAGES = 8000
# The best of these counts. A disk can stall for half a minute after many writes, and a slow quiet
# run would make all work look harmless.
QUIET_PROBES = 3
# The search index has only letters and digits, so a search for this message reads all others.
OLDEST = "=>"


def job(plan: Plan) -> Iterator[Measurement]:
    count = plan.scaled(PROBE_MESSAGES, least=500)
    for system, program in plan.programs.items():
        run = partial(measure, program, plan.scaled(1_000_000), count)
        yield Measurement(system, run, deadline_s=600, once=system == BASELINE)


def measure(program: Path, stored: int, count: int, scope: Scope) -> Iterator[Result]:
    cluster = Cluster(scope, program)

    def probe(work: Callable[[], Child] | None = None) -> Any:
        """Sends `count` messages, and meanwhile does the work again and again."""
        sending = cluster.client("bench", "rate", "--messages", count, "--json")
        while work and sending.running():
            work().output()
        return sending.report()

    def probe_quiet() -> Any:
        wait_until_idle(cluster.servers.values())
        return min((probe() for _ in range(QUIET_PROBES)), key=lambda report: report["p99_ms"])

    def result(row: str, report: Any, quiet: Any) -> Result:
        return Result("background", row, report | {"slowdown": report["p99_ms"] / quiet["p99_ms"]})

    lines = [OLDEST, *(random.randbytes(50).hex() for _ in range(stored - 1))]
    cluster.sender().output("\n".join(lines) + "\n")
    compacting = probe()
    quiet = probe_quiet()
    yield result("quiet", quiet, quiet)
    yield result("compaction, just after storing", compacting, quiet)

    leader = cluster.admin(cluster.leader())
    # All are kept: deleting one can stall the disk, and is no work of the servers.
    backups = (scope.directory / f"backup-{number}" for number in itertools.count())

    def back_up() -> Child:
        return cluster.command("backup", "create", "--node", leader, "--out", next(backups))

    for row, work in {
        "search": lambda: cluster.user("search", OLDEST),
        "backup": back_up,
        "scrub": lambda: cluster.command("retention", "scrub", "--admin", leader),
    }.items():
        yield result(row, probe(work), quiet)
        wait_until_idle(cluster.servers.values())

    cluster.add_fourth()
    moving = probe()
    ended_early = cluster.status()["shards"]["settled"]
    cluster.status("--wait", "settled", "--within", "5m")
    quiet = probe_quiet()
    yield result("quiet, four servers", quiet, quiet)
    yield result("move, which ended early" if ended_early else "move", moving, quiet)
