// Tells whether a password is easy to guess. crates/cli-core/src/console/weak_password.rs explains the rule.

import { preparedPassword } from "./password.js";

const LEAST_PIECES = 10;
const SHORTEST_PATTERN = 3;
const WORD_LETTERS = 11;
const SUFFIX_CHARACTERS = 6;
const NUMBER_CHARACTERS = 16;
const WORD = "it is little more than a word";
const NUMBER = "it is little more than a number";

/** @param {string} text */
const split = (text) => text.trim().split(/[\s._-]+/);

export const WORDS = split(`
rustchat chat password passwort passwd pass motdepasse contraseña senha welcome willkommen
admin administrator root login letmein changeme change default secret geheim test temp start
user guest company hello hallo iloveyou love trustno master dragon monkey shadow sunshine
princess superman batman starwars football baseball computer internet whatever spring summer
sommer autumn winter correcthorsebatterystaple`);
export const SEQUENCES = split(`
abcdefghijklmnopqrstuvwxyz 01234567890 !@#$%^&*() qwertyuiop qwertzuiop azertyuiop asdfghjkl
qsdfghjklm zxcvbnm yxcvbnm йцукенгшщзх 1qaz2wsx3edc4rfv5tgb qazwsxedcrfvtgb
1q2w3e4r5t6y7u8i9o0p a1b2c3d4e5f6`);

/** @typedef {{ reason: string, length: number }} Pattern */

/** Of equally long patterns, the last one wins. @param {Pattern[]} all */
const longest = (all) => all.reduce((best, next) => (next.length >= best.length ? next : best));

/** @param {string} text */
const plainLetters = (text) =>
  text.replace(/./g, (c) => "aaeiiiosst"["4@31!l05$7".indexOf(c)] ?? c);

/**
 * @param {string[]} text
 * @param {number} at
 * @param {string[]} names
 * @returns {Pattern[]}
 */
function patterns(text, at, names) {
  const rest = text.slice(at);
  /** @param {string[]} source */
  const copied = (source, starts = source.length) => {
    let most = 0;
    for (let start = 0; start < starts; start++) {
      let length = 0;
      while (length < rest.length && source[start + length] === rest[length]) length++;
      most = Math.max(most, length);
    }
    return most;
  };
  const letters = plainLetters(rest.join(""));
  /** @param {string[]} list */
  const word = (list) =>
    Math.max(...list.map((one) => (letters.startsWith(plainLetters(one)) ? [...one].length : 0)));
  const sequences = SEQUENCES.map((keys) => copied([...keys, ...[...keys].reverse()]));
  return [
    { reason: NUMBER, length: /^(19|20)\d\d/.test(rest.join("")) ? 4 : 0 },
    { reason: "it repeats itself", length: copied(text, at) },
    { reason: "it follows the alphabet or the keyboard", length: Math.max(...sequences) },
    { reason: WORD, length: word(WORDS) },
    { reason: "it is little more than the user's name", length: word(names) },
  ];
}

/** @param {string} password */
function weakShape(password) {
  const word = password.replace(/[^a-zA-Z\P{ASCII}]+$/u, "");
  const suffix = password.length - word.length;
  if (word === "") return suffix <= NUMBER_CHARACTERS ? NUMBER : undefined;
  const isWord = [...word].length <= WORD_LETTERS && /^(.\p{Lower}*|\p{Upper}+)$/u.test(word);
  return isWord && suffix <= SUFFIX_CHARACTERS ? WORD : undefined;
}

/**
 * The reason why a password is weak, if it is.
 * @param {string} given
 * @param {string} names The user's name, and their full name if it is known.
 */
export function weakness(given, names) {
  const password = preparedPassword(given);
  const text = [...password.toLowerCase()];
  if (text.length < LEAST_PIECES) return "it is short";
  const found = [];
  let at = 0;
  while (at < text.length && found.length < LEAST_PIECES) {
    const pattern = longest(patterns(text, at, split(names.toLowerCase())));
    at += pattern.length >= SHORTEST_PATTERN ? pattern.length : 1;
    found.push(pattern);
  }
  if (found.length >= LEAST_PIECES) return weakShape(password);
  const { reason } = longest(found);
  return reason === NUMBER ? (weakShape(password) ?? reason) : reason;
}
