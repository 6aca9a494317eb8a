"""A stream with the MongoDB store, beside the same writes by the driver alone."""

import tempfile
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from .model import Measurement, Plan, Result
from .processes import Child, Missing, Scope, Word, free_ports, need, wait_until
from .rustchat import bench

ROW = "stream, 100 bytes"


class Database(NamedTuple):
    uri: str
    process: Child
    directory: Path


def job(plan: Plan) -> Iterator[Measurement]:
    count = plan.scaled(100_000)
    for system, program in plan.programs.items():
        yield Measurement(system, partial(with_rustchat, program, count))
    yield Measurement("the driver alone", partial(with_driver, plan.mongo_bench, count))


def with_rustchat(program: Path, count: int, scope: Scope) -> Iterator[Result]:
    report = bench(scope, program, "stream", "--messages", count, "--store", serve(scope).uri)
    yield Result("mongodb", ROW, report)


def with_driver(program: Path | None, count: int, scope: Scope) -> Iterator[Result]:
    uri = serve(scope).uri
    if not program:
        raise Missing("give --mongo-bench the program of `cargo bench --bench mongo --no-run`")
    yield Result("mongodb", ROW, scope.start(program, "--uri", uri, "--messages", count).report())


def serve(scope: Scope, *options: Word, on: Sequence[Word] = ()) -> Database:
    """Starts a standalone server. `on` is the prefix that runs a command on its machine."""
    need("mongod", "put it in PATH: https://www.mongodb.com/docs/manual/installation/")
    [port] = free_ports(1)
    data = Path(tempfile.mkdtemp(prefix="mongodb-", dir=scope.directory))
    options += ("--bind_ip=127.0.0.1", f"--port={port}", f"--dbpath={data}", "--nounixsocket")
    process = scope.start(*on, "mongod", *options, talks=False)
    wait_until(lambda: b"Waiting for connections" in process.log.read_bytes(), process)
    return Database(f"mongodb://127.0.0.1:{port}", process, data)
