"""Child processes and temporary files that never outlive their measurement."""

import ctypes
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

Word = str | int | Path
STOP_SIGNALS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}


class Failed(Exception):
    """A measurement went wrong."""


class Missing(Exception):
    """A measurement needs a tool or a right. The text says how to get it."""


def need(program: str, advice: str) -> None:
    if not shutil.which(program):
        raise Missing(f"{program} is missing: {advice}")


def free_ports(count: int) -> list[int]:
    with ExitStack() as bound:
        sockets = [
            bound.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)
        ]
        return [each.getsockname()[1] for each in sockets]


def descendants(directory: Path) -> list[int]:
    """The processes that have inherited a scope's directory."""
    variable = f"TMPDIR={directory}".encode()
    # Chromium overwrites its environment.
    profile = f"--user-data-dir={directory}/".encode()
    found = []
    for path in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            environment = (path / "environ").read_bytes().split(b"\0")
            if variable in environment or profile in (path / "cmdline").read_bytes():
                found.append(int(path.name))
    return found


class Child:
    """A process in a group of its own, which Ctrl-C does not reach.

    Not in a session of its own: Linux may share the processor equally between sessions, whatever
    the priorities of their threads.
    """

    def __init__(self, command: list[str], env: dict[str, str], log: Path, talks: bool) -> None:
        self.name = " ".join(command)
        self.log = log
        self.started_at = time.monotonic()
        with log.open("w") as errors:
            self.process = subprocess.Popen(
                command,
                env=env,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE if talks else errors,
                stderr=errors,
                text=True,
                process_group=0,
            )

    def running(self) -> bool:
        return self.process.poll() is None

    def processor_s(self) -> float:
        """CPU time of all threads, also of those that have ended. Finer than /proc's ticks."""
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(self.process.pid, ctypes.byref(clock)) != 0:
            raise self.failure()
        return time.clock_gettime(clock.value)

    def memory_mib(self, field: str) -> float:
        """A field of /proc/PID/status: VmRSS is the resident memory, and VmHWM its peak."""
        lines = Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
        return int(dict(line.split(":", 1) for line in lines)[field].split()[0]) / 1024

    def failure(self) -> Failed:
        last = self.log.read_text(errors="replace").splitlines()[-3:]
        return Failed(f"`{self.name}` ended with {self.process.wait()}: {' '.join(last)}")

    def ask(self, line: str) -> str:
        """Writes a line to the process, and waits for one in reply."""
        self.tell(line)
        return self.reply()

    def answers_within(self, line: str, timeout_s: float) -> bool:
        """Like `ask`, with a timeout. All earlier replies must have been read."""
        assert self.process.stdout
        self.tell(line)
        readable = select.select([self.process.stdout], [], [], timeout_s)[0]
        return bool(readable and self.reply())

    def tell(self, line: str) -> None:
        assert self.process.stdin
        with suppress(BrokenPipeError):
            print(line, file=self.process.stdin, flush=True)

    def reply(self) -> str:
        assert self.process.stdout
        reply: str = self.process.stdout.readline()
        if not reply:
            raise self.failure()
        return reply

    def output(self, text: str = "") -> str:
        """Gives the process its whole input, and waits until it has succeeded."""
        output, _ = self.process.communicate(text)
        if self.process.returncode != 0:
            raise self.failure()
        return output

    def report(self) -> Any:
        return json.loads(self.output())

    def stop(self) -> None:
        """Lets the process shut down cleanly."""
        self.process.terminate()
        self.process.wait()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Scope:
    """The directory and the children of one measurement."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.children: list[Child] = []
        # The user's own settings must not affect servers and clients, nor the other way round.
        theirs = ("RUSTCHAT_", "ETCD_", "NOTIFY_SOCKET")
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(theirs)}
        self.env |= {"TMPDIR": str(directory), "RUSTCHAT_CONFIG": os.devnull}

    def start(self, *command: Word, talks: bool = True) -> Child:
        """Starts a child. Unless it `talks`, its output goes to its log."""
        log = self.directory / f"{len(self.children)}.log"
        self.children.append(Child([str(word) for word in command], self.env, log, talks))
        return self.children[-1]

    def run(self, *command: Word) -> str:
        return self.start(*command).output()

    def hide_home(self) -> None:
        self.env = {key: value for key, value in self.env.items() if not key.startswith("XDG_")}
        self.env["HOME"] = str(self.directory)


@contextmanager
def scope(deadline_s: int) -> Iterator[Scope]:
    """Raises `Failed` at the deadline. However it ends, no child and no file is left."""
    own = Scope(Path(tempfile.mkdtemp(prefix="rustchat-compare-")))

    def late(*_: object) -> None:
        raise Failed(f"not finished after {deadline_s} s")

    signal.signal(signal.SIGALRM, late)
    signal.alarm(deadline_s)
    try:
        yield own
    finally:
        signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
        signal.alarm(0)
        for child in reversed(own.children):
            child.kill()
        while left := descendants(own.directory):
            for pid in left:
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.01)
        shutil.rmtree(own.directory)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def wait_until(done: Callable[[], object], *servers: Child) -> None:
    """Polls, and fails if one of the servers stops meanwhile."""
    while not done():
        for server in servers:
            if not server.running():
                raise server.failure()
        time.sleep(0.1)


def wait_until_idle(servers: Collection[Child], load: float = 0.1) -> None:
    """Waits until the servers together use less than this share of one core."""

    def used_s() -> float:
        return sum(server.processor_s() for server in servers)

    while True:
        before_s = used_s()
        time.sleep(0.5)
        if used_s() - before_s < 0.5 * load:
            return
