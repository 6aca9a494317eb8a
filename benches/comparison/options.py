"""The command line."""

import argparse
import sys
from collections.abc import Collection
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

from .relay import Line

USAGE = 64
GRAY = "gray"
PEERS = ["nats", "etcd"]
LINE = Line(round_trip_ms=80)
BAD_LINE = Line(round_trip_ms=250, jitter_ms=50, loss_percent=2)


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        self.print_usage(sys.stderr)
        self.exit(USAGE, f"compare: {message}\n")


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError("must be a number from 1")
    return int(text)


def up_to(most: int, text: str) -> float:
    with suppress(ValueError):
        if 0 <= float(text) <= most:
            return float(text)
    raise argparse.ArgumentTypeError(f"must be a number from 0 to {most}, without a unit")


def names(known: Collection[str], text: str) -> list[str]:
    chosen = [] if text == "none" else text.split(",")
    if not set(chosen) <= set(known):
        raise argparse.ArgumentTypeError(f"choose from {', '.join(known)}")
    return chosen


def job_names(jobs: Collection[str], gray_jobs: Collection[str], text: str) -> list[str]:
    chosen = names([*jobs, GRAY], text)
    return [job for name in chosen for job in (gray_jobs if name == GRAY else [name])]


def parse(jobs: Collection[str], gray_jobs: Collection[str]) -> argparse.Namespace:
    parser = Parser(
        prog="compare",
        description="Builds rustchat, runs each job on it and on the other systems in turn, and "
        "prints the medians and ratios as Markdown tables. Needs Linux and Python 3.15; for "
        "some jobs also Go, which builds NATS and the peers' clients, etcd, mongod, Node.js with "
        "Chromium, or root. What cannot run is named at the end. The data are in TMPDIR. Nothing "
        "else should run on the machine meanwhile.",
        epilog="Exit codes: 64 wrong usage, 69 a program is missing or cannot be built, 75 a "
        "measurement failed that is not a peer's, 130 interrupted.",
    )
    add = parser.add_argument
    add("rounds", metavar="ROUNDS", nargs="?", type=positive, default=3, help="default: 3")
    add(
        "part",
        metavar="PART",
        nargs="?",
        type=positive,
        default=1,
        help="do only 1/PART of each job: `compare 1 100` is a trial whose figures mean little",
    )
    add("--program", metavar="PATH", type=Path, help="measure this program, and build none")
    add("--baseline", metavar="PATH", type=Path, help="also measure this earlier program")
    add(
        "--mongo-bench",
        metavar="PATH",
        type=Path,
        help="the program of `cargo bench --bench mongo --no-run`; built unless --program is given",
    )
    add(
        "--jobs",
        metavar="JOB,…",
        type=partial(job_names, jobs, gray_jobs),
        help=f"of {', '.join(jobs)}, or {GRAY} for all gray failures; "
        "by default all except elections, but reconnect, the history jobs, and the baseline's "
        "background work and room at 20 messages a second, only in the first round",
    )
    add(
        "--peers",
        metavar="PEER,…",
        type=partial(names, PEERS),
        default=PEERS,
        help=f"of {', '.join(PEERS)}, or none; default: all",
    )
    add("--peers-only", action="store_true", help="do not measure rustchat or the baseline")
    add(
        "--results",
        metavar="FILE",
        type=Path,
        help="append each result at once as a line of JSON; the tables include earlier lines",
    )
    add("--tables", metavar="FILE", type=Path, help="only print the tables of such a file")
    add_network(parser)
    add_gray_failures(parser, gray_jobs)
    return parser.parse_intermixed_args()


def add_network(parser: Parser) -> None:
    add = parser.add_argument_group(
        "the jobs sites, cable, phone, history and elections"
    ).add_argument
    milliseconds = partial(up_to, 10_000)
    for flag, field, unit, kind, meaning in (
        ("--rtt", "round_trip_ms", "MS", milliseconds, "the round trip between two sites"),
        ("--jitter", "jitter_ms", "MS", milliseconds, "it takes up to this much longer"),
        ("--loss", "loss_percent", "PERCENT", partial(up_to, 50), "of the packets between sites"),
    ):
        defaults = f"default: {getattr(LINE, field)}, in elections {getattr(BAD_LINE, field)}"
        add(flag, dest=field, metavar=unit, type=kind, help=f"{meaning}; {defaults}")
    add(
        "--phone-rtt",
        metavar="MS",
        type=milliseconds,
        default=150,
        help="the round trip between the phone and the near site; default: %(default)s",
    )
    for flag, default, meaning in (
        ("--phone-kbit", 1600, "the phone's kbit/s in each direction"),
        ("--pictures-kbit", 400, "the same while pictures load"),
        ("--minutes", 10, "the duration of elections"),
    ):
        add(
            flag, metavar="N", type=positive, default=default, help=f"{meaning}; default: {default}"
        )


def add_gray_failures(parser: Parser, jobs: Collection[str]) -> None:
    add = parser.add_argument_group(f"gray failures: the jobs {', '.join(jobs)}").add_argument
    for flag, default, meaning in (
        ("--disk-seconds", 10, "how long the client writes during a disk fault"),
        ("--uplink-seconds", 30, "how long the client writes in slow-uplink"),
        ("--sync-ms", 500, "the delay that a slow disk adds to each sync"),
    ):
        add(
            flag, metavar="N", type=positive, default=default, help=f"{meaning}; default: {default}"
        )


def chosen_line(options: argparse.Namespace, default: Line) -> Line:
    given = {field: getattr(options, field) for field in Line._fields}
    return default._replace(**{field: value for field, value in given.items() if value is not None})
