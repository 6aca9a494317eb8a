"""Turns the records of a run into Markdown."""

import math
import statistics
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from .model import BASELINE, OURS

# A line of the results: has "run" (what was measured where), "left_out" or "figures".
Record = dict[str, Any]
LOWER_BOUND_SUFFIX = "_is_lower_bound"


class Figure(NamedTuple):
    number: float
    # The measurement ended first, so the true value is higher.
    is_lower_bound: bool = False

    def fields(self, key: str) -> Record:
        return {key: self.number, key + LOWER_BOUND_SUFFIX: self.is_lower_bound}


class Column(NamedTuple):
    title: str
    key: str
    unit: str = ""
    ratio: bool = False
    summary: Callable[[list[float]], float] = statistics.median


class Table(NamedTuple):
    title: str
    columns: list[Column]
    note: str


P50 = Column("p50", "p50_ms", "ms", ratio=True)
P99 = Column("p99", "p99_ms", "ms", ratio=True)
TABLES = {
    "messages": Table(
        "Messages",
        [
            Column("runs", "p50_ms", summary=len),
            Column("messages", "messages"),
            Column("all acknowledged", "sent_s", "s"),
            Column("all received", "received_s", "s", ratio=True),
            P50,
            P99,
        ],
        "p50 and p99 are from sending to receiving. NATS has no TLS; *synced* is "
        "`sync_interval: always`, the guarantee that rustchat gives. Its devices and members are "
        "consumers of one subject, of which none acknowledges.",
    ),
    "rooms": Table(
        "A room at a fixed rate",
        [
            Column("runs", "p50_ms", summary=len),
            P50,
            P99,
            Column("servers", "servers_percent", "%", ratio=True),
            Column("clients", "clients_percent", "%"),
        ],
        "Processor time is in per cent of one core while the messages flow: of the three servers "
        "together, and of the benchmark's own process with all clients.",
    ),
    "failover": Table(
        "Failover",
        [
            Column("faults", "pause_ms", summary=len),
            Column("median", "pause_ms", "ms", ratio=True),
            Column("longest", "pause_ms", "ms", ratio=True, summary=max),
        ],
        "The longest time without an acknowledged write. rustchat is killed by `bench failover`, "
        "at 5,000 messages a second. In the other rows a client of a follower writes one message "
        "at a time. NATS and etcd have their default settings, and get a retry every 50 ms.",
    ),
    "gray": Table(
        "Gray failures",
        [
            Column("runs", "writes", summary=len),
            Column("write outage", "outage_s", "s", ratio=True),
            Column("worst run", "outage_s", "s", summary=max),
            Column("p50 before", "healthy_p50_ms", "ms"),
            Column("p50 late", "late_p50_ms", "ms"),
        ],
        "The write outage is the longest wait of a client that knows all servers and writes one "
        "message at a time. *Late* is the last third of the fault. A figure with > is a lower "
        "bound: a write was still unacknowledged when the run ended.",
    ),
    "sites": Table(
        "Three sites: until a message is acknowledged",
        [
            Column("runs", "slowest_ms", summary=len),
            Column("fastest client", "fastest_ms", "ms"),
            Column("slowest client", "slowest_ms", "ms", ratio=True),
            Column("its round trips", "round_trips"),
        ],
        "The client is beside one server. A command is a whole process, which in rustchat also "
        "has a TLS handshake and a login. NATS and etcd have neither.",
    ),
    "bulk": Table(
        "Three sites: a stream and a file",
        [
            Column("runs", "sent_s", summary=len),
            Column("all acknowledged", "sent_s", "s", ratio=True),
        ],
        "The leader is far. etcd gets transactions of 128 messages, in any order. NATS puts the "
        "file into its object store at full speed; rustchat keeps to its `file_rate`.",
    ),
    "phone": Table(
        "A phone",
        [Column("runs", "wait_s", summary=len), Column("wait", "wait_s", "s", ratio=True)],
        "",
    ),
    "elections": Table(
        "A healthy leader on a bad line",
        [
            Column("runs", "terms", summary=len),
            Column("new terms", "terms", summary=sum),
            Column("stored", "stored_mib", "MiB", summary=sum),
            Column("failed uploads", "failed_uploads", summary=sum),
        ],
        "These are sums. Each change of leader begins a term, and so does an election that fails.",
    ),
    "background": Table(
        "Background work",
        [Column("runs", "p50_ms", summary=len), P50, P99, Column("p99 ÷ quiet", "slowdown")],
        "1,000 messages a second. Searches, and backups and scrubs of the leader, follow each "
        "other without a pause. The move is to a fourth server, and is compared with four quiet.",
    ),
    "reconnect": Table(
        "Clients of a killed server",
        [
            Column("runs", "clients", summary=len),
            Column("clients", "clients"),
            Column("half served again", "resumed_p50_s", "s"),
            Column("all served again", "resumed_s", "s", ratio=True),
        ],
        "",
    ),
    "floor": Table(
        "The floor",
        [
            Column("fdatasync of an append", "sync_ms", "ms"),
            Column("TCP hop between processes", "hop_ms", "ms"),
            Column("one sync and six hops", "floor_ms", "ms"),
        ],
        "",
    ),
    "memory": Table("Memory", [Column("resident", "resident_mib", "MiB", ratio=True)], ""),
    "mongodb": Table(
        "MongoDB",
        [
            Column("runs", "messages", summary=len),
            Column("messages a second", "messages_per_s", ratio=True),
        ],
        "Three databases on one standalone server.",
    ),
    "returning": Table(
        "A long history: returning clients",
        [
            Column("runs", "wait_s", summary=len),
            Column("wait", "wait_s", "s", ratio=True),
            Column("received until shown", "shown_kb", "KB"),
            Column("received in total", "total_kb", "KB", ratio=True),
        ],
        "The wait ends when the newest message is shown. The total includes what the client then "
        "loads in the background. Bytes include all packet headers.",
    ),
    "search": Table(
        "A long history: search",
        [
            Column("searches", "cpu_ms", summary=len),
            Column("results", "results"),
            Column("CPU time", "cpu_ms", "ms", ratio=True),
            Column("highest", "cpu_ms", "ms", summary=max),
        ],
        "CPU time is that of all servers and their databases, minus their idle load. "
        "SQLite runs inside the benchmark's process, and checks no permissions.",
    ),
    "searches": Table(
        "A long history: ten searches at once on one server",
        [
            Column("answered", "answered", summary=min),
            Column("until the last has ended", "wait_s", "s", ratio=True),
        ],
        "",
    ),
    "index": Table(
        "A long history: the search index",
        [
            Column("size", "index_mb", "MB", ratio=True),
            Column("build time", "build_s", "s", ratio=True),
            Column("CPU time", "build_cpu_s", "s"),
        ],
        "rustchat's build includes a restart of the server.",
    ),
    "load": Table(
        "Sizing: CPU time and traffic",
        [
            Column("server CPU", "server_cpu_ms", "ms", ratio=True),
            Column("mongod CPU", "mongod_cpu_ms", "ms"),
            Column("traffic between servers", "traffic_bytes", "bytes", ratio=True),
        ],
        "CPU time is that of the busiest machine, and traffic is the sum for the cluster. The "
        "figures for a message do not include the idle load.",
    ),
    "ram": Table(
        "Sizing: RAM",
        [Column("server", "server_mib", "MiB", ratio=True), Column("mongod", "mongod_mib", "MiB")],
        "The highest resident memory among the three machines.",
    ),
    "disk": Table(
        "Sizing: disk space",
        [
            Column("text", "text_mb", "MB"),
            Column("store", "store_mb", "MB", ratio=True),
            Column("MongoDB's journal", "journal_mb", "MB"),
            Column("backup", "backup_mb", "MB"),
            Column("compressed backup", "compressed_mb", "MB"),
        ],
        "The store is the largest of the three, with its Raft log and without the search index.",
    ),
}


