"""A stream with the MongoDB store, beside the same writes by the driver alone."""

import socket
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from .model import Measurement, Plan, Result
from .processes import Missing, Scope, free_ports, need, wait_until
from .rustchat import bench

ROW = "stream, 100 bytes"


def job(plan: Plan) -> Iterator[Measurement]:
    count = plan.scaled(100_000)
    for system, program in plan.programs.items():
        yield Measurement(system, partial(with_rustchat, program, count))
    yield Measurement("the driver alone", partial(with_driver, plan.mongo_bench, count))


def with_rustchat(program: Path, count: int, scope: Scope) -> Iterator[Result]:
    report = bench(scope, program, "stream", "--messages", count, "--store", serve(scope))
    yield Result("mongodb", ROW, report)


def with_driver(program: Path | None, count: int, scope: Scope) -> Iterator[Result]:
    uri = serve(scope)
    if not program:
        raise Missing("give --mongo-bench the program of `cargo bench --bench mongo --no-run`")
    yield Result("mongodb", ROW, scope.start(program, "--uri", uri, "--messages", count).report())


def serve(scope: Scope) -> str:
    """Starts a standalone server, and returns its URI."""
    need("mongod", "put it in PATH: https://www.mongodb.com/docs/manual/installation/")
    [port] = free_ports(1)
    data = scope.directory / "mongodb"
    data.mkdir()
    options = ["--bind_ip=127.0.0.1", f"--port={port}", f"--dbpath={data}", "--nounixsocket"]

    def listens() -> bool:
        with socket.socket() as attempt:
            return attempt.connect_ex(("127.0.0.1", port)) == 0

    wait_until(listens, scope.start("mongod", *options, talks=False))
    return f"mongodb://127.0.0.1:{port}"
