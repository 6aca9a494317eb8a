"""Draws the screen of a terminal, as `tmux capture-pane -e` prints it, as SVG."""

import re
import unicodedata
from collections.abc import Iterator
from dataclasses import dataclass, replace
from html import escape
from itertools import groupby

CELL_WIDTH = 9
CELL_HEIGHT = 19
FONT_SIZE = 15
BASELINE = 14
MARGIN = 12
FONTS = "'DejaVu Sans Mono', Menlo, Consolas, monospace"

# The first 16 colours, as xterm has them.
BASIC = (
    "000000 cd0000 00cd00 cdcd00 0000ee cd00cd 00cdcd e5e5e5 "
    "7f7f7f ff0000 00ff00 ffff00 5c5cff ff00ff 00ffff ffffff"
)
# Lines and bars are drawn as shapes, because fonts leave gaps between them. Each is a list of
# rectangles: left, top, width and height in pixels.
HORIZONTAL = (0, 9, CELL_WIDTH, 1)
VERTICAL = (4, 0, 1, CELL_HEIGHT)
SHAPES: dict[str, list[tuple[int, int, int, int]]] = {
    "─": [HORIZONTAL],
    "│": [VERTICAL],
    "┴": [HORIZONTAL, (4, 0, 1, 9)],
    "├": [VERTICAL, (4, 9, 5, 1)],
    "┤": [VERTICAL, (0, 9, 4, 1)],
    "▎": [(0, 0, 2, CELL_HEIGHT)],
    **{
        bar: [(0, CELL_HEIGHT - CELL_HEIGHT * eighths // 8, CELL_WIDTH, CELL_HEIGHT * eighths // 8)]
        for eighths, bar in enumerate("▁▂▃▄▅▆▇█", start=1)
    },
}
ATTRIBUTES = {1: "bold", 2: "dim", 3: "italic", 4: "underlined", 7: "reversed"}
ENDS = {22: {"bold", "dim"}, 23: {"italic"}, 24: {"underlined"}, 27: {"reversed"}}


@dataclass(frozen=True)
class Palette:
    """The terminal's own colours."""

    text: str
    background: str


DARK = Palette(text="#d4d4d4", background="#1c1c1c")
LIGHT = Palette(text="#1c1c1c", background="#ffffff")


@dataclass(frozen=True)
class Style:
    text: str | None = None
    background: str | None = None
    attributes: frozenset[str] = frozenset()


@dataclass
class Cell:
    column: int
    width: int
    symbol: str
    style: Style


def colour(index: int) -> str:
    if index < 16:
        return "#" + BASIC.split()[index]
    if index >= 232:
        return "#" + f"{8 + (index - 232) * 10:02x}" * 3
    steps = ((index - 16) // 36, (index - 16) // 6 % 6, (index - 16) % 6)
    return "#" + "".join(f"{55 + 40 * step if step else 0:02x}" for step in steps)


def restyled(style: Style, parameters: str) -> Style:
    """Applies an SGR sequence."""
    codes = (int(code or 0) for code in parameters.split(";"))
    for code in codes:
        if code == 0:
            style = Style()
        elif code in ATTRIBUTES:
            style = replace(style, attributes=style.attributes | {ATTRIBUTES[code]})
        elif code in ENDS:
            style = replace(style, attributes=style.attributes - ENDS[code])
        elif code // 10 in (3, 9):
            style = replace(style, text=read_colour(code, codes))
        elif code // 10 in (4, 10):
            style = replace(style, background=read_colour(code, codes))
    return style


def read_colour(code: int, rest: Iterator[int]) -> str | None:
    if code % 10 == 9:
        return None
    if code % 10 != 8:
        return colour(code % 10 + (8 if code >= 90 else 0))
    if next(rest) == 5:
        return colour(next(rest))
    return "#" + "".join(f"{next(rest):02x}" for _ in range(3))


def parse(screen: str) -> Iterator[list[Cell]]:
    """The cells of each row. A style lasts beyond the end of a row."""
    style = Style()
    for line in screen.splitlines():
        cells: list[Cell] = []
        for match in re.finditer(r"\x1b\[([\d;]*)m|(.)", line):
            symbol = match[2]
            if symbol is None:
                style = restyled(style, match[1])
            elif cells and unicodedata.category(symbol) in ("Mn", "Me", "Cf"):
                cells[-1].symbol += symbol
            else:
                column = cells[-1].column + cells[-1].width if cells else 0
                width = 2 if unicodedata.east_asian_width(symbol) in "WF" else 1
                cells.append(Cell(column, width, symbol, style))
        yield cells


def rectangle(x: int, y: int, width: int, height: int, fill: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width}" height="{height}" fill="{fill}"/>'


def draw_run(cells: list[Cell], y: int, palette: Palette) -> Iterator[str]:
    """Draws cells of one style that are all ASCII, or all the same symbol."""
    first = cells[0]
    attributes = first.style.attributes
    text = first.style.text or palette.text
    background = first.style.background or palette.background
    if "reversed" in attributes:
        text, background = background, text
    x = first.column * CELL_WIDTH
    width = sum(cell.width for cell in cells) * CELL_WIDTH
    if background != palette.background:
        yield rectangle(x, y, width, CELL_HEIGHT, background)
    if "underlined" in attributes:
        yield rectangle(x, y + BASELINE + 2, width, 1, text)
    for left, top, across, down in SHAPES.get(first.symbol, []):
        if across == CELL_WIDTH:
            yield rectangle(x, y + top, width, down, text)
        else:
            yield from (
                rectangle(cell.column * CELL_WIDTH + left, y + top, across, down, text)
                for cell in cells
            )
    symbols = "".join(cell.symbol for cell in cells)
    if first.symbol in SHAPES or symbols.isspace():
        return
    classes = " ".join(sorted(attributes & {"bold", "dim", "italic"}))
    # The length keeps the columns aligned in any font.
    yield (
        f'<text x="{x}" y="{y + BASELINE}" textLength="{width}" fill="{text}" class="{classes}">'
        f"{escape(symbols)}</text>"
    )


def draw_row(row: list[Cell], y: int, palette: Palette) -> str:
    runs = groupby(row, lambda cell: (cell.style, cell.symbol.isascii() or cell.symbol))
    return "".join(element for _, run in runs for element in draw_run(list(run), y, palette))


def document(elements: list[str], columns: int, rows: int, palette: Palette) -> str:
    width = columns * CELL_WIDTH + 2 * MARGIN
    height = rows * CELL_HEIGHT + 2 * MARGIN
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        f'viewBox="0 0 {width} {height}" xml:space="preserve">',
        f"<style>text{{font:{FONT_SIZE}px {FONTS};white-space:pre}}"
        ".bold{font-weight:bold}.italic{font-style:italic}.dim{opacity:.6}"
        "g rect{shape-rendering:crispEdges}</style>",
        f'<rect width="{width}" height="{height}" rx="8" fill="{palette.background}"/>',
        f'<g transform="translate({MARGIN} {MARGIN})">',
    ]
    return "\n".join([*lines, *elements, "</g></svg>", ""])


def draw(screen: str, columns: int, palette: Palette) -> str:
    rows = [draw_row(row, at * CELL_HEIGHT, palette) for at, row in enumerate(parse(screen))]
    return document(rows, columns, len(rows), palette)
