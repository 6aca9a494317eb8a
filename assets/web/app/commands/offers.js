// Decides what the word before the caret can be completed to.

import { FOR_ALL, withoutEnd } from "../text/mentions.js";
import { isPrefix, rank } from "../text/names.js";
import { choicesOf, firstWord, parameterAfter } from "./parameters.js";
import { commandIn } from "./parse.js";
import { COMMANDS } from "./table.js";

/** @typedef {{name: string, fullName?: string, isOutside?: boolean}} Candidate */
/** @typedef {{text: string, about?: string, person?: string}} Offer */
/**
 * @typedef {object} Offers
 * @property {string} word An offer replaces it.
 * @property {Offer[]} all
 * @property {boolean} [isUnfinished] The word means nothing yet, so Enter completes it.
 */

const MOST_NAMES = 8;
const MENTION = /(?<![\p{L}\w./`-])@[\p{L}\w.@-]*$/u;

/**
 * @param {string} word
 * @param {Candidate[]} candidates
 * @param {string} sign
 * @returns {Offer[]}
 */
function named(word, candidates, sign = "") {
  return candidates
    .map((one) => ({ isOutside: false, ...one, fit: rank(word, one.name, one.fullName) }))
    .filter(({ fit }) => isPrefix(fit))
    .sort((a, b) => b.fit - a.fit || Number(a.isOutside) - Number(b.isOutside))
    .slice(0, MOST_NAMES)
    .map(({ name, fullName, isOutside }) => ({
      text: sign + name,
      about: [isOutside && "not a member", fullName].filter(Boolean).join(" · "),
      person: name.startsWith("#") ? undefined : name,
    }));
}

/** @type {(begun: string, sign: string) => Offer[]} */
function commands(begun, sign) {
  const all = COMMANDS.flatMap(({ names, help }) => {
    const name = names.includes(begun) ? begun : names.find((one) => one.startsWith(begun));
    return name ? { text: sign + name, about: help } : [];
  });
  return all.sort((a, b) => Number(b.text === sign + begun) - Number(a.text === sign + begun));
}

/** @type {(word: string, people: Candidate[]) => Offers} */
function mentions(word, people) {
  const begun = word.slice(1).toLowerCase();
  const isName = (/** @type {string} */ name) =>
    FOR_ALL.includes(name) || people.some((one) => one.name === name);
  const endsSentence = !isName(begun) && isName(withoutEnd(begun));
  if (endsSentence || FOR_ALL.includes(begun)) return { word, all: [] };
  const forAll = ["all", "here"].filter((name) => name.startsWith(begun));
  const all = [
    ...named(word, people, "@"),
    ...forAll.map((name) => ({ text: `@${name}`, about: "everybody in the room" })),
  ];
  return { word, all, isUnfinished: !isName(begun) };
}

/**
 * @param {string} before The input up to the caret.
 * @param {boolean} isLiteral It is no command, whatever it begins with.
 * @param {{people: () => Candidate[], rooms: () => Candidate[]}} names
 * @returns {Offers}
 */
export function offersFor(before, isLiteral, { people, rooms }) {
  const word = before.split(/[\s,]/).at(-1) ?? "";
  const begun = word.toLowerCase();
  const command = isLiteral ? undefined : commandIn(before);
  if (!isLiteral && /^\/\w*$/.test(before))
    return { word, all: commands(begun.slice(1), "/"), isUnfinished: !command };
  const [, given] = firstWord(before.slice(0, before.length - word.length));
  const parameter = command && parameterAfter(command.parameters, given, begun);
  if (!word) return { word, all: [] };
  switch (parameter?.kind) {
    case "command":
      return { word, all: commands(begun, "") };
    case "choice": {
      const choices = choicesOf(parameter).filter((choice) => choice.startsWith(begun));
      return { word, all: choices.map((text) => ({ text })) };
    }
    case "name":
      return { word, all: named(word, [...people(), ...rooms()]) };
    case "user":
    case "users":
      return { word, all: named(word, people()) };
    case "room":
    case "other-room":
      return { word, all: named(word, rooms()) };
  }
  const mention = MENTION.exec(word)?.[0];
  if (mention) return mentions(mention, people());
  return { word, all: /^#./.test(word) ? named(word, rooms()) : [] };
}
