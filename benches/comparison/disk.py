"""Runs a command whose disk syncs can be delayed: `disk.py DIRECTORY COMMAND...`.

Go binaries ignore LD_PRELOAD, so a seccomp filter suspends each sync until a supervisor process
lets it continue (see seccomp_unotify(2)). Only the calling thread waits. The command keeps this
process's ID, and the supervisor exits with it.
"""

import ctypes
import fcntl
import heapq
import os
import platform
import select
import struct
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

# The files in DIRECTORY: the delay in seconds, and one byte for each sync that was delayed.
DELAY_FILE = "delay"
COUNTER_FILE = "delayed"

# From linux/seccomp.h and linux/bpf_common.h.
SET_MODE_FILTER = 1
FLAG_NEW_LISTENER = 1 << 3
FLAG_WAIT_KILLABLE_RECV = 1 << 5
RET_ALLOW = 0x7FFF0000
RET_USER_NOTIF = 0x7FC00000
NOTIF_RECV = 0xC0502100
NOTIF_SEND = 0xC0182101
NOTIF_FLAG_CONTINUE = 1
NOTIF_BYTES = 80
SYSCALL_OFFSET = 0
THIRD_ARGUMENT_OFFSET = 32
LOAD = 0x20
JUMP_IF_EQUAL = 0x15
JUMP_IF_SET = 0x45
RETURN = 0x06
# The same on all architectures. Portable builds of Python lack `os.pidfd_open`.
SYS_PIDFD_OPEN = 434


class Syscalls(NamedTuple):
    seccomp: int
    openat: int
    # fsync, fdatasync, msync, sync_file_range and syncfs.
    syncs: tuple[int, ...]


SYSCALLS = {
    "x86_64": Syscalls(317, 257, (74, 75, 26, 277, 306)),
    "aarch64": Syscalls(277, 56, (82, 83, 227, 84, 267)),
}


def instruction(code: int, operand: int, skip_if_false: int = 0) -> bytes:
    return struct.pack("HBBI", code, 0, skip_if_false, operand)


def sync_filter(syscalls: Syscalls) -> list[bytes]:
    suspend = instruction(RETURN, RET_USER_NOTIF)
    program = [instruction(LOAD, SYSCALL_OFFSET)]
    for number in syscalls.syncs:
        program += [instruction(JUMP_IF_EQUAL, number, skip_if_false=1), suspend]
    # NATS saves its vote with one write to a new O_SYNC file. A filter cannot recognise that write,
    # so it delays the open instead. O_SYNC includes the O_DSYNC bit.
    return [
        *program,
        instruction(JUMP_IF_EQUAL, syscalls.openat, skip_if_false=3),
        instruction(LOAD, THIRD_ARGUMENT_OFFSET),
        instruction(JUMP_IF_SET, os.O_DSYNC, skip_if_false=1),
        suspend,
        instruction(RETURN, RET_ALLOW),
    ]


def syscall(name: str, *arguments: int | bytes) -> int:
    words = [ctypes.c_long(one) if isinstance(one, int) else one for one in arguments]
    result: int = ctypes.CDLL(None, use_errno=True).syscall(*words)
    if result < 0:
        sys.exit(f"{name} failed: {os.strerror(ctypes.get_errno())}")
    return result


def install_filter(syscalls: Syscalls) -> int:
    """Returns the file descriptor that reports suspended syncs."""
    program = sync_filter(syscalls)
    code = ctypes.create_string_buffer(b"".join(program))
    header = struct.pack("HP", len(program), ctypes.addressof(code))
    # As with a real sync, signals must not interrupt the wait. That would restart the delay.
    flags = FLAG_NEW_LISTENER | FLAG_WAIT_KILLABLE_RECV
    return syscall("seccomp", syscalls.seccomp, SET_MODE_FILTER, flags, header)


def supervise(listener: int, command_pidfd: int, directory: Path) -> None:
    # A heap of the suspended syncs: when each is due, and its ID.
    suspended: list[tuple[float, int]] = []
    while True:
        timeout_s = max(0, suspended[0][0] - time.monotonic()) if suspended else None
        readable = select.select([listener, command_pidfd], [], [], timeout_s)[0]
        if command_pidfd in readable:
            return
        # Both ioctls fail with ENOENT if the calling thread is no longer waiting.
        with suppress(FileNotFoundError):
            if readable:
                notification = fcntl.ioctl(listener, NOTIF_RECV, bytes(NOTIF_BYTES))
                (sync_id,) = struct.unpack_from("Q", notification)
                delay_s = float((directory / DELAY_FILE).read_text())
                heapq.heappush(suspended, (time.monotonic() + delay_s, sync_id))
                if delay_s:
                    with (directory / COUNTER_FILE).open("a") as counter:
                        counter.write(".")
            while suspended and suspended[0][0] <= time.monotonic():
                _, sync_id = heapq.heappop(suspended)
                response = struct.pack("QqiI", sync_id, 0, 0, NOTIF_FLAG_CONTINUE)
                fcntl.ioctl(listener, NOTIF_SEND, response)


class Disk:
    """Controls the syncs of the commands that are started with `prefix`."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.prefix = [sys.executable, "-I", __file__, str(directory)]
        directory.mkdir()
        (directory / COUNTER_FILE).touch()
        self.delay_syncs(0)

    def delay_syncs(self, seconds: float) -> None:
        # The rename ensures that the supervisor never reads a partly written file.
        temporary = self.directory / "new-delay"
        temporary.write_text(str(seconds))
        temporary.replace(self.directory / DELAY_FILE)

    def delayed_syncs(self) -> int:
        return (self.directory / COUNTER_FILE).stat().st_size


def main() -> None:
    directory, *command = sys.argv[1:]
    if platform.machine() not in SYSCALLS:
        sys.exit(f"only {' and '.join(SYSCALLS)} are supported")
    listener = install_filter(SYSCALLS[platform.machine()])
    command_pidfd = syscall("pidfd_open", SYS_PIDFD_OPEN, os.getpid(), 0)
    if os.fork():
        os.execvp(command[0], command)
    # Busy servers must not lengthen the delays.
    with suppress(PermissionError):
        os.nice(-20)
    supervise(listener, command_pidfd, Path(directory))


if __name__ == "__main__":
    main()