def markdown(records: list[Record]) -> Iterator[str]:
    yield from dict.fromkeys(record["run"] for record in records if "run" in record)
    yield f"\nFigures are medians. A column with ÷ has {OURS}'s figure divided by that of the row."
    for name, table in TABLES.items():
        if own := [record for record in records if record.get("table") == name]:
            yield f"\n## {table.title}\n"
            yield from lines(table.columns, own)
            if table.note:
                yield f"\n{table.note}"
    if left_out := dict.fromkeys(record["left_out"] for record in records if "left_out" in record):
        yield "\n## Left out\n"
        yield from (f"- {what}" for what in left_out)


def lines(columns: list[Column], records: list[Record]) -> Iterator[str]:
    rows: dict[str, dict[str, list[Record]]] = {}
    for record in records:
        systems = rows.setdefault(record["row"], {OURS: [], BASELINE: []})
        systems.setdefault(record["system"], []).append(record["figures"])
    ratios = [column for column in columns if column.ratio]
    titles = ["job", "system", *(it.title for it in columns), *(f"÷ {it.title}" for it in ratios)]
    yield line(titles)
    yield "|---" * len(titles) + "|"
    for row, systems in rows.items():
        for system, runs in systems.items():
            if not runs:
                continue
            cells = [shown(value(column, runs), column.unit) for column in columns]
            for column in ratios:
                ours, theirs = value(column, systems[OURS]), value(column, runs)
                cells.append(ratio(ours, theirs) if ours and theirs and system != OURS else "")
            yield line([row, system, *cells])


def line(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |"


def value(column: Column, runs: list[Record]) -> Figure | None:
    values: list[Figure] = []
    for figures in runs:
        found = figures.get(column.key, [])
        numbers = found if isinstance(found, list) else [found]
        is_lower_bound = figures.get(column.key + LOWER_BOUND_SUFFIX, False)
        values += [Figure(number, is_lower_bound) for number in numbers]
    return summarise(column.summary, values) if values else None


def summarise(summary: Callable[[list[float]], float], figures: list[Figure]) -> Figure:
    """Applies `summary`. The result is a lower bound if the true values could raise it."""
    lowest = summary([figure.number for figure in figures])
    highest = summary([math.inf if figure.is_lower_bound else figure.number for figure in figures])
    return Figure(lowest, is_lower_bound=highest > lowest)


def ratio(ours: Figure, theirs: Figure) -> str:
    if not ours.number or not theirs.number or (ours.is_lower_bound and theirs.is_lower_bound):
        return ""
    sign = "> " if ours.is_lower_bound else "< " if theirs.is_lower_bound else ""
    return f"{sign}{ours.number / theirs.number:.2f}"


def shown(figure: Figure | None, unit: str) -> str:
    """Whole numbers as they are, others with three significant digits."""
    if figure is None:
        return ""
    number = figure.number
    sign = "> " if figure.is_lower_bound else ""
    decimals = 0 if number == int(number) else max(0, 2 - math.floor(math.log10(number)))
    return f"{sign}{number:,.{decimals}f} {unit}".rstrip()
