"""Searches and search indexes: rustchat's, and SQLite FTS5 on the same texts."""

import json
import shutil
import sqlite3
import sys
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import NamedTuple

from ..model import Result
from ..network import DESK, FAR, NEAR
from ..processes import Child, Failed, Missing, Scope
from ..rustchat import PASSWORD
from . import company, searcher
from .company import SEARCHERS
from .deployment import Deployment

INDEX_DIRECTORY = "search-index"
IDLE_S = 3


@contextmanager
def logged_in(deployment: Deployment, users: list[str]) -> Iterator[Child]:
    """A searcher whose users are all connected to the leader."""
    command = sys.executable, "-I", searcher.__file__, deployment.cluster.address(NEAR), PASSWORD
    client = deployment.scope.start(*deployment.network.on(DESK), *command, *users)
    client.reply()
    deployment.settle()
    yield client
    client.output()


def searches(deployment: Deployment, case: str) -> Iterator[Result]:
    idle = deployment.idle_usage(IDLE_S)
    with logged_in(deployment, SEARCHERS[:1]) as client:
        for kind, queries in company.QUERIES.items():
            for query in queries:
                start = deployment.usage()
                [results] = json.loads(client.ask(json.dumps([query])))
                cpu_s = deployment.usage_since(start).above(idle).total_cpu_s()
                if results is None or not is_plausible(query, results):
                    raise Failed(f"the search for {query} returned {results} results")
                yield search_result(kind, case, max(0, cpu_s), results)


def is_plausible(query: str, results: int) -> bool:
    if query in company.RARE_WORDS:
        return results == company.RARE_OCCURRENCES
    return results == 0 or query not in company.ABSENT_WORDS


def search_result(kind: str, case: str, cpu_s: float, results: int) -> Result:
    return Result("search", f"{kind}, {case}", {"cpu_ms": 1000 * cpu_s, "results": results})


def concurrent_searches(deployment: Deployment, case: str) -> Iterator[Result]:
    for kind, queries in company.CONCURRENT_QUERIES.items():
        with logged_in(deployment, SEARCHERS) as client:
            start_s = time.monotonic()
            answers = json.loads(client.ask(json.dumps(queries)))
            wait_s = time.monotonic() - start_s
        answered = sum(results is not None for results in answers)
        yield Result("searches", f"{kind}, {case}", {"answered": answered, "wait_s": wait_s})


def rebuild_index(deployment: Deployment, case: str) -> Iterator[Result]:
    cluster = deployment.cluster
    if not deployment.wait_for_index(FAR):
        return
    cluster.servers[FAR].stop()
    # A short history is indexed only in memory.
    with suppress(FileNotFoundError):
        shutil.rmtree(cluster.data(FAR) / INDEX_DIRECTORY)
    start = deployment.databases[FAR].process.processor_s() if deployment.databases else 0
    server = cluster.servers[FAR] = cluster.serve(FAR)
    cluster.leader()
    index = deployment.wait_for_index(FAR)
    build_s = time.monotonic() - server.started_at
    usage = deployment.usage()
    cpu_s = usage.server_cpu_s[FAR] + usage.mongod_cpu_s.get(FAR, 0) - start
    yield index_result(case, index["bytes"], build_s, cpu_s)


def index_result(case: str, size_bytes: int, build_s: float, cpu_s: float) -> Result:
    figures = {"index_mb": size_bytes / 1e6, "build_s": build_s, "build_cpu_s": cpu_s}
    return Result("index", case, figures)


class Fts5(NamedTuple):
    tokenizer: str
    # An SQL condition on the index, in which ? is the query.
    condition: str
    # The smallest index that can answer all queries. INC-42 is a phrase, which needs positions.
    detail: str


FTS5_INDEXES = {
    "SQLite FTS5, words": Fts5("unicode61", """text MATCH '"' || ? || '"'""", "full"),
    "SQLite FTS5, trigrams": Fts5("trigram", "text LIKE '%' || ? || '%'", "none"),
}


def with_fts5(index: Fts5, count: int, case: str, scope: Scope) -> Iterator[Result]:
    file = scope.directory / "texts.sqlite"
    with closing(sqlite3.connect(file)) as database:
        database.execute("CREATE TABLE messages (text)")
        options = f"content=messages, columnsize=0, tokenize={index.tokenizer}"
        try:
            database.execute(
                f"CREATE VIRTUAL TABLE search USING fts5(text, {options}, detail={index.detail})"
            )
        except sqlite3.OperationalError as why:
            raise Missing(f"Python needs SQLite 3.34 or later, with FTS5 ({why})") from why
        with database:
            texts = ((message.text,) for message in company.messages(count))
            database.executemany("INSERT INTO messages VALUES (?)", texts)

        start_s, start_cpu_s = time.monotonic(), time.process_time()
        with database:
            database.execute("INSERT INTO search (search) VALUES ('rebuild')")
        build_s, cpu_s = time.monotonic() - start_s, time.process_time() - start_cpu_s
        [[size_bytes]] = database.execute("SELECT sum(length(block)) FROM search_data")
        yield index_result(case, size_bytes, build_s, cpu_s)

        select = f"SELECT text FROM search WHERE {index.condition} ORDER BY rowid DESC LIMIT ?"
        for kind, queries in company.QUERIES.items():
            for query in queries:
                start_cpu_s = time.process_time()
                found = database.execute(select, (query, searcher.LIMIT)).fetchall()
                yield search_result(kind, case, time.process_time() - start_cpu_s, len(found))
