// Turns `:name:` into an emoji, as crates/tui/src/chat/text/emoji.rs does: when its last colon is
// typed, so that pasted logs stay as they are. The list of emoji loads late, so a draft notes the
// typed names until then.

import { endsInCode } from "./code.js";

/** @typedef {{start: number, name: string}} TypedName It starts at its first colon. */
/** @typedef {{start: number, end: number, text: string}} Replacement */

const NAME = /(?<![^\p{White_Space}(]):([a-z\d_+-]{2,}):/gu;

/**
 * The names that a text has after a change.
 * @param {{text: string, typedNames: TypedName[]}} before
 * @param {string} text
 * @param {{from: number, to: number, isTyped: boolean}} change It covers at least this range of `text`.
 */
export function trackNames(before, text, { from, to, isTyped }) {
  const growth = text.length - before.text.length;
  let start = 0;
  while (start < Math.min(from, to) && text[start] === before.text[start]) start++;
  let end = text.length;
  while (end > Math.max(to, start + growth) && text[end - 1] === before.text[end - 1 - growth])
    end--;
  const names = before.typedNames.flatMap((one) => {
    if (one.start >= end - growth) return { ...one, start: one.start + growth };
    return one.start + one.name.length + 2 <= start ? one : [];
  });
  for (const { index, 0: whole, 1: name } of isTyped ? text.slice(0, end).matchAll(NAME) : []) {
    if (index + whole.length > start && !endsInCode(text.slice(0, index)))
      names.push({ start: index, name });
  }
  return names;
}

/**
 * The last comes first, so that none moves the others.
 * @param {{text: string, typedNames: TypedName[]}} draft
 * @param {(name: string) => string | undefined} emojiNamed
 * @returns {Replacement[]}
 */
export const emojiReplacements = ({ text, typedNames }, emojiNamed) =>
  typedNames
    .filter(({ start, name }) => text.startsWith(`:${name}:`, start))
    .map(({ start, name }) => ({
      start,
      end: start + name.length + 2,
      text: emojiNamed(name) ?? "",
    }))
    .filter((one) => one.text)
    .sort((a, b) => b.start - a.start);

/** @type {(whole: string, replacement: Replacement) => string} */
export const replaced = (whole, { start, end, text }) =>
  whole.slice(0, start) + text + whole.slice(end);
