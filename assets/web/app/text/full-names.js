// Decides when a full name identifies a person without their login. Users choose their own full
// names, so a full name alone proves nothing.

import { fold, spell } from "./names.js";

/** Other scripts, digits, signs and runs of spaces can imitate a name or hide a part of it. */
const PLAIN_NAME = /^[a-z]+(?:(?:[ '’-]|\. )[a-z]+)*\.?$/;

/** @param {string} text Folded. */
const lettersOf = (text) => text.replace(/[^a-z\d]/g, "");

/**
 * Whether the login follows from the full name, as `ann`, `ann.mueller`, `amuller` and `annm` follow
 * from "Ann Müller". Showing such a login would tell the reader nothing new.
 * @param {string} fullName
 * @param {string} login
 */
export function impliesLogin(fullName, login) {
  if (login.includes("@")) return false;
  return [fold(fullName), spell(fullName)].some((name) => {
    if (!PLAIN_NAME.test(name)) return false;
    const words = name.split(" ").map(lettersOf);
    const [first, ...others] = words;
    const last = others.at(-1);
    const pairs = last ? [first + last, first[0] + last, first + last[0]] : [];
    return [first, words.join(""), ...pairs].includes(lettersOf(login));
  });
}

/**
 * Returns the same key for names that are easily confused. It covers only the first two words,
 * because a narrow row cuts off the rest.
 * @param {string} name
 */
export const lookalikeKey = (name) =>
  lettersOf(fold(name).trim().split(/\s+/, 2).join(""))
    .replace(/[i1]/g, "l")
    .replaceAll("0", "o")
    .replaceAll("rn", "m")
    .replaceAll("vv", "w")
    .replace(/([aou])e/g, "$1");
