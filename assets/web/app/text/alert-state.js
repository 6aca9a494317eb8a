// Finds the lines of a bot's text that give the state of an alert, for messages without metadata. The
// server has the same rule; tests/shared/alerts.json tests both.

import { ALERT_WORDS } from "../generated.js";

/** @import { Line } from "./markdown.js" */
/** @typedef {"bad" | "warning" | "good" | "neutral"} State */
/**
 * @typedef {object} Head
 * @property {State} state
 * @property {string} label The tags, else the sign; of an item, its dash and word.
 * @property {number} start The offset of the label.
 * @property {string} [sign] Hooks turn the colour of an attachment into such an emoji.
 * @property {boolean} [isItem] It is one alert of a group.
 */

const LEAD = /^(?:[ *#]|[^\p{ASCII}\p{Alphabetic}\p{N}]|\([^)]*\))*/u;
export const SIGN = /[🔴🟠🟡🟢🔵🟣⚪]/u;
const TAGS = /^(?: ?\[[^[\]]{1,60}\](?!\())+/u;
const UPPER_CASE_TAG = /^[^a-z\]]*[A-Z][^a-z\]]*\]/;
/** A hook that calls people mentions them in a line before its text. */
const CALL = /^(?:\[!(?:urgent|drill)\] )?@[^ ]*(?: @[^ ]*)*$/;
const ITEM = /^- (firing|resolved)(?=$|:| since | after )/;

/** `FIRING:0` does not count. @param {string} text */
const wordsOf = (text) =>
  (text.toLowerCase().match(/[a-z]+(?::0)?/g) ?? []).filter((word) => !word.endsWith(":0"));

/** The names of the lists that have one of the words. @param {(string | undefined)[]} words */
function listsOf(words) {
  const lists = Object.entries(ALERT_WORDS).filter(([, list]) =>
    list.some((word) => words.includes(word)),
  );
  return new Set(lists.map(([name]) => name));
}

/** @type {(tags: string, sign?: string) => State} */
function stateOf(tags, sign) {
  const written = listsOf(wordsOf(tags));
  const all = listsOf([sign, ...wordsOf(tags)]);
  // Good news must end a tag, unlike in `[SUCCESS RATE LOW]` and `[RECOVERY FAILED]`.
  const last = listsOf([sign, ...tags.split("]").map((tag) => wordsOf(tag).at(-1))]);
  const hasGood = written.has("good") || written.has("ended");
  const hasTrouble = all.has("bad") || all.has("warning");
  if (all.has("firing") || (all.has("denial") && hasGood)) return "bad";
  if (all.has("denial") || all.has("negation")) return "neutral";
  if (last.has("ended")) return "good";
  if (last.has("good")) return hasTrouble ? "neutral" : "good";
  if (all.has("bad") && !hasGood) return "bad";
  return hasTrouble ? "warning" : "neutral";
}

/** @type {(text: string, isFirst: boolean) => Head | undefined} */
function headOf(text, isFirst) {
  if (/^\s/.test(text)) return undefined;
  const lead = LEAD.exec(text)?.[0] ?? "";
  const sign = SIGN.exec(lead)?.[0];
  const tags = TAGS.exec(text.slice(lead.length))?.[0] ?? "";
  const isState = UPPER_CASE_TAG.test(tags) || listsOf(wordsOf(tags)).size > 0;
  // Hooks write a button as `[OK]` on a line of its own.
  if (isState && (isFirst || text.slice(lead.length + tags.length).trim()))
    return { state: stateOf(tags, sign), label: tags, start: lead.length, sign };
  return sign
    ? { state: stateOf("", sign), label: sign, start: lead.indexOf(sign), sign }
    : undefined;
}

/**
 * From the second line up to this one, a hook quotes an alert's annotations or somebody's comment.
 * @param {Line[]} lines
 */
function endOfQuoted(lines) {
  if (/ fields? omitted$/.test(lines[1]?.text ?? "")) return lines.length;
  const word = /^\[(FIRING|RESOLVED)/.exec(lines[0].text)?.[1];
  const time = word === "FIRING" ? /^since \d/ : /^after \d/;
  return word ? lines.findIndex(({ text }) => time.test(text) || ITEM.test(text)) : 0;
}

/**
 * @param {Line[]} lines
 * @returns {(Head | undefined)[]} One for each line.
 */
export function findHeads(lines) {
  const hasCall = lines.length > 1 && CALL.test(lines[0].text);
  return hasCall ? [undefined, ...headsOf(lines.slice(1))] : headsOf(lines);
}

/** @type {typeof findHeads} */
function headsOf(lines) {
  const quotedEnd = endOfQuoted(lines);
  let hasSigns = false;
  return lines.map(({ kind, text }, at) => {
    if (kind !== "prose" || (at > 0 && at < quotedEnd)) return undefined;
    const item = ITEM.exec(text)?.[0];
    if (item) return { state: stateOf(item), label: item, start: 0, isItem: true };
    const head = headOf(text, at === 0);
    hasSigns ||= Boolean(head?.sign);
    if (!head || head.sign || !hasSigns) return head;
    // Within a coloured attachment, `[CRITICAL]` is a severity, which a resolved alert has too.
    const lists = listsOf(wordsOf(head.label));
    return lists.has("firing") || lists.has("ended") ? head : undefined;
  });
}
