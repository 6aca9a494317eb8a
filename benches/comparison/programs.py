"""Builds or finds the programs to measure, and describes them."""

import argparse
import json
import os
import platform
import shutil
import sys
from pathlib import Path

from .model import BASELINE, OURS, ROOT, Phone, Plan
from .options import BAD_LINE, LINE, chosen_line
from .processes import Missing, need, scope

BUILD_DEADLINE_S = 3600


def plan(options: argparse.Namespace) -> Plan:
    for given in options.program, options.baseline, options.mongo_bench:
        if given and not (given.is_file() and os.access(given, os.X_OK)):
            raise Missing(f"{given} is not a program")
    programs = {OURS: options.program or built("rustchat", "build", "--release")}
    if options.baseline:
        programs[BASELINE] = options.baseline
    mongo_bench = options.mongo_bench
    wanted = (options.jobs is None or "mongodb" in options.jobs) and shutil.which("mongod")
    if wanted and not mongo_bench and not options.program:
        mongo_bench = built("mongo", "bench", "--bench", "mongo", "--no-run")
    programs = {system: program.absolute() for system, program in programs.items()}
    return Plan(
        options.rounds,
        options.part,
        programs,
        mongo_bench and mongo_bench.absolute(),
        line=chosen_line(options, LINE),
        phone=Phone(options.phone_rtt, options.phone_kbit, options.pictures_kbit),
        bad_line=chosen_line(options, BAD_LINE),
        minutes=options.minutes,
        disk_fault_s=options.disk_seconds,
        uplink_fault_s=options.uplink_seconds,
        sync_ms=options.sync_ms,
    )


def built(target: str, *command: str) -> Path:
    need("cargo", "install Rust, or give --program")
    print(f"building {target}", file=sys.stderr)
    with scope(BUILD_DEADLINE_S) as own:
        manifest = f"--manifest-path={ROOT / 'Cargo.toml'}"
        output = own.run("cargo", *command, manifest, "--message-format=json-render-diagnostics")
    for message in map(json.loads, output.splitlines()):
        if message.get("executable") and message["target"]["name"] == target:
            return Path(message["executable"])
    raise Missing(f"cargo has built no program {target}")


def description(plan: Plan) -> str:
    with scope(60) as own:
        versions = [
            f"{system} is `{own.run(program, '--version').strip()}`"
            for system, program in plan.programs.items()
        ]
    machine = f"{len(os.sched_getaffinity(0))} cores, {platform.system()} {platform.release()}"
    trial = f" **A trial run with 1/{plan.part} of each job.**" if plan.part > 1 else ""
    return f"{machine}; {', '.join(versions)}, with TLS.{trial}"
