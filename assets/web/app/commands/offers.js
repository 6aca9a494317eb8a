// Decides what the word before the caret can be completed to.

import { endsInCode } from "../text/code.js";
import { FOR_ALL, withoutEnd } from "../text/mentions.js";
import { fold, isExact, isPrefix, rank } from "../text/names.js";
import { choicesOf, firstWord, parameterAfter } from "./parameters.js";
import { commandIn } from "./parse.js";
import { COMMANDS } from "./table.js";

/** @typedef {{name: string, fullName?: string, isOutside?: boolean, recency?: number, note?: string}} Candidate */
/** @typedef {{text: string, label?: string, about?: string, person?: string, emoji?: string}} Offer */
/**
 * @typedef {object} Sources
 * @property {() => Candidate[]} people
 * @property {() => Candidate[]} [teams]
 * @property {() => Candidate[]} rooms
 * @property {(search: string) => {emoji: string, name: string}[]} emoji
 * @property {boolean} [isDirect]
 */
/**
 * @typedef {object} Offers
 * @property {string} word An offer replaces it.
 * @property {Offer[]} all
 * @property {boolean} [isUnfinished] The word means nothing yet, so Enter completes it.
 */

const MOST_NAMES = 8;
/** Further words may belong to a full name. */
const MENTION =
  /(?<![\p{L}\w./`@-])[@＠](?:[\p{L}\w][\p{L}\p{M}\w.@'’-]*(?: [\p{L}\p{M}.'’-]*){0,3})?$/u;
const ROOM = /(?<![^(["])#[\w.@-]*$/;
/** Ports and smileys, such as `:80` and `:-D`, are no names. */
const EMOJI = /(?<![^\s(]):(?:[a-z][a-z\d_+-]+|[+-]1)$/;
const GROUPS = [
  { text: "@all", about: "notifies everybody in the room" },
  { text: "@here", about: "notifies everybody, even if offline" },
  { text: "@channel", about: "notifies everybody in the room" },
];

/**
 * A whole name comes first, and a match within a word last. Members and recent writers lead.
 * @param {string} search
 * @param {Candidate[]} candidates
 * @returns {(Offer & {fit: number})[]}
 */
export function bestNames(search, candidates, sign = "") {
  const part = fold(search.replace(/^[#@]/, ""));
  /** @param {Candidate & {fit: number}} candidate */
  const tierOf = ({ fit, fullName }) => {
    if (isExact(fit)) return 3;
    return fullName && fold(fullName) === part ? 2 : Number(isPrefix(fit));
  };
  /** @param {Candidate} candidate */
  const contains = ({ name, fullName = "" }) =>
    !/^\w$/.test(part) && fold(`${name}\n${fullName}`).includes(part);
  return candidates
    .map((one) => ({ ...one, fit: rank(search, one.name, one.fullName) }))
    .filter((one) => isPrefix(one.fit) || (one.fit > 0 && contains(one)))
    .map((one) => ({ ...one, tier: tierOf(one) }))
    .sort(
      (a, b) =>
        b.tier - a.tier ||
        Number(!b.isOutside) - Number(!a.isOutside) ||
        (b.recency ?? 0) - (a.recency ?? 0) ||
        b.fit - a.fit,
    )
    .slice(0, MOST_NAMES)
    .map(({ name, fullName, isOutside, note, fit }) => ({
      text: sign + name,
      label: fullName || name,
      about: [fullName && `@${name}`, isOutside && "not a member", note]
        .filter(Boolean)
        .join(" · "),
      person: name.startsWith("#") ? undefined : name,
      fit,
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

/** @type {(word: string, people: Candidate[], isDirect?: boolean) => Offers} */
function mentions(word, people, isDirect) {
  const begun = word.slice(1).toLowerCase();
  const [first, ...further] = begun.split(" ");
  const isName = (/** @type {string} */ name) =>
    FOR_ALL.includes(name) || people.some((one) => one.name === name);
  const endsSentence = !isName(first) && isName(withoutEnd(first.replace(/['’]s?$/, "")));
  if (endsSentence || FOR_ALL.includes(first)) return { word, all: [] };
  if (further.length > 0 && isName(first)) {
    // In "@dan ok", a sentence goes on. Only "@Dan Ok" means Dan Okafor.
    const fitting = people.filter(
      ({ fullName = "" }) => further.at(-1) && fold(fullName).startsWith(fold(begun)),
    );
    const all = bestNames(word, fitting, "@");
    const isWhole = fold(all[0]?.label ?? "") === fold(begun);
    return { word, all, isUnfinished: isWhole || (all.length > 0 && /^@\p{Lu}/u.test(word)) };
  }
  const named = bestNames(word, people, "@");
  const likely = [
    ...named.filter(({ fit }) => isPrefix(fit)),
    ...GROUPS.filter(({ text }) => !isDirect && text.startsWith(`@${begun}`)),
  ];
  const isUnfinished =
    likely.length > 0 && /^\D/.test(begun) && /[^ .]$/.test(begun) && !isName(begun);
  return { word, all: [...likely, ...named.filter(({ fit }) => !isPrefix(fit))], isUnfinished };
}

/**
 * As in the terminal, Enter takes none of them: `:port` is more often meant than Portugal's flag.
 * @type {(word: string, find: Sources["emoji"]) => Offers}
 */
function emojiOffers(word, find) {
  const found = find(word.slice(1)).slice(0, MOST_NAMES);
  return {
    word,
    all: found.map(({ emoji, name }) => ({ text: emoji, label: `:${name}:`, emoji })),
  };
}

/**
 * @param {string} before The input up to the caret.
 * @param {boolean} isLiteral It is no command, whatever it begins with.
 * @param {Sources} sources
 * @returns {Offers}
 */
export function offersFor(before, isLiteral, { people, teams = () => [], rooms, emoji, isDirect }) {
  const word = before.split(/[\s,]/).at(-1) ?? "";
  const begun = word.toLowerCase();
  const command = isLiteral ? undefined : commandIn(before);
  if (!isLiteral && /^\/\w*$/.test(before))
    return { word, all: commands(begun.slice(1), "/"), isUnfinished: !command };
  const [, given] = firstWord(before.slice(0, before.length - word.length));
  const parameter = command && parameterAfter(command.parameters, given, begun);
  if (!word && parameter && parameter.kind !== "text") return { word, all: [] };
  switch (parameter?.kind) {
    case "command":
      return { word, all: commands(begun, "") };
    case "choice": {
      const choices = choicesOf(parameter).filter((choice) => choice.startsWith(begun));
      return { word, all: choices.map((text) => ({ text })) };
    }
    case "name":
      return { word, all: bestNames(word, [...people(), ...rooms()]) };
    case "user":
    case "users":
      return { word, all: bestNames(word, people()) };
    case "team":
      return { word, all: bestNames(word, teams()) };
    case "room":
    case "other-room":
      return { word, all: bestNames(word, rooms()) };
  }
  if (endsInCode(before)) return { word, all: [] };
  const mention = MENTION.exec(before)?.[0];
  if (mention) {
    const named = [...people(), ...(isDirect ? [] : teams())];
    return { ...mentions(`@${mention.slice(1)}`, named, isDirect), word: mention };
  }
  const name = EMOJI.exec(before)?.[0];
  if (name) return emojiOffers(name, emoji);
  const room = ROOM.exec(word)?.[0] ?? "";
  return { word: room, all: room ? bestNames(room, rooms()) : [] };
}
