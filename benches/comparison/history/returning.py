"""Clients that return after a long absence, on a slow connection."""

import json
import math
import time
from collections.abc import Callable

from ..model import Plan, Result
from ..network import NEAR, PHONE, Network
from ..phone import RELOADS, start_browser
from ..rustchat import PASSWORD
from . import company
from .company import ALERTS, MONITOR, Message
from .deployment import Authors, Deployment
from .terminal import END_KEY, terminal

TERMINAL_USER = "traveller"
WEB_USER = "commuter"
# The rooms of both users: the busiest ones.
ROOMS = company.ROOMS[:30]
# The web UI shows this room, so that the others stay unread.
LOBBY = "lobby"
GREETING = "welcome to the lobby"
# These symbols occur nowhere else on the screen.
LAST_SEEN = Message(MONITOR, "Ψ the last alert before the absence")
NEWEST = Message(MONITOR, "Ω the newest alert")
# A download has ended when only keepalives arrive for this long. Clients start to fill their
# offline caches 5 s after they connect.
QUIET_S = 7
KEEPALIVE_BYTES = 2000


def company_messages(missed: int) -> int:
    """How many messages the company writes until about `missed` of them are in `ROOMS`."""
    return math.ceil(missed / sum(company.ROOM_SHARES[room] for room in ROOMS))


def leave(deployment: Deployment, authors: Authors) -> None:
    """Adds both users, and leaves the terminal client's offline cache up to date."""
    deployment.admin("rooms", "create", LOBBY)
    deployment.add_users({TERMINAL_USER: ROOMS, WEB_USER: [*ROOMS, LOBBY]})
    deployment.cluster.user("chat", "--send", f"#{LOBBY}", name=WEB_USER).output(f"{GREETING}\n")
    authors.send([LAST_SEEN])
    # Version 0.4.0 discards the offline cache of a device's first session.
    for _ in range(2):
        with terminal(deployment.cluster, TERMINAL_USER) as screen:
            screen.wait_for("#")
            screen.read(1)
            screen.type(f"/join #{ALERTS}\r")
            screen.wait_for(LAST_SEEN.text[0], pressing=END_KEY)
            screen.read(2)


def terminal_returns(plan: Plan, deployment: Deployment, missed: int) -> Result:
    network = deployment.network
    start_bytes = network.received_bytes(PHONE)
    with terminal(deployment.cluster, TERMINAL_USER) as screen:
        screen.wait_for(NEWEST.text[0], pressing=END_KEY)
        wait_s = time.monotonic() - screen.client.started_at
        shown_kb = (network.received_bytes(PHONE) - start_bytes) / 1000
        total_kb = (final_bytes(network, screen.read) - start_bytes) / 1000
    figures = {"wait_s": wait_s, "shown_kb": shown_kb, "total_kb": total_kb}
    return result(plan, f"terminal client, {missed:,} missed messages", figures)


def web_ui_reloads(plan: Plan, deployment: Deployment) -> list[Result]:
    network = deployment.network
    browser = start_browser(deployment.scope, network, deployment.cluster.program)
    browser.ask(json.dumps(["visit", f"https://{network.host(NEAR)}/"]))
    browser.ask(json.dumps(["enter", WEB_USER, PASSWORD, f"#{LOBBY}"]))
    end_bytes = final_bytes(network, time.sleep)
    results = []
    for _ in range(plan.scaled(RELOADS)):
        wait_ms = float(browser.ask(json.dumps(["reload", GREETING])))
        start_bytes, end_bytes = end_bytes, final_bytes(network, time.sleep)
        figures = {"wait_s": wait_ms / 1000, "total_kb": (end_bytes - start_bytes) / 1000}
        results.append(result(plan, f"web UI, reload with {len(ROOMS)} unread rooms", figures))
    browser.output()
    return results


def final_bytes(network: Network, wait: Callable[[float], object]) -> int:
    """Waits until the client's downloads have ended, and returns its machine's byte counter."""
    counts = [network.received_bytes(PHONE)]
    while len(counts) <= QUIET_S or counts[-1] - counts[-1 - QUIET_S] > KEEPALIVE_BYTES:
        wait(1)
        counts.append(network.received_bytes(PHONE))
    return counts[-1]


def result(plan: Plan, row: str, figures: dict[str, float]) -> Result:
    connection = f"{plan.phone.round_trip_ms:g} ms, {plan.phone.kbit:,} kbit/s"
    return Result("returning", f"{row} ({connection})", figures)
