// Finds the mentions in a text, as crates/chat/src/text/mentions.rs does. This is only for highlighting
// and advice: the servers decide who is told.

import { findCode } from "./code.js";

/** @import { Span } from "./code.js" */
/**
 * `name` has its cluster, but not the end of the sentence; with `word` it is the other way round.
 * @typedef {Span & {name: string, word: string, hasSign?: boolean}} Mention
 */

export const FOR_ALL = ["all", "here", "channel", "everyone"];
const SIGN = /(?<![\w.-])@(?=([\w.-]*)(?:@([\w.-]*))?)/g;
const NON_ASCII_MENTION = /(?<![\w./-])(?:＠|@(?=\w*[^\P{L}\p{ASCII}]))[\p{L}\p{N}]+/gu;
const ADDRESS = /^([\w.-]+):(?=[ \t\n\f\r]|$)/;
/** Latin, Greek and Cyrillic, which put spaces between words. */
const LETTER = /(?![×÷])[\u00c0-\u052f\u1e00-\u1fff]/;

/**
 * A `.`, `-` or `_` at the end may belong to the sentence.
 * @param {string} word
 */
export function withoutEnd(word) {
  let end = word.length;
  while (end > 0 && "._-".includes(word[end - 1])) end--;
  return word.slice(0, end);
}

/**
 * The mentions among characters without a space. A link takes all the rest.
 * @param {string} word
 * @param {number} offset
 */
function inWord(word, offset) {
  const link = word.search(/:\/\/|www\./);
  const found = [];
  let lastEnd = NaN;
  for (const { index: start, 1: name, 2: cluster = "" } of word.matchAll(SIGN)) {
    if (link >= 0 && start >= link) break;
    const written = withoutEnd(cluster) ? `${name}@${withoutEnd(cluster)}` : withoutEnd(name);
    const end = start + 1 + written.length;
    const before = word.charAt(start - 1);
    // A slash makes a path or the name of a package, unless it separates two mentions.
    const isPath =
      (before === "/" && lastEnd !== start - 1) || (word[end] === "/" && word[end + 1] !== "@");
    if (!written || isPath || LETTER.test(before + word.charAt(end))) continue;
    lastEnd = end;
    found.push({
      start: offset + start,
      end: offset + end,
      name: written.toLowerCase(),
      word: name.toLowerCase(),
      hasSign: true,
    });
  }
  return found;
}

/**
 * The places where a text may mention somebody, in order.
 * @param {string} text
 */
export function allMentions(text) {
  /** @type {Mention[]} */
  const found = [];
  const addressed = ADDRESS.exec(text)?.[1].toLowerCase();
  if (addressed) {
    const name = withoutEnd(addressed);
    found.push({ start: 0, end: name.length, name, word: addressed });
  }
  if (!text.includes("@")) return found;
  let from = 0;
  for (const code of [
    ...findCode(text).map(({ whole }) => whole),
    { start: text.length, end: 0 },
  ]) {
    for (const word of text.slice(from, code.start).matchAll(/[^ \t\n\f\r]+/g))
      found.push(...inWord(word[0], from + word.index));
    from = code.end;
  }
  return found;
}

/**
 * The mentions that cannot be logins, such as `@Jürgen` and `＠jurgen`. Only the servers resolve them.
 * @param {string} text
 */
export function nonAsciiMentions(text) {
  const code = findCode(text);
  return [...text.matchAll(NON_ASCII_MENTION)]
    .filter(({ index }) => !code.some(({ whole }) => whole.start <= index && index < whole.end))
    .map(([written]) => written);
}

/** @param {Mention} mention */
export const isForAll = ({ hasSign, name }) => hasSign && FOR_ALL.includes(name);

/**
 * @param {string} text
 * @param {string | string[]} reader The user's name, and those of their teams.
 * @returns {Span[]}
 */
export const findMentions = (text, reader) =>
  allMentions(text).filter(
    (one) =>
      isForAll(one) || [reader].flat().some((name) => name === one.name || name === one.word),
  );
