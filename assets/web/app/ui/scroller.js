// Keeps the reader's place while rows come, go and change their height: at the end, or else at the
// first row in view. Not all browsers do that by themselves.

import { h } from "./dom.js";

/** @typedef {{row: HTMLElement, offset: number}} Anchor */

/** Within this distance the reader counts as being at the end. */
const END_PX = 24;
/** Positions are rounded, and a row ends with some padding. */
const SLACK_PX = 4;

/**
 * The first row loses its heading when older ones come, so its top does not stay.
 * @param {HTMLElement} row
 */
const bottomOf = (row) => row.offsetTop + row.offsetHeight;

/**
 * Finds by bisection the index of the first row that is not above some line.
 * @param {HTMLElement[]} rows
 * @param {(row: HTMLElement) => boolean} isAbove
 */
function partitionPoint(rows, isAbove) {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isAbove(rows[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class Scroller {
  rows = h("div", { class: "rows" });
  element = h(
    "div",
    { class: "scroller", role: "region", "aria-label": "Messages", tabindex: 0 },
    this.rows,
  );
  #followsEnd = true;
  /** The end is followed only until this row is so near to the top. @type {Anchor | undefined} */
  #limit;
  #isAtLimit = false;
  /** The rows in view, by their lower edges. Any of them may go. @type {Anchor[]} */
  #anchors = [];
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

  get isAtEnd() {
    return this.#followsEnd && !this.#isAtLimit;
  }

  get hasLimit() {
    return this.#limit !== undefined;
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
    // Each drawing asks several times, and measuring all rows would take much of its time.
    return all.slice(
      partitionPoint(all, (row) => bottomOf(row) <= scrollTop),
      partitionPoint(all, (row) => row.offsetTop < scrollTop + clientHeight),
    );
  }

  /** @param {HTMLElement} row */
  beginsAbove(row) {
    return row.offsetTop < this.element.scrollTop - SLACK_PX;
  }

  /** @param {HTMLElement} row */
  isScrolledThrough(row) {
    return bottomOf(row) <= this.element.scrollTop + this.element.clientHeight + SLACK_PX;
  }

  /** Takes note of the reader's scrolling. Call this before rows change. */
  follow() {
    const moved = this.element.scrollTop - this.#lastTop;
    // When rows shrink, the browser moves the position by itself.
    if (moved === 0 || (this.#followsEnd && moved < 0 && this.pixelsBelow < 1)) return;
    this.stay();
    this.#followsEnd = this.pixelsBelow < END_PX;
  }

  /** Keeps the rows that are in view, also at the end. */
  stay() {
    this.#followsEnd = false;
    this.#limit = undefined;
    this.#isAtLimit = false;
    this.#remember();
  }

  /** @param {Anchor} [limit] Holds until the reader scrolls. */
  followEnd(limit) {
    this.#followsEnd = true;
    this.#limit = limit;
    this.restore();
  }

  /** Call this after rows have changed. */
  restore() {
    if (this.#limit && !this.#limit.row.isConnected) {
      this.#followsEnd = this.isAtEnd;
      this.#limit = undefined;
    }
    const { scrollTop } = this.element;
    const end = scrollTop + this.pixelsBelow;
    const limit = this.#limit ? Math.max(this.#limit.row.offsetTop - this.#limit.offset, 0) : end;
    const anchor = this.#anchors.find(({ row }) => row.isConnected);
    this.#isAtLimit = limit <= end - END_PX;
    let top = anchor ? bottomOf(anchor.row) - anchor.offset : scrollTop;
    if (this.#followsEnd) top = this.#isAtLimit ? limit : end;
    // Any assignment ends the momentum of a swipe.
    if (Math.abs(top - scrollTop) >= 1) this.element.scrollTop = top;
    this.#remember();
  }

  #remember() {
    const top = (this.#lastTop = this.element.scrollTop);
    this.#anchors = this.visibleRows.map((row) => ({ row, offset: bottomOf(row) - top }));
  }
}
