"""The page on a phone's line, in the Chromium that tests/web/phone.js drives."""

import json
import os
import random
import statistics
import struct
import time
import zlib
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from .model import ROOT, Measurement, Plan, Result, deadline_s
from .network import NEAR, PHONE, Network
from .processes import Child, Failed, Missing, Scope
from .rustchat import PASSWORD, USER, Cluster

MESSAGES = [f"message {number}, about as long as people write them" for number in range(200)]
# The first one is slow, since the browser has only just stored its copy of the page.
RELOADS = 3
PICTURES = 4
# Noise with one byte for each pixel: 400 KB.
WIDTH = 800
HEIGHT = 500
# The pictures have this long to fill the line's buffers before the text is sent.
HEAD_START_S = 2


def job(plan: Plan) -> Iterator[Measurement]:
    slowest_kbit = min(plan.phone.kbit, plan.phone.pictures_kbit)
    pictures_s = 8 * PICTURES * WIDTH * HEIGHT // (1000 * slowest_kbit)
    for system, program in plan.programs.items():
        run = partial(measure, plan, program)
        yield Measurement(system, run, deadline_s=deadline_s(plan.line) + pictures_s)


def measure(plan: Plan, program: Path, scope: Scope) -> Iterator[Result]:
    phone = plan.phone
    network = Network(scope, plan.line, phone.round_trip_ms)
    browser = start_browser(scope, network, program)
    cluster = Cluster(scope, program, network, with_page=True)
    cluster.lead(NEAR)
    fill_rooms(cluster)

    def step(*name_and_arguments: str) -> float:
        return float(browser.ask(json.dumps(name_and_arguments)))

    def result(row: str, kbit: int, wait_ms: float) -> Result:
        line = f"{phone.round_trip_ms:g} ms, {kbit:,} kbit/s; sites: {plan.line}"
        return Result("phone", f"{row} ({line})", {"wait_s": wait_ms / 1000})

    network.limit_phone(phone.kbit)
    wait_ms = step("visit", f"https://{network.host(NEAR)}/")
    yield result("first visit, until the login form", phone.kbit, wait_ms)
    step("enter", USER, PASSWORD, "#texts")
    wait_ms = statistics.median(step("reload", MESSAGES[-1]) for _ in range(RELOADS))
    yield result("later visit, until the last message", phone.kbit, wait_ms)

    sender = cluster.sender("--json", to="#pictures")
    sender.ask("the sender has connected")
    network.limit_phone(phone.pictures_kbit)
    step("openPictures", "#pictures")
    time.sleep(HEAD_START_S)
    if not step("loadingPictures"):
        raise Missing("the pictures had loaded before the text: lower --pictures-kbit")
    begin = time.monotonic()
    sender.tell("urgent")
    step("see", "urgent")
    wait_ms = 1000 * (time.monotonic() - begin)
    yield result("a text while pictures load", phone.pictures_kbit, wait_ms)


def start_browser(scope: Scope, network: Network, program: Path) -> Child:
    scope.hide_home()
    scope.env["PATH"] += f"{os.pathsep}{ROOT / 'target/tools/bin'}"
    scope.env["RUSTCHAT"] = str(program)
    # The driver's modules start Node's test runner, whose report must not mix with the replies.
    node = ["node", "--test-reporter=dot", "--test-reporter-destination=stderr"]
    browser = scope.start(*network.on(PHONE), *node, ROOT / "tests/web/phone.js")
    try:
        browser.reply()
    except Failed as why:
        advice = "run `tests/support/provide 'Node.js and Chromium'`"
        raise Missing(f"the browser does not start: {advice} ({why})") from why
    return browser


def fill_rooms(cluster: Cluster) -> None:
    cluster.sender().output()
    for room in "texts", "pictures":
        cluster.command("rooms", "create", room, "--owner", USER, machine=NEAR).output()
    cluster.sender(to="#texts").output("\n".join(MESSAGES) + "\n")
    for number in range(PICTURES):
        file = cluster.scope.directory / f"{number}.png"
        file.write_bytes(noise_png())
        cluster.sender("--file", file, to="#pictures").output()


def noise_png() -> bytes:
    # Eight bits of grey, and no filter before any row.
    header = struct.pack(">IIB4x", WIDTH, HEIGHT, 8)
    rows = b"".join(b"\0" + random.randbytes(WIDTH) for _ in range(HEIGHT))
    png = b"\x89PNG\r\n\x1a\n"
    for kind, data in (b"IHDR", header), (b"IDAT", zlib.compress(rows)), (b"IEND", b""):
        png += len(data).to_bytes(4) + kind + data + zlib.crc32(kind + data).to_bytes(4)
    return png
