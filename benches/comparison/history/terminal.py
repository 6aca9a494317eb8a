"""The full-screen terminal client on a pseudoterminal."""

import os
import select
import termios
import time
from collections.abc import Iterator
from contextlib import contextmanager

from ..network import NEAR, PHONE
from ..processes import Child, need
from ..rustchat import Cluster

ROWS_AND_COLUMNS = 40, 120
END_KEY = "\x1b[F"
KEY_INTERVAL_S = 0.1


class Terminal:
    def __init__(self, device: int, client: Child) -> None:
        self.device = device
        self.client = client
        self.output = bytearray()

    def type(self, keys: str) -> None:
        os.write(self.device, keys.encode())

    def read(self, duration_s: float, until: str = "") -> bool:
        """Collects the client's output. Returns True as soon as all of it contains `until`."""
        end = time.monotonic() + duration_s
        while not (until and until.encode() in self.output):
            left_s = end - time.monotonic()
            if left_s <= 0:
                return False
            if select.select([self.device], [], [], left_s)[0]:
                self.output += os.read(self.device, 1 << 16)
        return True

    def wait_for(self, symbol: str, pressing: str = "") -> None:
        """Waits for one character: the client redraws only changed cells, which splits words."""
        while not self.read(KEY_INTERVAL_S, until=symbol):
            if not self.client.running():
                raise self.client.failure()
            self.type(pressing)


@contextmanager
def terminal(cluster: Cluster, user: str) -> Iterator[Terminal]:
    """Runs the client behind the slow connection, and quits it at the end."""
    need("setsid", "install util-linux")
    device, client_side = os.openpty()
    try:
        termios.tcsetwinsize(device, ROWS_AND_COLUMNS)
        attach = 'TERM=xterm-256color LC_ALL=C.UTF-8 exec setsid --wait --ctty "$@" <>"$0" >&0'
        client = cluster.scope.start(
            *cluster.network.on(PHONE),
            *("sh", "-c", attach, os.ttyname(client_side), cluster.program, "chat"),
            *("--server", cluster.address(NEAR), "--fingerprint", cluster.fingerprint),
            *("--user", user, "--password-file", cluster.password),
        )
        screen = Terminal(device, client)
        yield screen
        screen.type("/quit\r")
        while client.running():
            screen.read(KEY_INTERVAL_S)
    finally:
        os.close(device)
        os.close(client_side)
