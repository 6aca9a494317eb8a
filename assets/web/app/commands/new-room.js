// The arguments of /create. A mistyped `private` would become the topic of a public room, so
// whatever resembles that word needs an explicit choice.

import { firstWord } from "./parameters.js";

const SYNONYM = /priv|^(secret|hidden|closed|confidential|invite|inviteonly|restricted|locked)$/;
const ABBREVIATION = /^p?r?i?v?a?t?e?$/;

/** @param {string} word Also `--private` or `[private]`. */
const kindOf = (word) => /^[^a-z\d#]*(private|public)[^a-z\d#]*$/.exec(word.toLowerCase())?.[1];

/** @param {string} word */
function resemblesPrivate(word) {
  if (SYNONYM.test(word)) return true;
  if (ABBREVIATION.test(word)) return word.length >= 5 || /^p.*v/.test(word);
  const without = (/** @type {number} */ at) => word.slice(0, at) + word.slice(at + 1);
  return word.length >= 6 && [...word].some((_, at) => ABBREVIATION.test(without(at)));
}

/** Parses `#ROOM [private|public] [TOPIC]`. The kind may also come first. @param {string} text */
export function parseNewRoom(text) {
  const [first, rest] = firstWord(text);
  const [second, topic] = firstWord(rest);
  const kind = kindOf(second) ?? kindOf(first);
  if (kind) return { name: kindOf(second) ? first : second, private: kind === "private", topic };
  const isInDoubt =
    /(^|\s)[-+]\S/.test(text) ||
    (second.startsWith("#") && !first.startsWith("#")) ||
    text.toLowerCase().split(/\P{L}/u).some(resemblesPrivate);
  if (isInDoubt) throw new Error("not created: write private or public directly after the name");
  return { name: first, private: false, topic: rest };
}
