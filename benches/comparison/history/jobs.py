"""Loads the company's history once, and takes all measurements on that cluster."""

import itertools
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple

from ..model import Measurement, Plan, Result
from ..network import PHONE
from ..processes import Scope
from ..relay import Line
from . import company, returning, search, sizing
from .deployment import Authors, Deployment

MISSED_MESSAGES = 100_000
SINGLE_MESSAGES = 600
IDLE_S = 30
DEADLINE_S = 3600


class Store(NamedTuple):
    name: str
    messages: int


EMBEDDED = Store("embedded", 2_000_000)
MONGODB = Store("MongoDB", 200_000)


def job(store: Store, plan: Plan) -> Iterator[Measurement]:
    count = plan.scaled(store.messages, least=1000)
    case = f"{count:,} messages"
    runs = {
        system: partial(measure, plan, program, store, count, case)
        for system, program in plan.programs.items()
    }
    for system, index in search.FTS5_INDEXES.items():
        runs[system] = partial(search.with_fts5, index, count, case)
    for system, run in runs.items():
        yield Measurement(system, run, deadline_s=DEADLINE_S, once=True)


def measure(
    plan: Plan, program: Path, store: Store, count: int, case: str, scope: Scope
) -> Iterator[Result]:
    if store == MONGODB:
        case += " on MongoDB"
    deployment = Deployment(scope, program, on_mongodb=store == MONGODB)
    authors = Authors(deployment.cluster)
    messages = company.messages(count)
    single = plan.scaled(SINGLE_MESSAGES, least=20)
    # What a client downloads does not depend on the store.
    missed = plan.scaled(MISSED_MESSAGES) if store == EMBEDDED else 0
    bulk = count - single - returning.company_messages(missed)

    start = deployment.usage()
    authors.load(itertools.islice(messages, bulk))
    deployment.settle()
    loading = deployment.usage_since(start)
    idle = deployment.idle_usage(plan.scaled(IDLE_S, least=2))
    chatting = sizing.send_singly(deployment, authors, itertools.islice(messages, single))
    yield sizing.load_result(f"an idle second, {case}", idle, idle.wall_s)
    yield sizing.load_result(f"a single message, {case}", chatting.above(idle), single)
    yield sizing.load_result(f"a message of a bulk load, {case}", loading.above(idle), bulk)
    yield sizing.memory(deployment, f"after the load, {case}")

    if missed:
        returning.leave(deployment, authors)
        authors.load(messages)
        authors.send([returning.NEWEST])
    authors.disconnect()
    deployment.settle()

    yield from search.searches(deployment, case)
    yield from search.concurrent_searches(deployment, case)
    deployment.admin("verify")
    yield sizing.memory(deployment, f"after verify, {case}")
    disk = sizing.backups(deployment) | {"text_mb": authors.text_bytes / 1e6}
    yield sizing.memory(deployment, f"peak, {case}", "VmHWM")

    if missed:
        # The relay starts only now, because all packets pass through it and it would slow the load.
        deployment.network.start_relay(Line(), {PHONE: plan.phone.round_trip_ms})
        deployment.network.limit_phone(plan.phone.kbit)
        yield returning.terminal_returns(plan, deployment, missed)
    yield from search.rebuild_index(deployment, case)
    if missed:
        yield from returning.web_ui_reloads(plan, deployment)
    yield Result("disk", case, disk | sizing.stop_and_measure_stores(deployment))


JOBS = {"history": partial(job, EMBEDDED), "history-mongodb": partial(job, MONGODB)}
