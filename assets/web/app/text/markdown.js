// The subset of Markdown that the terminal shows; tests/shared/text.json keeps the two the same. It
// only adds style: every character but the fences of a block stays, because `*` and backticks also
// occur in commands that people run. Only the page marks strike-through and rooms.

import { findCode, lines } from "./code.js";
import { findLinks, findRooms } from "./links.js";
import { findMentions } from "./mentions.js";

/** @import { Span } from "./code.js" */
/** @typedef {{text: string, marks: number, link?: string}} Part */
/**
 * @typedef {object} Line
 * @property {"prose" | "code" | "language"} kind
 * @property {string} text
 * @property {Part[]} parts The same text, by its styles.
 * @property {number} [number] The position of a line of prose in the text, from 0.
 * @property {number} [block] The lines of a block of code have the same number.
 * @property {string} [prefix] Indentation and `>` before the text, which the layout replaces.
 */
/** @typedef {Span & {address: string}} Link */

export const Mark = {
  BOLD: 1,
  ITALIC: 2,
  CODE: 4,
  QUOTE: 8,
  LINK: 16,
  DELIMITER: 32,
  MENTION: 64,
  STRIKE: 128,
  ROOM: 256,
  /** A mention of somebody other than the reader. */
  ADDRESSEE: 512,
  /** A mention that has notified nobody. */
  UNNOTIFIED: 1024,
};
/** The marks of code, links and names, which are not prose. */
export const LITERAL_MARKS =
  Mark.CODE | Mark.LINK | Mark.ROOM | Mark.MENTION | Mark.ADDRESSEE | Mark.UNNOTIFIED;

