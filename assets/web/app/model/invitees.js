// Reads lists of people.

import { fold } from "../text/names.js";
import { namesIn } from "./members.js";

/** @typedef {{name: string, problem?: string}} Invitee */

export const LIST_SEPARATOR = /[,;\t\r\n]/;
const ADDRESS = / <[^<>]*>/g;
/** Mail programs write `Lee, Ann <ann@example.org>`, and semicolons between the people. */
const SURNAME_FIRST = /^ *\p{Lu}[^,<]*,[^,<]*<[^,]*$/u;

/** Turns `Lee, Ann` into `Ann Lee`. @param {string} name */
const givenNameFirst = (name) => namesIn(name.split(",").reverse().join(" ")).join(" ");

/**
 * A comma within a name separates nothing, since either half may be somebody else's login.
 * @param {string} text
 * @param {string[]} fullNames They are folded.
 */
function entriesIn(text, fullNames) {
  const unquoted = text.replace(/"([^"\n]*)"/g, (_, name) => givenNameFirst(name));
  return unquoted.split(/[;\t\r\n]/).flatMap((part) => {
    const names = part.replace(ADDRESS, "");
    const asOne = givenNameFirst(names);
    const isKnown = /\p{Lu}/u.test(asOne) && fullNames.includes(fold(asOne));
    return isKnown || SURNAME_FIRST.test(part) ? asOne : names.split(",");
  });
}

/**
 * Only whole names count, since a guess could let the wrong person into a private room.
 * @param {string} text Logins or full names, as from a mail's header or a spreadsheet.
 * @param {{name: string, fullName: string}[]} people
 * @returns {Invitee[]}
 */
export function inviteesIn(text, people) {
  const fullNames = people.map(({ fullName }) => fold(givenNameFirst(fullName)));
  const logins = new Set(people.map(({ name }) => name));
  const login = (/** @type {string} */ word) => word.toLowerCase().replace(/^@/, "");
  return entriesIn(text, fullNames).flatMap((entry) => {
    const words = namesIn(entry);
    const name = words.join(" ");
    if (!name) return [];
    if (logins.has(login(name))) return { name: login(name) };
    const folded = fold(login(name));
    const found = people
      .filter((_, at) => folded && fullNames[at] === folded)
      .map((one) => one.name);
    if (found.length === 1) return { name: found[0] };
    if (found.length > 1) return { name, problem: `Choose one of ${found.join(", ")}.` };
    const hasLogin = words.some((word) => logins.has(word) || word.includes("@"));
    if (words.length > 1 && (!hasLogin || /(^| )\p{Lu}/u.test(name)))
      return { name, problem: "Nobody has this full name. Search for a part of it." };
    return words.map((word) => ({ name: login(word) || word }));
  });
}
