// Finds the words of a search in a text, by the rule of crates/chat/src/search.

import { fold } from "./names.js";

/** @typedef {{folded: string, isWhole: boolean}} Word */

/**
 * Chinese, Japanese, Thai and similar scripts have no spaces, and Korean attaches particles to its
 * words. A word may therefore begin or end at each of their characters.
 */
const UNSPACED =
  /[\u0e00-\u109f\u1100-\u11ff\u1780-\u17ff\u2e80-\ua4cf\uac00-\ud7ff\uf900-\ufaff\u{20000}-\u{3ffff}]/u;
const LETTER = /[\p{Alphabetic}\p{N}]/u;

const isLetter = (character = "") => LETTER.test(character) && !UNSPACED.test(character);

/**
 * Whether an offset is not in the middle of a word.
 * @param {string} text
 * @param {number} at
 */
function isBoundary(text, at) {
  // A character takes up to two code units.
  const before = [...text.slice(Math.max(at - 2, 0), at)].at(-1);
  const [after] = text.slice(at, at + 2);
  return !(isLetter(before) && isLetter(after));
}

/**
 * @param {string[]} words They may be parts of longer words.
 * @param {string[]} wholeWords
 * @returns {Word[]}
 */
export const foldWords = (words, wholeWords) =>
  [
    ...words.map((word) => ({ folded: fold(word), isWhole: false })),
    ...wholeWords.map((word) => ({ folded: fold(word), isWhole: true })),
  ].filter(({ folded }) => folded !== "");

/**
 * The offset of the word's next occurrence in a folded text, or -1.
 * @param {string} text
 * @param {Word} word
 */
export function findWord(text, { folded, isWhole }, from = 0) {
  let at = text.indexOf(folded, from);
  // Occurrences may overlap, as those of `1.1` do in `11.1.1`.
  while (isWhole && at >= 0 && !(isBoundary(text, at) && isBoundary(text, at + folded.length)))
    at = text.indexOf(folded, at + 1);
  return at;
}

/** @type {(text: string, word: Word) => boolean} */
export const hasWord = (text, word) => findWord(text, word) >= 0;
