// Scrolls through any number of rows of one height. Only those near the view have elements.
//
// Browsers limit the height of an element, so the scroll bar of a very long list is compressed. A
// finger or a wheel still moves the rows pixel by pixel, and the bar is corrected when they rest.

import { arrange, h } from "../dom.js";

const MOST_PIXELS = 8_000_000;
/** This much at each end is not compressed, so that the bar and the rows end together. */
const END_PIXELS = 200_000;
/** A longer step comes from the scroll bar. */
const JUMP_PIXELS = 4000;
const REST_MS = 200;
const SPARE_ROWS = 25;
const MOST_SELECTED_ROWS = 500;
const ROW_REMS = 1.3;

/**
 * Converts an offset within the length `from` to one within the length `to`.
 * @type {(offset: number, from: number, to: number) => number}
 */
function convert(offset, from, to) {
  if (from === to) return offset;
  const fraction = (offset - END_PIXELS) / (from - 2 * END_PIXELS);
  return offset + Math.round((to - from) * Math.min(Math.max(fraction, 0), 1));
}

export class LongList {
  #window = h("div", { class: "window" });
  #space = h("div", { class: "space" }, this.#window);
  #rowHeight = Math.round(ROW_REMS * parseFloat(getComputedStyle(document.body).fontSize));
  #count = 0;
  /** The offset of the view, as if nothing were compressed. */
  #top = 0;
  #scrollTop = 0;
  #restTimer = 0;
  /** @type {Map<number, HTMLElement>} */
  #rows = new Map();
  #drawRows;

  /**
   * @param {string} label
   * @param {(first: number, elements: HTMLElement[]) => void} drawRows
   */
  constructor(label, drawRows) {
    this.#drawRows = drawRows;
    const scroll = () => this.#onScroll();
    this.element = h(
      "div",
      { class: "long-list", role: "region", "aria-label": label, tabindex: 0, scroll },
      this.#space,
    );
    this.element.style.setProperty("--row", `${this.#rowHeight}px`);
  }

  get topRow() {
    return Math.max(Math.floor(this.#top / this.#rowHeight), 0);
  }

  get pageRows() {
    return Math.floor(this.element.clientHeight / this.#rowHeight);
  }

  /** The distances that the rows and the scroll bar can move. */
  get #ranges() {
    const height = this.#count * this.#rowHeight;
    const rows = Math.max(height - this.element.clientHeight, 0);
    return { rows, bar: rows - Math.max(height - MOST_PIXELS, 0) };
  }

  /**
   * @param {number} count
   * @param {number} topRow
   */
  reset(count, topRow) {
    this.#count = count;
    this.#space.style.height = `${Math.min(count * this.#rowHeight, MOST_PIXELS)}px`;
    this.#space.style.width = "";
    this.goTo(topRow);
  }

  /** @param {number} topRow May have a fraction, or lie beyond either end. */
  goTo(topRow) {
    const { rows, bar } = this.#ranges;
    this.#top = Math.min(Math.max(Math.round(topRow * this.#rowHeight), 0), rows);
    this.element.scrollTop = convert(this.#top, rows, bar);
    this.#scrollTop = this.element.scrollTop;
    this.draw();
  }

  #onScroll() {
    const { rows, bar } = this.#ranges;
    const { scrollTop } = this.element;
    const step = scrollTop - this.#scrollTop;
    if (step === 0) return;
    const isExact = rows === bar || Math.abs(step) > JUMP_PIXELS;
    this.#top = isExact ? convert(scrollTop, bar, rows) : this.#top + step;
    this.#scrollTop = scrollTop;
    clearTimeout(this.#restTimer);
    if (!isExact)
      this.#restTimer = setTimeout(() => this.goTo(this.#top / this.#rowHeight), REST_MS);
    this.draw();
  }

  /**
   * Returns the rows at both ends of the selection, since it would shrink unnoticed without their
   * elements. A selection too far from the view is dropped.
   */
  #selectedRows() {
    const selection = getSelection();
    if (!selection || selection.isCollapsed) return [];
    const { anchorNode, focusNode } = selection;
    const ends = [...this.#rows].flatMap(([row, element]) =>
      element.contains(anchorNode) || element.contains(focusNode) ? row : [],
    );
    if (ends.every((row) => Math.abs(row - this.topRow) <= MOST_SELECTED_ROWS)) return ends;
    selection.removeAllRanges();
    return [];
  }

  draw() {
    const needed = [this.topRow, this.topRow + this.pageRows, ...this.#selectedRows()];
    const first = Math.max(Math.min(...needed) - SPARE_ROWS, 0);
    const end = Math.min(Math.max(...needed) + SPARE_ROWS, this.#count);
    const elements = Array.from(
      { length: end - first },
      (_, at) => this.#rows.get(first + at) ?? h("div"),
    );
    this.#rows = new Map(elements.map((element, at) => [first + at, element]));
    this.#drawRows(first, elements);
    arrange(this.#window, elements);
    this.#window.style.top = `${first * this.#rowHeight - this.#top + this.#scrollTop}px`;
    // The width only grows, or the view would jump sideways when a long row leaves it.
    const { offsetWidth } = this.#window;
    if (offsetWidth > this.#space.offsetWidth) this.#space.style.width = `${offsetWidth}px`;
  }
}
