"""A program that holds the router's packets back as a long or bad line would.

Many kernels lack netem, so the router sends packets through this program's TUN device, and forwards
them when they return. It reads the routes from standard input, as JSON.
"""

import fcntl
import json
import os
import random
import select
import socket
import struct
import sys
import time
from collections import deque
from contextlib import suppress
from typing import NamedTuple

DEVICE = "relay"
# From linux/if_tun.h.
TUNSETIFF = 0x400454CA
TUNSETOFFLOAD = 0x400454D0
IFF_TUN = 0x1
IFF_NO_PI = 0x1000
IFF_VNET_HDR = 0x4000
TUN_F_CSUM = 0x1
TUN_F_TSO4 = 0x2
VNET_HEADER_BYTES = 10
# The source and the destination in an IPv4 header.
ADDRESSES = slice(VNET_HEADER_BYTES + 12, VNET_HEADER_BYTES + 20)
LARGEST_PACKET = VNET_HEADER_BYTES + 2**16
# Bounded, so that a burst does not hold up the packets that are due.
READS_PER_TURN = 32


class Line(NamedTuple):
    round_trip_ms: float = 0
    # A round trip takes up to this much longer.
    jitter_ms: float = 0
    # Of the packets in each direction.
    loss_percent: float = 0

    def __str__(self) -> str:
        units = "ms", "ms of jitter", "% loss"
        parts = [f"{value:,g} {unit}" for value, unit in zip(self, units, strict=True) if value]
        return ", ".join(parts) or "no delay"


class Route:
    """The packets from one machine to another. They keep their order, also with jitter."""

    def __init__(self, line: Line) -> None:
        self.line = line
        # Each with the time at which it is due.
        self.packets: deque[tuple[float, bytes]] = deque()

    def take(self, packet: bytes) -> None:
        if 100 * random.random() >= self.line.loss_percent:
            delay_ms = (self.line.round_trip_ms + self.line.jitter_ms * random.random()) / 2
            self.packets.append((time.monotonic() + delay_ms / 1000, packet))


def open_device(is_lossy: bool) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    request = struct.pack("16sH", DEVICE.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR)
    fcntl.ioctl(device, TUNSETIFF, request)
    # With TSO, one read has up to 45 TCP segments. But a line must lose them one by one.
    fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM if is_lossy else TUN_F_CSUM | TUN_F_TSO4)
    return device


def relay(device: int, routes: dict[bytes, Route]) -> None:
    """Runs until standard input closes."""
    queues = [route.packets for route in routes.values()]
    while True:
        due = [queue[0][0] for queue in queues if queue]
        timeout_s = max(0, min(due) - time.monotonic()) if due else None
        readable = select.select([device, sys.stdin], [], [], timeout_s)[0]
        if sys.stdin in readable:
            return
        with suppress(BlockingIOError):
            for _ in range(READS_PER_TURN if readable else 0):
                packet = os.read(device, LARGEST_PACKET)
                if route := routes.get(packet[ADDRESSES]):
                    route.take(packet)
        now = time.monotonic()
        for queue in queues:
            while queue and queue[0][0] <= now:
                os.write(device, queue.popleft()[1])


def main() -> None:
    routes = {
        socket.inet_aton(source) + socket.inet_aton(destination): Route(Line(*line))
        for source, destination, line in json.loads(input())
    }
    device = open_device(any(route.line.loss_percent for route in routes.values()))
    # Busy servers must not make the lines longer.
    with suppress(PermissionError):
        os.nice(-20)
    print("ready", flush=True)
    relay(device, routes)


if __name__ == "__main__":
    main()
