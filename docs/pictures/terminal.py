"""Programs in terminals of a private tmux server."""

import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import svg

TIMEOUT_SECONDS = 30


def wait_until(condition: Callable[[], bool], what: Callable[[], str]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what())
        time.sleep(0.05)


class Terminal:
    """The command runs until the terminal is closed."""

    def __init__(
        self, socket: Path, command: list[str], size: tuple[int, int], palette: svg.Palette
    ) -> None:
        self.socket = socket
        self.columns, rows = size
        self.palette = palette
        colours = "0;15" if palette == svg.LIGHT else "15;0"
        line = shlex.join(["env", "LC_ALL=C.UTF-8", f"COLORFGBG={colours}", *command])
        self.tmux("new-session", "-d", "-x", str(self.columns), "-y", str(rows), line)

    def tmux(self, *words: str) -> str:
        command = ["tmux", "-u", "-f", "/dev/null", "-S", str(self.socket), *words]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def close(self) -> None:
        self.tmux("kill-server")

    def press(self, *keys: str) -> None:
        self.tmux("send-keys", *keys)

    def type(self, text: str) -> None:
        self.press("-l", "--", text)

    def enter(self, line: str) -> None:
        self.type(line)
        self.press("Enter")

    def text(self) -> str:
        return self.tmux("capture-pane", "-p")

    def wait_for(self, part: str) -> None:
        wait_until(lambda: part in self.text(), lambda: f"no {part!r} in:\n{self.text()}")

    def screen(self) -> str:
        """The text with its colour codes."""
        return self.tmux("capture-pane", "-p", "-e", "-N")

    def save(self, file: Path) -> None:
        file.write_text(svg.draw(self.screen(), self.columns, self.palette), encoding="utf-8")