/** @type {Record<string, number | undefined>} */
const EMPHASIS = {
  "*": Mark.ITALIC,
  "**": Mark.BOLD,
  "***": Mark.BOLD | Mark.ITALIC,
  _: Mark.ITALIC,
  "~~": Mark.STRIKE,
};
const MAY_PRECEDE = /^[\s([{"'*_~>]?$/;
const MAY_FOLLOW = /^[\s)\]}"'*_~.,;:!?]?$/;
export const BULLET = /^(?:[-*+]|\d{1,9}[.)])(?= )/;
export const QUOTE = /^>(?:$|[ >])/;
export const LANGUAGE = /^[a-z0-9+#-]{1,16}$/i;

/**
 * @param {Uint16Array} marks
 * @param {number} start
 * @param {number} end
 * @param {number} mark
 */
function set(marks, start, end, mark) {
  for (let at = start; at < end; at++) marks[at] |= mark;
}

/**
 * @param {string} line
 * @param {Uint16Array} marks
 * @returns {Link[]}
 */
const markAddresses = (line, marks) =>
  findLinks(line).map(({ start, end }) => {
    set(marks, start, end, Mark.LINK);
    return { start, end, address: line.slice(start, end) };
  });

/**
 * Adds the labels of `[label](address)`. The address stays visible, so no label hides where it leads.
 * @param {string} line
 * @param {Uint16Array} marks
 * @param {Link[]} addresses
 */
function markLabels(line, marks, addresses) {
  /** @type {Link[]} */
  const links = [];
  for (const link of addresses) {
    const from = links.at(-1)?.end ?? 0;
    const before = line.slice(from, link.start);
    const start = from + before.lastIndexOf("[") + 1;
    const end = link.start - 2;
    const isEnclosed = before.endsWith("](") && line[link.end] === ")";
    if (isEnclosed && start > from && start < end && !(marks[link.start] & Mark.CODE)) {
      set(marks, start - 1, start, Mark.DELIMITER);
      set(marks, start, end, Mark.LINK);
      set(marks, end, link.end + 1, Mark.DELIMITER);
      links.push({ start, end, address: link.address });
    }
    links.push(link);
  }
  return links;
}

/**
 * Both delimiters must be at word boundaries, so that `2*3*4` and `snake_case` stay as they are.
 * @param {string} line
 * @param {Uint16Array} marks
 */
function markEmphasis(line, marks) {
  /** @type {Map<string, number>} */
  const open = new Map();
  for (const { index: start, 0: run } of line.matchAll(/\*+|_+|~+/g)) {
    const style = EMPHASIS[run];
    if (!style || marks[start] !== 0) continue;
    const end = start + run.length;
    const left = line.charAt(start - 1);
    const right = line.charAt(end);
    const from = open.get(run);
    if (from !== undefined && left.trim() && MAY_FOLLOW.test(right)) {
      set(marks, from, from + run.length, Mark.DELIMITER);
      set(marks, start, end, Mark.DELIMITER);
      set(marks, from, end, style);
      for (const [other, at] of open) if (at >= from) open.delete(other);
    } else if (right.trim() && MAY_PRECEDE.test(left)) {
      open.set(run, start);
    }
  }
}

/**
 * Groups the characters of a line by their marks.
 * @param {string} line
 * @param {Uint16Array} marks
 * @param {Link[]} links
 */
function group(line, marks, links) {
  /** @type {Part[]} */
  const parts = [];
  let next = 0;
  for (let start = 0, end = 0; start < line.length; start = end) {
    while (end < line.length && marks[end] === marks[start]) end++;
    while (next < links.length && links[next].end <= start) next++;
    const link = links.at(next);
    const address = link && link.start <= start ? link.address : undefined;
    parts.push({ text: line.slice(start, end), marks: marks[start], link: address });
  }
  return parts;
}

/**
 * @param {string} line
 * @param {Uint16Array} marks
 * @returns {Line}
 */
function prose(line, marks) {
  const links = markLabels(line, marks, markAddresses(line, marks));
  for (const { start, end } of findRooms(line))
    if (marks[start] === 0) set(marks, start, end, Mark.ROOM);
  markEmphasis(line, marks);
  const text = line.trimStart();
  const indent = line.length - text.length;
  if (QUOTE.test(text)) set(marks, 0, line.length, Mark.QUOTE);
  set(marks, indent, indent + (BULLET.exec(text)?.[0].length ?? 0), Mark.BOLD);
  return { kind: "prose", text: line, parts: group(line, marks, links) };
}

/**
 * @param {string} line
 * @param {number} block
 * @returns {Line}
 */
function codeLine(line, block) {
  const marks = new Uint16Array(line.length);
  return { kind: "code", text: line, block, parts: group(line, marks, markAddresses(line, marks)) };
}

/**
 * @param {string} written
 * @param {string | string[]} reader The names whose mentions are marked.
 * @param {import("./mention-spans.js").MarkedMention[]} [mentions] If given, `reader` is ignored.
 */
export function parse(written, reader, mentions) {
  const text = written.replaceAll("\r\n", "\n");
  const marks = new Uint16Array(text.length);
  if (!mentions)
    for (const { start, end } of findMentions(text, reader)) set(marks, start, end, Mark.MENTION);
  const code = findCode(text);
  for (const { whole, content } of code.filter(({ info }) => info === undefined)) {
    set(marks, whole.start, content.start, Mark.DELIMITER);
    set(marks, content.start, content.end, Mark.CODE);
    set(marks, content.end, whole.end, Mark.DELIMITER);
  }
  const blocks = code.filter(({ info }) => info !== undefined);
  /** @type {Line[]} */
  const parsed = [];
  for (const [number, { start, line }] of [...lines(text)].entries()) {
    for (const { length, after, mark } of mentions?.filter((one) => one.line === number) ?? []) {
      const end = start + line.length - after;
      set(marks, Math.max(end - length, start), end, mark);
    }
    if (blocks.length > 0 && blocks[0].whole.end < start) blocks.shift();
    const block = blocks.at(0);
    if (!block || start < block.whole.start) {
      parsed.push({ ...prose(line, marks.subarray(start, start + line.length)), number });
    } else if (start === block.whole.start) {
      const { info = "", content } = block;
      const isEmpty = content.start === content.end;
      // People also begin their code directly after the fence.
      if (!isEmpty && LANGUAGE.test(info))
        parsed.push({
          kind: "language",
          text: info,
          block: start,
          parts: [{ text: info, marks: 0 }],
        });
      else if (isEmpty || info) parsed.push(codeLine(info, start));
    } else if (start < block.content.end) {
      parsed.push(codeLine(line, block.whole.start));
    }
  }
  return parsed;
}

/**
 * A piece of a line, with its styles.
 * @param {Line} line
 * @param {number} start
 * @returns {Line}
 */
export function slice(line, start, end = line.text.length) {
  const parts = [];
  let at = 0;
  for (const part of line.parts) {
    if (at >= end) break;
    const text = part.text.slice(Math.max(start - at, 0), end - at);
    if (text) parts.push({ ...part, text });
    at += part.text.length;
  }
  return { kind: line.kind, text: line.text.slice(start, end), parts };
}
