// Finds emoji by their names and descriptions.

import { EMOJI } from "../generated-emoji.js";
import { fold } from "./names.js";

/** @typedef {{emoji: string, name: string}} Emoji */

export const EMOJI_GROUPS = EMOJI.map(([title, rows]) => ({
  title,
  all: rows.map(([emoji, , name]) => ({ emoji, name })),
}));

/** Each word follows a `_`, so that a search finds only beginnings. @param {string} text */
const asWords = (text) => `_${text.replace(/[\s:,]+|\b-/g, "_")}`;

const NAMES = EMOJI.flatMap(([, rows]) => rows)
  .flatMap(([emoji, description, ...names]) =>
    names.map((name) => ({ emoji, name, words: asWords(`${name} ${description.toLowerCase()}`) })),
  )
  .sort((a, b) => a.name.length - b.name.length || (a.name < b.name ? -1 : 1));
const BY_NAME = new Map(NAMES.map(({ name, emoji }) => [name, emoji]));

/** @param {string} name */
export const emojiNamed = (name) => BY_NAME.get(name);

/**
 * Names that begin with the search come first, the shortest first as in the terminal.
 * @param {string} search
 * @returns {Emoji[]}
 */
export function findEmoji(search) {
  const begun = fold(search).replaceAll(":", "").trim();
  const wanted = begun.split(/\s+/).map(asWords);
  const found = [
    ...NAMES.filter(({ name }) => name.startsWith(begun)),
    ...NAMES.filter(({ words }) => wanted.every((word) => words.includes(word))),
  ];
  const byEmoji = new Map();
  for (const { emoji, name } of found) if (!byEmoji.has(emoji)) byEmoji.set(emoji, { emoji, name });
  return begun ? [...byEmoji.values()] : [];
}
