"""Records a terminal in real time, as an SVG that plays in a loop."""

import time
from pathlib import Path

import svg
from terminal import Terminal, wait_until

KEY_SECONDS = 0.07


class Recording:
    def __init__(self, terminal: Terminal) -> None:
        self.terminal = terminal
        # Each distinct screen, with the seconds since the start at which it appeared.
        self.frames: list[tuple[float, str]] = [(0, terminal.screen())]
        self.start = time.monotonic()

    def elapsed(self) -> float:
        return time.monotonic() - self.start

    def capture(self) -> str:
        screen = self.terminal.screen()
        if screen != self.frames[-1][1]:
            self.frames.append((self.elapsed(), screen))
        return screen

    def pause(self, seconds: float) -> None:
        end = self.elapsed() + seconds
        while self.elapsed() < end:
            time.sleep(KEY_SECONDS)
            self.capture()

    def enter(self, line: str) -> None:
        for character in line:
            self.terminal.type(character)
            self.pause(KEY_SECONDS)
        self.pause(0.3)
        self.terminal.press("Enter")

    def wait_for(self, part: str) -> None:
        wait_until(lambda: part in self.capture(), lambda: f"no {part!r} in:\n{self.capture()}")

    def save(self, file: Path) -> None:
        """Lays the frames out side by side, and moves them through the image with CSS."""
        duration = self.elapsed()
        columns = self.terminal.columns
        palette = self.terminal.palette
        step = columns * svg.CELL_WIDTH + 2 * svg.MARGIN
        # Most rows appear in many frames, so each is defined only once.
        row_ids: dict[str, str] = {}
        frames = []
        keyframes = ""
        for number, (seconds, screen) in enumerate(self.frames):
            uses = ""
            for at, row in enumerate(svg.parse(screen)):
                row_id = row_ids.setdefault(svg.draw_row(row, 0, palette), f"r{len(row_ids)}")
                uses += f'<use href="#{row_id}" y="{at * svg.CELL_HEIGHT}"/>'
            # The last frame is at 0, so a viewer without animation shows the result.
            x = (number + 1 - len(self.frames)) * step
            frames.append(f'<g transform="translate({x})">{uses}</g>')
            keyframes += f"{seconds / duration:.2%}{{transform:translateX({-x}px)}}"
        elements = [
            f"<style>@keyframes play{{{keyframes}}}"
            f"#film{{animation:play {duration:.1f}s step-end infinite}}"
            "@media (prefers-reduced-motion:reduce){#film{animation:none}}</style><defs>",
            *(f'<g id="{row_id}">{row}</g>' for row, row_id in row_ids.items()),
            '</defs><g id="film">',
            *frames,
            "</g>",
        ]
        rows = len(self.frames[0][1].splitlines())
        file.write_text(svg.document(elements, columns, rows, palette), encoding="utf-8")
