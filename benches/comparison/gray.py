"""The write outage during a gray failure: a server is slow or stuck, but still running."""

import base64
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import NamedTuple

from .disk import Disk
from .model import Measurement, Plan, Result
from .network import DESK, FAR, SERVERS, Network
from .processes import Child, Failed, Missing, Scope, Word
from .relay import Line
from .systems import BODY, ETCD, NATS_SYNCED, Cluster, System, ours
from .tables import Figure, summarise

LEADER = FAR
# A leader may commit hundreds of entries before it waits for its own disk. At a much lower write
# rate, the run would end before a hung disk had any effect.
WRITE_INTERVAL_S = 0.02
WARM_UP_S = 0.5
# How long the last write may take beyond the end of the measurement. The fault continues meanwhile.
GRACE_S = 5
# The final part of the measurement, which shows whether the system has recovered.
LATE_FRACTION = 1 / 3
SETUP_DEADLINE_S = 90
# Longer than any run.
HUNG_S = 1_000_000
UPLINK_KBIT = 1000
# What the uplink carries in one second.
MIN_THROTTLED_BYTES = UPLINK_KBIT * 1000 // 8
BULK_MESSAGES = 2000
BULK_MESSAGE_BYTES = 1000


class NetworkWithDisks(Network):
    """A network without delay, in which each server has a disk that can be slowed down."""

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope, Line())
        self.disks = {node: Disk(scope.directory / f"disk-{node}") for node in SERVERS}
        try:
            scope.run(*self.on(LEADER), "true")
        except Failed as why:
            raise Missing(f"cannot delay syncs: use Linux 5.19 or later ({why})") from why

    def on(self, machine: int) -> list[Word]:
        disk = self.disks.get(machine)
        return [*super().on(machine), *(disk.prefix if disk else [])]


class Testbed(NamedTuple):
    network: NetworkWithDisks
    cluster: Cluster
    writer: Child


class Write(NamedTuple):
    sent_at: float
    ended_at: float
    acknowledged: bool

    def wait_ms(self) -> Figure:
        return Figure(1000 * (self.ended_at - self.sent_at), is_lower_bound=not self.acknowledged)


# Injects a fault on entry. On exit, raises `Failed` if the fault did not affect the system.
Fault = Callable[[Testbed], AbstractContextManager[None]]


def hung_disk_job(plan: Plan) -> Iterator[Measurement]:
    fault = partial(slow_disks, [LEADER], HUNG_S)
    return measurements(plan, "leader's disk hangs", fault, plan.disk_fault_s)


def slow_leader_job(plan: Plan) -> Iterator[Measurement]:
    row = f"{plan.sync_ms:,} ms syncs on the leader"
    fault = partial(slow_disks, [LEADER], plan.sync_ms / 1000)
    return measurements(plan, row, fault, plan.disk_fault_s)


def slow_election_job(plan: Plan) -> Iterator[Measurement]:
    row = f"{plan.sync_ms:,} ms syncs on all servers, leader killed"
    return measurements(plan, row, partial(slow_election, plan.sync_ms / 1000), plan.disk_fault_s)


def slow_uplink_job(plan: Plan) -> Iterator[Measurement]:
    megabytes = BULK_MESSAGES * BULK_MESSAGE_BYTES / 1e6
    row = f"leader's uplink at {UPLINK_KBIT / 1000:g} Mbit/s, {megabytes:g} MB sent in bulk"
    return measurements(plan, row, slow_uplink, plan.uplink_fault_s)


JOBS = {
    "hung-disk": hung_disk_job,
    "slow-leader": slow_leader_job,
    "slow-election": slow_election_job,
    "slow-uplink": slow_uplink_job,
}


@contextmanager
def slow_disks(nodes: list[int], delay_s: float, testbed: Testbed) -> Iterator[None]:
    for node in nodes:
        testbed.network.disks[node].delay_syncs(delay_s)
    yield
    for node in nodes:
        if not testbed.network.disks[node].delayed_syncs():
            raise Failed(f"the fault had no effect: server {node} never synced")


