// Lays a bot's text out as cards, one for each alert, and chooses the rows that are seen at first.

import { findHeads } from "./alert-state.js";
import { isBlank, runAt, toBlocks } from "./blocks.js";
import { Mark, slice } from "./markdown.js";

/** @import { Head, State } from "./alert-state.js" */
/** @import { Block } from "./blocks.js" */
/** @import { Line } from "./markdown.js" */
/** @typedef {Block | Card | {kind: "field", lines: Line[]} | {kind: "labels", lines: Line[]}} Row */
/**
 * @typedef {object} Card
 * @property {"card"} kind
 * @property {Line[]} lines
 * @property {State} state
 * @property {Line} lead The text before the state, such as the name that a hook gives itself.
 * @property {{state: State, word: string}[]} badges
 * @property {Line} title
 * @property {Row[]} shown
 * @property {Row[]} folded
 */

/** A card shows this much before it is unfolded. */
const SHOWN = { lines: 3, alerts: 3, labels: 2 };
/** A block or a long line may exceed that by this many lines. */
const SPARE_LINES = 5;
const LINE_LENGTH = 120;
/** The words for alerts that have only a colour. */
const WORDS = { bad: "Alert", warning: "Warning", good: "OK", neutral: "Info" };
const MIXED = /^\[(FIRING:[1-9]\d*), (RESOLVED:\d+)\]$/;
const LINK_LINE = /^(?:.{1,30}(?:: | \())?https?:\/\/\S+$/;
/** Matches an alert's start time or duration. It is folded, because the message shows a time. */
const TIME_LINE = /^(?:since|after) \d[\d:\-dhms ]*(?:UTC)?$/;
const MAIN_LABEL = /^(?:severity|instance|host|pod|service)=/;

/** @type {(head: Head) => Card["badges"]} */
function badgesOf({ state, label, sign, isItem }) {
  const [, firing, resolved] = MIXED.exec(label) ?? [];
  if (firing)
    return [
      { state, word: firing },
      { state: "good", word: resolved },
    ];
  if (label === sign) return [{ state, word: WORDS[state] }];
  return [
    {
      state,
      word: isItem ? label.slice(2) : label.replace(/^\[|\]$/g, "").replace(/\] ?\[/g, " · "),
    },
  ];
}

/** @type {(line: Line) => Row} */
const field = (line) => ({ kind: "field", lines: [line] });

/** Splits `a=1, b=2`, and puts first the labels that say where and how bad. @param {Line} line */
function labelsOf(line) {
  let next = 0;
  const labels = line.text.split(/, (?=[\w.]+=)/).map((text) => {
    const start = next;
    next += text.length + ", ".length;
    return slice(line, start, start + text.length);
  });
  return labels.sort((a, b) => Number(MAIN_LABEL.test(b.text)) - Number(MAIN_LABEL.test(a.text)));
}

/**
 * Takes an item's time, and labels or a link in brackets, out of the text after the state.
 * @param {Line} rest
 * @param {Head} head
 */
function splitTitle(rest, { isItem }) {
  let title = rest;
  const details = [];
  const colon = isItem ? rest.text.indexOf(": ") : -1;
  if (colon > 0) details.push(slice(rest, 1, colon));
  if (colon >= 0) title = slice(rest, colon + 1);
  const bracket = title.text.endsWith(")")
    ? title.text.search(/ \((?:[\w.]+=|https?:\/\/\S+$)/)
    : -1;
  if (bracket <= 0) return { title, details, labels: [] };
  const inner = slice(title, bracket + 2, title.text.length - 1);
  title = slice(title, 0, bracket);
  if (inner.parts[0].link) return { title, details: [...details, inner], labels: [] };
  return { title, details, labels: labelsOf(inner) };
}

/**
 * Shows the first lines and alerts, mentions of the reader, and one link: the runbook, or else the
 * first one.
 * @param {Row[]} rows
 */
function fold(rows) {
  const left = { ...SHOWN };
  const links = rows.filter(({ kind, lines }) => kind === "field" && LINK_LINE.test(lines[0].text));
  const mainLink = links.find(({ lines }) => /^runbook/i.test(lines[0].text)) ?? links[0];
  const fits = (/** @type {Row} */ row) => {
    const { kind, lines } = row;
    if (kind === "card") return left.alerts-- > 0;
    if (links.includes(row)) return row === mainLink;
    if (kind === "field" && TIME_LINE.test(lines[0].text)) return false;
    if (left.lines <= 0) return false;
    for (const { text } of lines) left.lines -= Math.ceil(text.length / LINE_LENGTH) || 1;
    return left.lines >= -SPARE_LINES;
  };
  const mentions = (/** @type {Line} */ { parts }) =>
    parts.some(({ marks }) => marks & Mark.MENTION);
  const shown = rows.filter((row) => fits(row) || row.lines.some(mentions));
  return { shown, folded: rows.filter((row) => !shown.includes(row)) };
}

/** @type {(head: Head, lines: Line[], body: Row[]) => Card} */
function card(head, lines, body) {
  const { state, start, label, sign } = head;
  const { title, details, labels } = splitTitle(slice(lines[0], start + label.length), head);
  const rows = body.flatMap((row) =>
    row.kind === "paragraph" ? row.lines.filter((line) => !isBlank(line)).map(field) : row,
  );
  const { shown, folded } = fold([...rows, ...details.map(field)]);
  const more = labels.splice(SHOWN.labels);
  // The summary says more than the labels, so it comes first.
  if (labels.length > 0)
    shown.splice(shown[0]?.kind === "field" ? 1 : 0, 0, { kind: "labels", lines: labels });
  if (more.length > 0) folded.unshift({ kind: "labels", lines: more });
  // The card's colour replaces the sign. A neutral card has none, so there the sign stays.
  const signAt = lines[0].text.lastIndexOf(`${sign} ${label}`, start);
  const leadEnd = state !== "neutral" && sign && signAt >= 0 ? signAt : start;
  return {
    kind: "card",
    lines,
    state,
    lead: slice(lines[0], 0, leadEnd),
    badges: badgesOf(head),
    title,
    shown,
    folded,
  };
}

/**
 * A card ends at the next head, and an item with its indented lines.
 * @param {Line[]} lines
 * @param {(Head | undefined)[]} heads
 * @returns {Row[]}
 */
export function toCards(lines, heads = findHeads(lines)) {
  const rows = [];
  for (let at = 0, end; at < lines.length; at = end) {
    const head = heads[at];
    if (head?.isItem) {
      const own = runAt(lines, at, ({ text }) => text.startsWith("  "));
      end = at + own.length;
      rows.push(card(head, own, toBlocks(own.slice(1).map((line) => slice(line, 2)))));
      continue;
    }
    end = at + 1;
    while (end < lines.length && (!heads[end] || (head && heads[end]?.isItem))) end++;
    const own = lines.slice(at, end);
    if (head) rows.push(card(head, own, toCards(own.slice(1), heads.slice(at + 1, end))));
    else rows.push(...toBlocks(own));
  }
  return rows;
}
