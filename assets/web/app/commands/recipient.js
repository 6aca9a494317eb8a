// Finds the recipient of `/msg`, who may be named by login or by full name.

import { fold } from "../text/names.js";

/** @typedef {{name: string, fullName: string, disabled?: boolean}} Named */

/** @param {string} text */
const wordsOf = (text) => text.split(/\s+/).filter(Boolean);

/**
 * Splits the arguments of `/msg` into a login or room, and the message. The longest leading words
 * that are somebody's full name take priority. Throws if more than one user may be meant.
 * @param {Named[]} people Includes disabled users, whose logins a full name must not take over.
 * @param {string} first The first word.
 * @param {string} rest
 */
export function splitRecipient(people, first, rest) {
  // As in a mention, `@Max Li` is a displayed name, and `@max` is a login.
  first = first.replace(/^@(?=\p{Lu})/u, "");
  // Any user can choose a full name such as `ann@east`.
  if (/^#|@/.test(first)) return { name: first, text: rest };
  const words = [first, ...wordsOf(rest)];
  const folded = words.map(fold);
  const all = people
    .filter(({ name, disabled }) => name && !disabled)
    .map(({ name, fullName }) => ({ name, parts: wordsOf(fullName).map(fold) }));
  let matches = all.filter(
    ({ parts }) => parts.length > 0 && parts.every((part, at) => part === folded[at]),
  );
  // A word that cannot be a login may be one word of a full name.
  if (matches.length === 0 && /\P{ASCII}/u.test(first))
    matches = all
      .filter(({ parts }) => parts.includes(folded[0]))
      .map(({ name }) => ({ name, parts: [folded[0]] }));
  if (matches.length === 0) return { name: first, text: rest };

  const length = Math.max(...matches.map(({ parts }) => parts.length));
  const byFullName = matches.filter(({ parts }) => parts.length === length);
  const byLogin = people.filter(({ name }) => name === first.toLowerCase());
  const logins = [...new Set([...byFullName, ...byLogin].map(({ name }) => name))];
  if (logins.length > 1) {
    const choices = logins.map((login) => {
      const fullName = people.find(({ name }) => name === login)?.fullName;
      return `/msg @${login}${fullName ? ` for ${fullName}` : ""}`;
    });
    const typed = words.slice(0, length).join(" ");
    throw new Error(`not sent: “${typed}” is ambiguous. Write ${choices.join(", or ")}`);
  }
  return { name: logins[0], text: rest.replace(new RegExp(`^(\\S+\\s*){${length - 1}}`), "") };
}