@contextmanager
def slow_election(delay_s: float, testbed: Testbed) -> Iterator[None]:
    with slow_disks(list(SERVERS), delay_s, testbed):
        # One write lets the servers observe their slow disks before the election.
        testbed.writer.ask(BODY)
        # That write may have caused an election, and killing a follower would measure nothing.
        testbed.cluster.servers.pop(testbed.cluster.current_leader()).kill()
        yield


@contextmanager
def slow_uplink(testbed: Testbed) -> Iterator[None]:
    # The text is random, so that compression cannot remove the load.
    lines = "\n".join(
        base64.b64encode(random.randbytes(BULK_MESSAGE_BYTES * 3 // 4)).decode()
        for _ in range(BULK_MESSAGES)
    )
    # Registers the bulk user, which would otherwise postpone the load.
    testbed.cluster.chat_sender().output(f"{BODY}\n")
    sender = testbed.cluster.bulk_sender()
    testbed.network.limit_uplink(LEADER, UPLINK_KBIT)
    threading.Thread(target=sender.process.communicate, args=(f"{lines}\n",), daemon=True).start()
    yield
    if testbed.network.throttled_bytes(LEADER) < MIN_THROTTLED_BYTES:
        raise Failed("the fault had no effect: the leader sent almost nothing")
    # The peers' bulk clients exit when a request times out. That is fine once they have sent all.
    if testbed.network.sent_bytes(DESK) < len(lines) and sender.process.poll():
        raise sender.failure()


def measurements(plan: Plan, row: str, fault: Fault, duration_s: int) -> Iterator[Measurement]:
    seconds = plan.scaled(duration_s, least=3)
    for system in *ours(plan), ETCD, NATS_SYNCED:
        run = partial(measure, system, f"{row} ({seconds} s)", fault, seconds)
        yield Measurement(system.name, run, system.peer, SETUP_DEADLINE_S + seconds)


def measure(system: System, row: str, fault: Fault, seconds: int, scope: Scope) -> Iterator[Result]:
    network = NetworkWithDisks(scope)
    cluster = system.start(scope, network)
    cluster.lead(LEADER)
    writer = cluster.roaming_sender()
    writer.ask("the client has connected")
    # Random, so that faults do not always hit the same moment between two heartbeats.
    healthy = write_for(writer, WARM_UP_S * (1 + random.random()))
    if not healthy[-1].acknowledged or cluster.current_leader() != LEADER:
        raise Failed("the cluster was unstable before the fault: use an idle machine")

    with fault(Testbed(network, cluster, writer)):
        writes = write_for(writer, seconds)
    for server in cluster.servers.values():
        if not server.running():
            raise server.failure()

    late_from = writes[0].sent_at + seconds * (1 - LATE_FRACTION)
    late = [write for write in writes if write.ended_at >= late_from]
    outage = summarise(max, [write.wait_ms() for write in writes])
    figures = {
        **outage._replace(number=outage.number / 1000).fields("outage_s"),
        **median_wait_ms(late).fields("late_p50_ms"),
        **median_wait_ms(healthy).fields("healthy_p50_ms"),
        "writes": len(writes),
        "delayed_syncs": [disk.delayed_syncs() for disk in network.disks.values()],
        "throttled_bytes": network.throttled_bytes(LEADER),
    }
    yield Result("gray", row, figures)


def write_for(writer: Child, seconds: float) -> list[Write]:
    """Writes one message at a time. Only the last one can remain unacknowledged."""
    end = time.monotonic() + seconds
    writes = []
    while (sent_at := time.monotonic()) < end:
        acknowledged = writer.answers_within(BODY, end + GRACE_S - sent_at)
        writes.append(Write(sent_at, time.monotonic(), acknowledged))
        time.sleep(max(0, sent_at + WRITE_INTERVAL_S - time.monotonic()))
    return writes


def median_wait_ms(writes: list[Write]) -> Figure:
    return summarise(statistics.median, [write.wait_ms() for write in writes])
