"""A program that searches through the client protocol: `searcher.py HOST:PORT PASSWORD USER…`.

`rustchat search` would hide rejections, because it retries, and its login would cost the server
more than the search. This program logs its users in, and prints a line. Each line of its input is
then a JSON list with one query per user. It sends these at once, and prints a list with the number
of results of each, or null if the server rejected the search.
"""

import asyncio
import json
import os
import ssl
import sys
import time
from collections.abc import Iterator
from contextlib import suppress

# The default of `rustchat search --limit`.
LIMIT = 100
# From proto/client.proto: the fields of ClientFrame and ServerFrame, and the values of Hello.
HELLO, LOGIN, RESUME, PING, SEARCH = 1, 3, 5, 10, 19
WELCOME, REFUSED, AUTHENTICATED, READY, MATCHES, SEARCHED = 1, 5, 6, 7, 24, 25
VERSION = 1
FEATURE_ROOMS = 2
PURPOSE_CHAT = 1
PING_INTERVAL_S = 15
# The unread messages that follow a login have ended after a pause of this length.
BACKLOG_PAUSE_S = 1
# Protobuf's wire types.
VARINT, BYTES = 0, 2

Fields = dict[int, int | bytes]


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def encode(fields: Fields) -> bytes:
    return b"".join(
        varint(number << 3 | VARINT) + varint(value)
        if isinstance(value, int)
        else varint(number << 3 | BYTES) + varint(len(value)) + value
        for number, value in fields.items()
    )


def embedded_messages(message: bytes) -> Iterator[tuple[int, bytes]]:
    """Yields the length-delimited fields with their numbers, and skips the integers."""
    position = 0

    def next_varint() -> int:
        nonlocal position
        byte = message[position]
        position += 1
        return byte if byte < 0x80 else byte & 0x7F | next_varint() << 7

    while position < len(message):
        tag, value = next_varint(), next_varint()
        if tag & 7 == BYTES:
            position += value
            yield tag >> 3, message[position - value : position]


class Session:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer
        self.sent_at = time.monotonic()

    def send(self, kind: int, fields: Fields) -> None:
        frame = encode({kind: encode(fields)})
        self.writer.write(len(frame).to_bytes(4) + frame)
        self.sent_at = time.monotonic()

    async def receive(self) -> tuple[int, bytes]:
        if time.monotonic() - self.sent_at > PING_INTERVAL_S:
            self.send(PING, {})
        length = int.from_bytes(await self.reader.readexactly(4))
        return next(embedded_messages(await self.reader.readexactly(length)))

    async def ask(self, kind: int, fields: Fields, answer: int) -> None:
        self.send(kind, fields)
        while (frame := await self.receive())[0] != answer:
            if frame[0] == REFUSED:
                sys.exit(f"the login was rejected: {frame[1]!r}")

    async def log_in(self, user: str, password: str) -> None:
        hello: Fields = {1: VERSION, 2: VERSION, 3: FEATURE_ROOMS, 4: PURPOSE_CHAT}
        # With `placed` (6), the leader does not redirect the client.
        await self.ask(HELLO, hello | {5: os.urandom(16), 6: True}, WELCOME)
        await self.ask(LOGIN, {1: user.encode(), 2: password.encode()}, AUTHENTICATED)
        await self.ask(RESUME, {}, READY)
        with suppress(TimeoutError):
            while True:
                await self.discard_frame(BACKLOG_PAUSE_S)

    async def discard_frame(self, timeout_s: float) -> None:
        """The timeout never interrupts a frame that has begun."""
        header = await asyncio.wait_for(self.reader.readexactly(4), timeout_s)
        await self.reader.readexactly(int.from_bytes(header))

    async def search(self, query: str) -> int | None:
        self.send(SEARCH, {1: 1, 2: query.encode(), 7: LIMIT})
        results = 0
        while True:
            kind, content = await self.receive()
            if kind == MATCHES:
                results += sum(number == 2 for number, _ in embedded_messages(content))
            elif kind == SEARCHED:
                return results
            elif kind == REFUSED:
                return None


async def main(address: str, password: str, *users: str) -> None:
    # The server is the benchmark's own, in a network without other machines.
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.verify_mode = ssl.CERT_NONE
    host, port = address.split(":")

    async def connect(user: str) -> Session:
        session = Session(*await asyncio.open_connection(host, port, ssl=tls))
        await session.log_in(user, password)
        return session

    sessions = await asyncio.gather(*map(connect, users))
    print("ready", flush=True)
    for line in sys.stdin:
        results = await asyncio.gather(
            *map(Session.search, sessions, json.loads(line), strict=False)
        )
        print(json.dumps(results), flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
