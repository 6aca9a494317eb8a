"""The least time that one message can take on this machine."""

import os
import socket
import statistics
import sys
import time
from collections.abc import Callable, Iterator

from .model import Measurement, Plan, Result
from .processes import Scope

HOPS = 6
REPEATS = 1000
PAYLOAD = bytes(200)
ECHO = """
import socket, sys
peer = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
while data := peer.recv(4096):
    peer.sendall(data)
"""


def job(_: Plan) -> Iterator[Measurement]:
    yield Measurement("this machine", measure)


def measure(scope: Scope) -> Iterator[Result]:
    with (scope.directory / "appended").open("ab", buffering=0) as file:

        def append() -> None:
            file.write(PAYLOAD)
            os.fdatasync(file)

        sync_ms = median_ms(append)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        scope.start(sys.executable, "-c", ECHO, listener.getsockname()[1])
        with listener.accept()[0] as peer:
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

            def there_and_back() -> None:
                peer.sendall(PAYLOAD)
                peer.recv(len(PAYLOAD), socket.MSG_WAITALL)

            hop_ms = median_ms(there_and_back) / 2

    figures = {"sync_ms": sync_ms, "hop_ms": hop_ms, "floor_ms": sync_ms + HOPS * hop_ms}
    yield Result("floor", "one message", figures)


def median_ms(action: Callable[[], None]) -> float:
    times = []
    for _ in range(REPEATS):
        begin = time.perf_counter()
        action()
        times.append(time.perf_counter() - begin)
    return 1000 * statistics.median(times)
