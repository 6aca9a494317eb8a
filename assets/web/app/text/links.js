// Finds links and rooms in a line, and shortens links. Only http and https count.

/** @import { Span } from "./code.js" */

const START =
  /(?<![a-z0-9+.-])https?:\/\/(?:[\w.~%:-]*@)?[\p{L}\p{N}](?:[\p{L}\p{N}.:-]*[\p{L}\p{N}])?/giu;
const NEVER_INSIDE = /[\s\p{Cc}\p{Cf}|"<>`]/u;
const NEVER_LAST = "?!.,:;*([{";
/** @type {Record<string, string | undefined>} */
const OPENING = { ")": "(", "]": "[", "}": "{" };
const ROOM =
  /(?<![^\s([*_~"'“,])#[a-z\d](?:[\w.-]{0,30}[a-z\d])?(?:@[\w.-]{0,63}[a-z\d])?(?![._-]{0,32}[\p{L}\p{N}=@])/giu;
/** Tickets, colours and the C preprocessor use the sign too. */
const NO_ROOM = /^#(?:[\d._-]+|(?=.*\d)[\da-f]{6}|include|define|ifn?def|endif)$/i;
/** A short link shows as much of its path as fits into this length beside its host. */
const SHORT_LENGTH = 28;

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

/**
 * Finds names by their form alone, so a link does not tell whether its room exists.
 * @param {string} line
 * @returns {Span[]}
 */
export const findRooms = (line) =>
  [...line.matchAll(ROOM)]
    .filter(([name]) => !NO_ROOM.test(name))
    .map(({ index, 0: name }) => ({ start: index, end: index + name.length }));

/**
 * Splits an address around the piece to show. That begins with the whole host as the browser reads
 * it: without a user's name before it, and with look-alike letters in Punycode.
 * @param {string} address
 */
export function shorten(address) {
  let host;
  try {
    host = new URL(address).host;
  } catch {
    return { before: "", shown: address, after: "" };
  }
  const [, before, path, query] = /^(\w+:\/\/(?:[^/?]*@)?)[^/?]*([^?#]*)(.*)/.exec(address) ?? [];
  const kept = [...path].slice(0, Math.max(SHORT_LENGTH - host.length, 1)).join("");
  return { before, shown: host + kept, after: path.slice(kept.length) + query };
}
