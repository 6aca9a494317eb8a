// A text file with line numbers and a search. The query can be typed while the file loads.

import { LogRows } from "../../files/log-rows.js";
import { VIEWED_BYTES, readLog } from "../../files/log.js";
import { sizeInWords } from "../../text/file-line.js";
import { h, isComposing, touch } from "../dom.js";
import { iconButton } from "../icons.js";
import { shortcutKey } from "../shortcuts.js";
import { counted, verbatimInput } from "../widgets.js";
import { copyRows, drawRow } from "./log-row.js";
import { LongList } from "./long-list.js";

/** @import { Place } from "../../files/log-rows.js" */
/** @import { Log } from "../../files/log.js" */
/** @import { Bytes } from "../../protocol/bytes.js" */

/** These two limit the work of one step. */
const MOST_COLUMNS = 1000;
const LONGEST_QUERY = 200;
const LEAST_COLUMNS = 10;
/** The styles leave this much around the line numbers and after the text. */
const MARGIN_COLUMNS = 5;
const ENCODINGS =
  "Windows-1250 Windows-1251 Windows-1253 Windows-1254 Windows-1255 Windows-1256 Windows-1257 ISO-8859-2 KOI8-R IBM866 Shift_JIS EUC-JP GBK Big5 EUC-KR";

