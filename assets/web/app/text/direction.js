// Chooses the direction of a block of text. Browsers go by its first letter, which is wrong for a
// right-to-left sentence that begins with a name such as `db1`.

import { LITERAL_MARKS } from "./markdown.js";

/** @import { Line } from "./markdown.js" */

export const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc]/;
/** Mentions, `bob:`, and identifiers such as `db1` or `pg_dump` belong to no language. */
const NAME = /^[a-z][\w.-]*:$|[@\d_]|\w[./=]\w/;

/**
 * Returns "rtl" if the first word or most words run right to left, and otherwise "ltr".
 * @param {Line[]} lines
 */
export function directionOf(lines) {
  if (!lines.some(({ text }) => RIGHT_TO_LEFT.test(text))) return "ltr";
  const words = lines
    .flatMap(({ kind, parts }) => (kind === "prose" ? parts : []))
    .flatMap(({ text, marks }) => (marks & LITERAL_MARKS ? [] : text.split(/\s+/)))
    .filter((word) => RIGHT_TO_LEFT.test(word) || (/\p{L}/u.test(word) && !NAME.test(word)));
  const { length } = words.filter((word) => RIGHT_TO_LEFT.test(word));
  return RIGHT_TO_LEFT.test(words[0] ?? "") || 2 * length > words.length ? "rtl" : "ltr";
}
