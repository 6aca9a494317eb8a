// Finds the lines of a bot's text that give the state of an alert. The terminal has the same rule;
// tests/shared/alerts.json tests both.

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
const SIGN = /[🔴🟠🟡🟢🔵🟣⚪]/u;
const TAGS = /^(?: ?\[[^[\]]{1,60}\](?!\())+/u;
const ITEM = /^- (firing|resolved)(?=$|:| since | after )/;

/**
 * The names of the lists that have a word of the text. `FIRING:0` does not count.
 * @param {string} text
 */
function listsOf(text, sign = "") {
  const words = [sign, ...(text.toLowerCase().match(/[a-z]+(?::0)?/g) ?? [])];
  const lists = Object.entries(ALERT_WORDS).filter(([, list]) =>
    list.some((word) => words.includes(word)),
  );
  return new Set(lists.map(([name]) => name));
}

/** @type {(tags: string, sign?: string) => State} */
function stateOf(tags, sign) {
  const lists = listsOf(tags, sign);
  if (lists.has("firing")) return "bad";
  if (lists.has("negation")) return "neutral";
  if (lists.has("ended")) return "good";
  if (lists.has("good")) return lists.size > 1 ? "neutral" : "good";
  if (lists.has("bad")) return "bad";
  return lists.has("warning") ? "warning" : "neutral";
}

/** @type {(text: string, isFirst: boolean) => Head | undefined} */
function headOf(text, isFirst) {
  if (/^\s/.test(text)) return undefined;
  const lead = LEAD.exec(text)?.[0] ?? "";
  const sign = SIGN.exec(lead)?.[0];
  const tags = TAGS.exec(text.slice(lead.length))?.[0] ?? "";
  const isState = (/[A-Z]/.test(tags) && !/[a-z]/.test(tags)) || listsOf(tags).size > 0;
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
    const lists = listsOf(head.label);
    return lists.has("firing") || lists.has("ended") ? head : undefined;
  });
}
