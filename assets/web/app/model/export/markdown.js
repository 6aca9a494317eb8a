// Writes a text as Markdown that renders as it was written, as
// crates/client-core/src/export/markdown.rs does. Only code, links, lists and tables become markup.

import { findCode } from "../../text/code.js";
import { findLinks } from "../../text/links.js";
import { printable } from "../../text/printable.js";

/** @typedef {{kind: "text" | "code" | "link", text: string}} Inline */

/** GitHub's renderer does not count longer runs of backticks. */
const MOST_BACKTICKS = 80;
const MARKUP =
  /[\\`*[\]<~$]|(?<![\p{Alpha}\p{N}])_|_(?![\p{Alpha}\p{N}])|&(?![ &])|:(?=\/\/)|(?<=www)\./gu;
const BEFORE_BLOCK_MARKER = /^\d+(?=[.)])|^(?=[#>+=|:-])/;

// The built-in `trim` would also remove a byte order mark, which must stay visible.
/** @param {string} text */
const trimStart = (text) => text.replace(/^\p{White_Space}+/u, "");
/** @param {string} text */
const trimEnd = (text) => text.replace(/(?<!\p{White_Space})\p{White_Space}+$/u, "");

/** @param {string} text */
export const printableLine = (text) => printable(text).replaceAll("\t", " ").replaceAll("\n", "␊");

/** Returns one line in which nothing is markup or a link. @param {string} text */
export const escaped = (text) => printableLine(text).replace(MARKUP, "\\$&");

/** Backslashes have no meaning between angle brackets, but entities do. @param {string} url */
const link = (url) => `<${url.includes(";") ? url.replaceAll("&", "&amp;") : url}>`;

/** @type {(text: string) => Generator<Inline>} */
function* textsAndLinks(text) {
  let from = 0;
  for (const { start, end } of findLinks(text)) {
    yield { kind: "text", text: text.slice(from, start) };
    yield { kind: "link", text: text.slice(start, end) };
    from = end;
  }
  yield { kind: "text", text: text.slice(from) };
}

/** @type {(line: string) => Generator<Inline>} */
function* partsOf(line) {
  let from = 0;
  for (const { whole, content } of findCode(line)) {
    if (content.start - whole.start > MOST_BACKTICKS) continue;
    yield* textsAndLinks(line.slice(from, whole.start));
    yield { kind: "code", text: line.slice(whole.start, whole.end) };
    from = whole.end;
  }
  yield* textsAndLinks(line.slice(from));
}

/** @param {string} line */
export function inline(line) {
  const writers = { text: escaped, code: String, link };
  const parts = partsOf(printableLine(trimStart(line)));
  return Array.from(parts, ({ kind, text }) => writers[kind](text)).join("");
}

/** A single line may have stray spaces without having columns. @param {string[]} lines */
function isLaidOut(lines) {
  const gap = lines.length > 1 ? / {2}|\t/ : / {3}|\t/;
  const hasGap = (/** @type {Inline} */ { kind, text }) => kind === "text" && gap.test(text);
  return lines.some(
    (line) => (lines.length > 1 && line.startsWith(" ")) || [...partsOf(line)].some(hasGap),
  );
}

/** @type {(item: string[], lines: string[]) => void} */
function addParagraph(item, lines) {
  // A backslash at the end of a line breaks it.
  const broken = lines.map((line, at) => (at < lines.length - 1 ? `${line}\\` : line));
  if (item.length === 1) item[0] += broken.shift() ?? "";
  item.push(...broken.map((line) => line.replace(BEFORE_BLOCK_MARKER, "$&\\")));
}

/** @type {(item: string[], info: string, code: string[]) => void} */
function addBlock(item, info, code) {
  const isLanguage = /^[\w+#.-]*$/.test(info);
  const lines = (isLanguage ? code : [info, ...code]).map(printable);
  const longest = Math.max(2, ...lines.map((line) => trimStart(line).search(/[^`]|$/)));
  const fence = "`".repeat(Math.min(longest + 1, MOST_BACKTICKS));
  // An indented fence ends no block.
  const content = lines.map((line) => (trimStart(line).startsWith(fence) ? `    ${line}` : line));
  item.push(isLanguage ? fence + info : fence, ...content, fence);
}

/** The table that begins at a line. @type {(lines: string[], from: number) => string[]} */
function tableAt(lines, from) {
  /** @type {string[][]} */
  const rows = [];
  for (let at = from; at < lines.length; at++) {
    const cells = /^\|(.*)\|$/s.exec(trimEnd(lines[at]))?.[1].split("|");
    // The renderer would drop the extra cells of a longer row.
    if (!cells || cells.length !== (rows[0] ?? cells).length) break;
    rows.push(cells.map((cell) => inline(trimEnd(cell))));
    if (rows.length === 2 && !rows[1].every((cell) => /^:?-+:?$/.test(cell))) return [];
  }
  return rows.map((row) => `| ${row.join(" | ")} |`);
}

/**
 * The list that begins at a line. Its items have the same bullet, or consecutive numbers.
 * @type {(lines: string[], from: number) => string[]}
 */
function listAt(lines, from) {
  const [, bullet, number] = /^(?:([-*])|(\d{1,4})\.) /.exec(lines[from]) ?? [];
  const items = [];
  for (let at = from; (bullet ?? number) && at < lines.length; at++) {
    const marker = `${bullet ?? `${Number(number) + at - from}.`} `;
    const text = trimEnd(lines[at].slice(marker.length));
    if (!lines[at].startsWith(marker) || isLaidOut([text, ""])) break;
    items.push(marker + inline(text).replace(BEFORE_BLOCK_MARKER, "$&\\"));
  }
  return items;
}

/** @type {(item: string[], text: string) => void} */
function addUnfenced(item, text) {
  const lines = text.split(/\r?\n/);
  let proseFrom = 0;
  for (let at = 0; at < lines.length; at = Math.max(at + 1, proseFrom)) {
    const block = [tableAt(lines, at), listAt(lines, at)].find(({ length }) => length > 1);
    if (!block) continue;
    addProse(item, lines.slice(proseFrom, at));
    // The empty lines keep the block apart from the paragraphs around it.
    item.push("", ...block, "");
    proseFrom = at + block.length;
  }
  addProse(item, lines.slice(proseFrom));
}

/**
 * Lines whose spaces matter become a block, because HTML collapses them.
 * @type {(item: string[], all: string[]) => void}
 */
function addProse(item, all) {
  const text = all.join("\n");
  const lines = all.slice(all.findIndex(trimStart), all.findLastIndex(trimStart) + 1);
  const trimmed = lines.map(trimEnd);
  if (!isLaidOut(trimmed)) return addParagraph(item, trimmed.map(inline));
  addBlock(item, "", lines);
  // Links do not work within a block.
  const links = findLinks(text).map(({ start, end }) => link(printable(text.slice(start, end))));
  addParagraph(item, links);
}

/**
 * @param {string} lead Is Markdown already.
 * @param {string} text
 */
export function listItem(lead, text) {
  const item = [`- ${lead}`];
  let from = 0;
  for (const { whole, content, info } of findCode(text)) {
    if (info === undefined) continue;
    addUnfenced(item, text.slice(from, whole.start));
    addBlock(item, info, text.slice(content.start, content.end).split(/\r?\n/).slice(0, -1));
    from = whole.end;
  }
  addUnfenced(item, text.slice(from));
  item[0] = item[0].trimEnd();
  return `${item.join("\n  ")}\n`;
}
