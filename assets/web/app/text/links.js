// Finds links in a line. Only http and https count.

/** @import { Span } from "./code.js" */

const START =
  /(?<![a-z0-9+.-])https?:\/\/(?:[\w.~%:-]*@)?[\p{L}\p{N}](?:[\p{L}\p{N}.:-]*[\p{L}\p{N}])?/giu;
const NEVER_INSIDE = /[\s\p{Cc}\p{Cf}|"<>`]/u;
const NEVER_LAST = "?!.,:;*([{";
/** @type {Record<string, string | undefined>} */
const OPENING = { ")": "(", "]": "[", "}": "{" };

/**
 * Where the path that begins here ends: before a bracket or quote that was opened outside of it,
 * and before the punctuation of the sentence.
 * @param {string} line
 * @param {number} start
 * @param {boolean} isQuoted
 */
function endOfPath(line, start, isQuoted) {
  /** @type {Record<string, number>} */
  const open = { "(": 0, "[": 0, "{": 0, "'": 0 };
  let end = start;
  for (let at = start; at < line.length && !NEVER_INSIDE.test(line[at]); at++) {
    const c = line[at];
    const opening = OPENING[c];
    if ((opening && open[opening]-- === 0) || (c === "'" && isQuoted)) break;
    if (c in open) open[c]++;
    if (!NEVER_LAST.includes(c) && !(c === "'" && open[c] % 2 === 1)) end = at + 1;
  }
  return end;
}

/** @param {string} line */
export function findLinks(line) {
  /** @type {Span[]} */
  const found = [];
  for (const { index: start, 0: origin } of line.matchAll(START)) {
    if (start < (found.at(-1)?.end ?? 0)) continue;
    const path = start + origin.length;
    const hasPath = line[path] === "/" || line[path] === "?";
    found.push({ start, end: hasPath ? endOfPath(line, path, line[start - 1] === "'") : path });
  }
  return found;
}
