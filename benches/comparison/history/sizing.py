"""What the company's servers need: CPU time, traffic, RAM and disk space."""

import time
from collections.abc import Iterable
from pathlib import Path

from ..model import Result
from ..network import SERVERS
from .company import Message
from .deployment import Authors, Deployment, Usage
from .search import INDEX_DIRECTORY

MESSAGES_PER_S = 20


def send_singly(deployment: Deployment, authors: Authors, messages: Iterable[Message]) -> Usage:
    """Each message has a log entry and a disk sync of its own, as when people chat."""
    start = deployment.usage()
    for number, message in enumerate(messages, 1):
        authors.send([message])
        time.sleep(max(0, start.wall_s + number / MESSAGES_PER_S - time.monotonic()))
    return deployment.usage_since(start)


def load_result(row: str, usage: Usage, divisor: float) -> Result:
    def share(total: float) -> float:
        # Noise can make a figure negative once the idle load is subtracted.
        return max(0, total / divisor)

    figures = {
        "server_cpu_ms": share(1000 * max(usage.server_cpu_s.values())),
        "traffic_bytes": share(usage.traffic_bytes),
    }
    if usage.mongod_cpu_s:
        figures["mongod_cpu_ms"] = share(1000 * max(usage.mongod_cpu_s.values()))
    return Result("load", row, figures)


def memory(deployment: Deployment, row: str, field: str = "VmRSS") -> Result:
    servers = deployment.cluster.servers.values()
    figures = {"server_mib": max(server.memory_mib(field) for server in servers)}
    if databases := deployment.databases.values():
        figures["mongod_mib"] = max(each.process.memory_mib(field) for each in databases)
    return Result("ram", row, figures)


def backups(deployment: Deployment) -> dict[str, float]:
    def size_mb(*options: str) -> float:
        file = deployment.scope.directory / "backup"
        deployment.admin("backup", "create", "--out", file, *options)
        size_bytes = file.stat().st_size
        file.unlink()
        return size_bytes / 1e6

    figures = {"backup_mb": size_mb()}
    if "--compress" in deployment.admin("backup", "create", "--help"):
        figures["compressed_mb"] = size_mb("--compress")
    return figures


def stop_and_measure_stores(deployment: Deployment) -> dict[str, float]:
    """MongoDB's files are complete only after a checkpoint, which its shutdown writes."""
    for server in deployment.cluster.servers.values():
        server.stop()
    stores_mb, journals_mb = [], []
    for node in SERVERS:
        data = deployment.cluster.data(node)
        store_mb = allocated_mb(data) - allocated_mb(data / INDEX_DIRECTORY)
        if database := deployment.databases.get(node):
            database.process.stop()
            journals_mb.append(allocated_mb(database.directory / "journal"))
            store_mb += allocated_mb(database.directory) - journals_mb[-1]
        stores_mb.append(store_mb)
    return {"store_mb": max(stores_mb)} | ({"journal_mb": max(journals_mb)} if journals_mb else {})


def allocated_mb(directory: Path) -> float:
    return sum(512 * file.stat().st_blocks for file in directory.rglob("*")) / 1e6