export class LogView {
  #input = verbatimInput({
    name: "query",
    placeholder: "Search this file",
    "aria-label": "Search this file",
    enterkeyhint: "search",
    maxlength: LONGEST_QUERY,
    autofocus: !touch.matches,
    "data-typing": true,
    input: () => this.#layOut(),
  });
  #filter = h("input", { type: "checkbox", name: "filter", change: () => this.#layOut() });
  #wrap = h("input", { type: "checkbox", name: "wrap", change: () => this.#layOut() });
  #encoding = h(
    "select",
    { name: "encoding", "aria-label": "Encoding", hidden: true, change: () => this.#read() },
    h("option", { value: "" }, "Windows-1252"),
    ...ENCODINGS.split(" ").map((name) => h("option", {}, name)),
  );
  #count = h("small", { class: "matches", role: "status" });
  #spokenMatch = h("span", { class: "spoken", role: "status" });
  #about = h("small", { class: "about" });
  #notice = h("p", { class: "incomplete" });
  /** It is one column wide. */
  #ruler = h("span", { class: "ruler" });
  #list = new LongList("Lines", (first, elements) => this.#drawRows(first, elements));
  #closed;
  #work = new AbortController();
  /** @type {{bytes: Bytes, isCut: boolean} | undefined} */
  #file;
  /** Is missing while the file is being decoded. @type {Log | undefined} */
  #log;
  /** @type {{log: Log, rows: LogRows, columns: number} | undefined} */
  #shown;
  #match = 0;

  /** @param {AbortSignal} closed */
  constructor(closed) {
    this.#closed = closed;
    const search = h(
      "div",
      { class: "query" },
      this.#input,
      this.#count,
      iconButton("up", "Previous match", () => this.#step(-1)),
      iconButton("down", "Next match", () => this.#step(1)),
    );
    const controls = h(
      "div",
      { class: "controls" },
      search,
      h("label", { class: "check" }, this.#filter, "Only matching lines"),
      h("label", { class: "check" }, this.#wrap, "Wrap lines"),
    );
    const foot = h("div", { class: "foot" }, this.#about, this.#encoding, this.#spokenMatch);
    this.#list.element.append(this.#ruler);
    this.element = h("div", { class: "log" }, controls, this.#notice, this.#list.element, foot);
    this.element.addEventListener("copy", copyRows);
    addEventListener("resize", () => this.#onResize(), { signal: closed });
  }

  /**
   * @param {Bytes} bytes
   * @param {boolean} isCut The file continues beyond them.
   */
  show(bytes, isCut) {
    this.#file = { bytes, isCut };
    return this.#read();
  }

  /** Returns whether the key was used. @param {KeyboardEvent} event */
  onKey(event) {
    if (isComposing(event) || event.target === this.#encoding) return false;
    const { key } = event;
    const isCommand = event.ctrlKey || event.metaKey;
    const isInField = event.target === this.#input;
    const page = this.#list.pageRows - 1;
    const all = isInField && this.#input.value && !isCommand ? 0 : Infinity;
    const rows = { ArrowUp: -1, ArrowDown: 1, PageUp: -page, PageDown: page, Home: -all, End: all }[
      key
    ];
    if (rows) this.#list.goTo(this.#list.topRow + rows);
    else if (key === "F3" || (key === "Enter" && isInField)) this.#step(event.shiftKey ? -1 : 1);
    else if (isCommand && shortcutKey(event) === "f") {
      this.#input.focus();
      this.#input.select();
    } else return false;
    return true;
  }

  #onResize() {
    if (this.#shown && this.#shown.columns !== this.#columns(this.#shown.log)) void this.#layOut();
    else this.#list.draw();
  }

  /** @param {Log} log */
  #columns({ lines }) {
    if (!this.#wrap.checked) return MOST_COLUMNS;
    const all = this.#list.element.clientWidth / this.#ruler.getBoundingClientRect().width;
    return Math.max(Math.floor(all || 0) - String(lines).length - MARGIN_COLUMNS, LEAST_COLUMNS);
  }

  /** Cancels the previous work. @param {(signal: AbortSignal) => Promise<void>} work */
  async #start(work) {
    this.#work.abort();
    this.#work = new AbortController();
    const signal = AbortSignal.any([this.#closed, this.#work.signal]);
    try {
      await work(signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #read() {
    const file = this.#file;
    if (!file) return;
    this.#log = undefined;
    await this.#start(async (signal) => {
      const log = await readLog(file.bytes, signal, this.#encoding.value);
      this.#log = { ...log, isCut: log.isCut || file.isCut };
    });
    await this.#layOut();
  }

  /** Follows the controls. The previous rows stay in use until the next ones are ready. */
  async #layOut() {
    const log = this.#log;
    if (!log) return;
    const query = this.#input.value;
    this.#count.textContent = query && "Searching…";
    await this.#start(async (signal) => {
      const layout = { query, isFiltered: this.#filter.checked, columns: this.#columns(log) };
      const rows = await new LogRows(log.blocks, layout).index(signal);
      const { top, match } = this.#shown?.log === log ? this.#placesInView(this.#shown.rows) : {};
      this.#shown = { log, rows, columns: layout.columns };
      this.#describe(log);
      this.#match = match && rows.matches > 0 ? rows.matchFrom(match) : 0;
      this.#list.reset(rows.count, top ? rows.rowAt(top) : 0);
      this.#count.textContent = query && "No matches";
      this.#step(0);
    });
  }

  /**
   * A search goes on from the current match, unless the user has scrolled away from it.
   * @param {LogRows} rows
   * @returns {{top?: Place, match?: Place}}
   */
  #placesInView(rows) {
    const { topRow } = this.#list;
    const top = rows.slice(topRow, topRow + 1)[0]?.place;
    const match = rows.matches > 0 && rows.placeOf(this.#match);
    return { top, match: match && this.#isInView(rows.rowAt(match)) ? match : top };
  }

  /** @param {number} row */
  #isInView(row) {
    return row >= this.#list.topRow && row <= this.#list.topRow + this.#list.pageRows;
  }

  /** @param {Log} log */
  #describe({ lines, isPacked, isCut, isDamaged, utf16, isLegacy }) {
    const facts = [counted(lines, "line"), isPacked && "gzip", utf16];
    this.#about.textContent = facts.filter(Boolean).join(" · ");
    this.#encoding.hidden = !isLegacy;
    this.element.style.setProperty("--digits", String(String(lines).length));
    if (isCut)
      this.#notice.textContent = `Only the first ${sizeInWords(VIEWED_BYTES)} are shown and searched. Save the file to read all of it.`;
    else if (isDamaged)
      this.#notice.textContent = "This file is damaged, so its end may be missing.";
  }

  /** Goes this many matches further, around the ends. @param {number} step */
  #step(step) {
    const rows = this.#shown?.rows;
    if (!rows?.matches) return;
    this.#match = (this.#match + step + rows.matches) % rows.matches;
    this.#count.textContent = `${(this.#match + 1).toLocaleString()} of ${rows.matches.toLocaleString()}`;
    const row = rows.rowAt(rows.placeOf(this.#match));
    if (this.#isInView(row)) this.#list.draw();
    else this.#list.goTo(row - Math.floor(this.#list.pageRows / 3));
    const mark = this.element.querySelector("mark.current");
    this.#list.element.scrollLeft = 0;
    mark?.scrollIntoView({ block: "nearest", inline: "nearest" });
    this.#spokenMatch.textContent = mark?.parentElement?.textContent ?? "";
  }

  /**
   * @param {number} first
   * @param {HTMLElement[]} elements
   */
  #drawRows(first, elements) {
    const rows = this.#shown?.rows.slice(first, first + elements.length);
    rows?.forEach((row, at) => drawRow(elements[at], row, this.#match));
  }
}
