// Keeps the reader's place while rows come, go and change their height: at the end, or else at the
// first row in view. Not all browsers do that by themselves.

import { h } from "./dom.js";

/** Within this distance the reader counts as being at the end. */
const END_PX = 24;

/**
 * The first row loses its heading when older ones come, so its top does not stay.
 * @param {HTMLElement} row
 */
const bottomOf = (row) => row.offsetTop + row.offsetHeight;

export class Scroller {
  rows = h("div", { class: "rows" });
  element = h(
    "div",
    { class: "scroller", role: "region", "aria-label": "Messages", tabindex: 0 },
    this.rows,
  );
  isAtEnd = true;
  /** @type {{row: HTMLElement, offset: number} | undefined} */
  #anchor;
  #lastTop = 0;

  /** @param {() => void} onMove */
  constructor(onMove) {
    this.element.addEventListener("scroll", () => {
      this.follow();
      onMove();
    });
    const observer = new ResizeObserver(() => {
      this.restore();
      onMove();
    });
    observer.observe(this.rows);
    observer.observe(this.element);
  }

  get pixelsAbove() {
    return this.element.scrollTop;
  }

  get pixelsBelow() {
    return this.element.scrollHeight - this.element.clientHeight - this.element.scrollTop;
  }

  /** The messages that are in view, at least in part. */
  get visibleRows() {
    const { scrollTop, clientHeight } = this.element;
    const all = /** @type {HTMLElement[]} */ ([
      ...this.rows.querySelectorAll(":scope > [data-seq]"),
    ]);
    return all.filter(
      (row) => bottomOf(row) > scrollTop && row.offsetTop < scrollTop + clientHeight,
    );
  }

  /** Takes note of the reader's scrolling. Call this before rows change. */
  follow() {
    // When rows shrink, the browser moves the position by itself.
    if (this.element.scrollTop === this.#lastTop || (this.isAtEnd && this.pixelsBelow < 1)) return;
    this.isAtEnd = this.pixelsBelow < END_PX;
    this.hold();
  }

  /** Makes the present position the one to keep. */
  hold() {
    const row = this.visibleRows.at(0);
    this.#anchor = row && { row, offset: bottomOf(row) - this.element.scrollTop };
    this.#lastTop = this.element.scrollTop;
  }

  /** Call this after rows have changed. */
  restore() {
    const anchor = this.#anchor;
    let top = this.element.scrollTop;
    if (this.isAtEnd) top += this.pixelsBelow;
    else if (anchor?.row.isConnected) top = bottomOf(anchor.row) - anchor.offset;
    // Any assignment ends the momentum of a swipe.
    if (Math.abs(top - this.element.scrollTop) >= 1) this.element.scrollTop = top;
    this.hold();
  }

  /** @param {HTMLElement} row */
  reveal(row) {
    this.element.scrollTop = row.offsetTop - this.element.clientHeight / 3;
    this.isAtEnd = this.pixelsBelow < END_PX;
    this.hold();
  }
}
