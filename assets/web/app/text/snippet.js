// Cuts a search result down to the part around the words that were looked for.

import { flatten } from "./blocks.js";
import { findLinks, shorten } from "./links.js";
import { fold } from "./names.js";
import { printable } from "./printable.js";
import { findWord, foldWords, hasWord } from "./words.js";

const BEFORE_MATCH = 60;
const LENGTH = 160;

/**
 * A link stays whole only if the match is in the part that would go.
 * @type {(line: string, words: import("./words.js").Word[]) => string}
 */
function withShortLinks(line, words) {
  let result = "";
  let next = 0;
  for (const { start, end } of findLinks(line)) {
    const link = line.slice(start, end);
    const { shown, after } = shorten(link);
    const rest = fold(shown);
    const whole = fold(link);
    if (!after || words.some((word) => hasWord(whole, word) && !hasWord(rest, word))) continue;
    result += `${line.slice(next, start)}${shown}…`;
    next = end;
  }
  return result + line.slice(next);
}

/**
 * Returns pieces of which every second is a match. As on the servers, case and accents do not count.
 * @param {string} text
 * @param {string[]} words
 * @param {string[]} wholeWords
 */
export function snippet(text, words, wholeWords = []) {
  const wanted = foldWords(words, wholeWords);
  const letters = printable(withShortLinks(flatten(text), wanted)).match(/.\p{M}*/gu) ?? [];
  const byLetter = new Map([...new Set(letters)].map((letter) => [letter, fold(letter)]));
  let folded = "";
  /** Folding changes lengths, so each place in `folded` names its letter. @type {number[]} */
  const origins = [];
  for (const [at, letter] of letters.entries()) {
    folded += byLetter.get(letter);
    while (origins.length < folded.length) origins.push(at);
  }
  const matched = new Uint8Array(letters.length);
  for (const word of wanted) {
    const { length } = word.folded;
    for (let at = findWord(folded, word); at >= 0; at = findWord(folded, word, at + length))
      matched.fill(1, origins[at], origins[at + length - 1] + 1);
  }
  const start = Math.max(matched.indexOf(1) - BEFORE_MATCH, 0);
  const pieces = [start > 0 ? "…" : ""];
  const shown = letters.slice(start, start + LENGTH);
  if (letters.length > start + LENGTH) shown.push("…");
  for (const [at, letter] of shown.entries()) {
    if (matched[start + at] === pieces.length % 2) pieces.push(letter);
    else pieces[pieces.length - 1] += letter;
  }
  return pieces;
}
