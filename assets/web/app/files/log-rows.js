// Lays a log out in rows, and finds a text in it. Only two counts are kept for each block, so
// millions of lines or matches take no memory.

import { pacer } from "../client/pace.js";

/** @import { Block } from "./log.js" */
/** @import { Span } from "../text/code.js" */
/**
 * @typedef {object} Layout
 * @property {string} query Is found as it is written, in either case.
 * @property {boolean} isFiltered Lines without a match are left out.
 * @property {number} columns Longer lines continue in the next row.
 */
/** A place in the text, which is the same in all layouts. @typedef {{block: number, at: number}} Place */
/**
 * @typedef {object} Row
 * @property {number} line Is 0 in a row that continues the one above.
 * @property {boolean} endsLine The file has a break after this row.
 * @property {Place} place
 * @property {{text: string, match?: number}[]} pieces Matches are numbered from 0.
 */

const TAB = 0x09;
const FIRST_WIDE = 0x2600;

/** @param {string} character */
const isBreak = (character) => character === "\n" || character === "\r";

/**
 * Letters that look the same match: one with its accent composed or apart, and all kinds of blanks.
 * @param {string} letter
 */
function patternOf(letter) {
  if (/\s/.test(letter)) return "[\\t\\p{Zs}]";
  const forms = new Set([letter.normalize("NFD"), letter.normalize(), letter]);
  return `(?:${[...forms].map((form) => form.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")).join("|")})`;
}

/**
 * Finds the end of a row within its line. Tabs, emoji and East Asian letters take two columns.
 * @type {(text: string, line: Span, columns: number) => number}
 */
function rowEnd(text, { start, end }, columns) {
  if (2 * (end - start) <= columns) return end;
  let at = start;
  for (let width = 0; at < end;) {
    const code = Number(text.codePointAt(at));
    width += code === TAB || code >= FIRST_WIDE ? 2 : 1;
    if (width > columns) break;
    at += code > 0xffff ? 2 : 1;
  }
  return at;
}

export class LogRows {
  count = 0;
  matches = 0;
  #blocks;
  #layout;
  #pattern;
  /** The first row and the first match of each block. @type {{row: number, match: number}[]} */
  #firsts = [];

  /**
   * @param {Block[]} blocks
   * @param {Layout} layout
   */
  constructor(blocks, layout) {
    this.#blocks = blocks;
    this.#layout = layout;
    this.#pattern = new RegExp(layout.query.replace(/.\p{M}*/gsu, patternOf), "giu");
  }

  /** @param {AbortSignal} signal */
  async index(signal) {
    const pace = pacer(signal);
    for (const block of this.#blocks.keys()) {
      this.#firsts.push({ row: this.count, match: this.matches });
      const matches = this.#matchesIn(block);
      this.matches += matches.length;
      this.#walk(block, matches, () => this.count++);
      await pace();
    }
    return this;
  }

  /**
   * @param {number} from
   * @param {number} to
   */
  slice(from, to) {
    /** @type {Row[]} */
    const rows = [];
    for (const [block, first] of this.#firsts.entries()) {
      const after = this.#firsts[block + 1]?.row ?? this.count;
      if (Math.max(first.row, from) >= Math.min(after, to)) continue;
      const matches = this.#matchesIn(block);
      let { row } = first;
      this.#walk(block, matches, (at, end, line) => {
        const place = { block, at };
        if (row >= from && row < to) {
          const endsLine = isBreak(this.#blocks[block].text[end]);
          rows.push({ line, endsLine, place, pieces: this.#pieces(place, end, matches) });
        }
        row++;
      });
    }
    return rows;
  }

  /** The row that shows this place, or else the next one. @param {Place} place */
  rowAt({ block, at }) {
    let row = this.#firsts[block].row;
    this.#walk(block, this.#matchesIn(block), (start, end) => start < at && end <= at && row++);
    return row;
  }

  /** The first match from this place on, or else the first of all. @param {Place} place */
  matchFrom({ block, at }) {
    const before = this.#matchesIn(block).filter(({ start }) => start < at).length;
    return (this.#firsts[block].match + before) % this.matches;
  }

  /** @param {number} match */
  placeOf(match) {
    const block = this.#firsts.findLastIndex((first) => first.match <= match);
    return { block, at: this.#matchesIn(block)[match - this.#firsts[block].match].start };
  }

  /** The last one may end in the next block. @param {number} block */
  #matchesIn(block) {
    const { length } = this.#layout.query.normalize("NFD");
    if (length === 0) return [];
    const own = this.#blocks[block].text;
    const text = own + (this.#blocks[block + 1]?.text.slice(0, length) ?? "");
    const matches = [];
    for (const { index, 0: found } of text.matchAll(this.#pattern))
      if (index < own.length) matches.push({ start: index, end: index + found.length });
    return matches;
  }

  /**
   * @param {number} block
   * @param {Span[]} matches
   * @param {(start: number, end: number, line: number) => unknown} onRow
   */
  #walk(block, matches, onRow) {
    const { query, isFiltered, columns } = this.#layout;
    const showsAll = !isFiltered || !query;
    const { text, beginsLine } = this.#blocks[block];
    let { line } = this.#blocks[block];
    let numbered = beginsLine || !showsAll ? 0 : line;
    let match = 0;
    for (let start = 0, end = 0; start < text.length; start = ++end) {
      while (end < text.length && !isBreak(text[end])) end++;
      while (match < matches.length && matches[match].start < start) match++;
      if (showsAll || matches[match]?.start < end) {
        do {
          const cut = rowEnd(text, { start, end }, columns);
          onRow(start, cut, line === numbered ? 0 : line);
          numbered = line;
          start = cut;
        } while (start < end);
      }
      if (text[end] === "\n") line++;
    }
  }

  /**
   * @param {Place} place
   * @param {number} end
   * @param {Span[]} matches
   */
  #pieces({ block, at }, end, matches) {
    const { text } = this.#blocks[block];
    /** @type {Row["pieces"]} */
    const pieces = [];
    for (let index = 0; matches[index]?.start < end; index++) {
      const from = Math.max(matches[index].start, at);
      const to = Math.min(matches[index].end, end);
      if (from >= to) continue;
      if (from > at) pieces.push({ text: text.slice(at, from) });
      pieces.push({ text: text.slice(from, to), match: this.#firsts[block].match + index });
      at = to;
    }
    return [...pieces, { text: text.slice(at, end) }];
  }
}
