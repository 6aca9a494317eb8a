"""Counts how often a healthy leader is deposed while files are uploaded over a bad line."""

import random
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from .model import Measurement, Plan, Result, deadline_s
from .network import SERVERS, Network
from .processes import Child, Scope, wait_until
from .rustchat import Cluster

FILE_MIB = 4


def job(plan: Plan) -> Iterator[Measurement]:
    seconds = plan.scaled(60 * plan.minutes, least=10)
    for system, program in plan.programs.items():
        run = partial(measure, plan, program, seconds)
        yield Measurement(system, run, deadline_s=seconds + deadline_s(plan.bad_line))


def measure(plan: Plan, program: Path, seconds: int, scope: Scope) -> Iterator[Result]:
    cluster = Cluster(scope, program, Network(scope, plan.bad_line))
    cluster.sender().output()

    def term() -> int:
        return int(cluster.status("--wait", "leader")["leader"]["term"])

    def upload(site: int) -> Child:
        file = scope.directory / f"upload-{site}"
        file.write_bytes(random.randbytes(FILE_MIB << 20))
        state = scope.directory / f"device-{site}"
        return cluster.sender("--file", file, "--state", state, node=site, machine=site)

    first_term = term()
    end = time.monotonic() + seconds
    uploads = {site: upload(site) for site in SERVERS}
    figures = {"stored_mib": 0, "failed_uploads": 0}

    def keep_uploading() -> bool:
        for site, child in uploads.items():
            if child.running():
                continue
            # This closes its pipes, of which a long run would have too many.
            child.process.communicate()
            if child.process.returncode == 0:
                figures["stored_mib"] += FILE_MIB
            else:
                figures["failed_uploads"] += 1
            uploads[site] = upload(site)
        return time.monotonic() >= end

    wait_until(keep_uploading, *cluster.servers.values())
    for child in uploads.values():
        child.kill()
    figures["terms"] = term() - first_term
    yield Result("elections", f"{seconds} s of uploads ({plan.bad_line})", figures)
