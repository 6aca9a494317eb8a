// Draws the cards of alerts. A state has a colour, an icon and a word, so that any of them suffices.

import { directionOf } from "../../text/direction.js";
import { slice } from "../../text/markdown.js";
import { h, spoken } from "../dom.js";
import { icon } from "../icons.js";
import { counted, foreign } from "../widgets.js";
import { blockElement } from "./blocks.js";
import { inline } from "./inline.js";

/** @import { Card, Row } from "../../text/alerts.js" */
/** @import { Line } from "../../text/markdown.js" */
/** @import { Style } from "./inline.js" */

const ICONS = /** @type {const} */ ({
  bad: "flame",
  warning: "warning",
  good: "check",
  neutral: "info",
});
/** The name of a field, a time, and a row of small facts are faint, so that the news stands out. */
const MINOR = /^(?:(?:since|after) \d.*|.* · .*|[\w.[\]-]+(?: \w+)?: )/;

/** @type {(line: Line, style: Style) => HTMLElement} */
function field(line, style) {
  const length = MINOR.exec(line.text)?.[0].length ?? 0;
  const minor =
    length > 0 && h("span", { class: "faint" }, ...inline([slice(line, 0, length)], style));
  return h("div", { dir: directionOf([line]) }, minor, ...inline([slice(line, length)], style));
}

/**
 * Hidden alerts are announced in a row of their own. Hidden details get only a button in the corner.
 * @param {Card} card
 */
function foldControl({ shown, folded }) {
  const alerts = folded.filter(({ kind }) => kind === "card").length;
  if (alerts > 0) return h("summary", {}, icon("next"), counted(alerts, "more alert"));
  const ofItems = shown.flatMap((row) => (row.kind === "card" ? row.folded : []));
  const { length } = [...folded, ...ofItems].flatMap(({ lines }) => lines);
  const label = counted(length, "more detail");
  const count = h("span", { "aria-hidden": "true" }, `+${length}`);
  return (
    length > 0 &&
    h("summary", { class: "corner", title: label }, count, icon("next"), spoken(label))
  );
}

/** @param {Card["badges"]} badges */
export const badgeNodes = (badges) =>
  badges.flatMap(({ state, word }, at) => [
    at > 0 && " ",
    h("span", { class: "alert-state", "data-state": state }, icon(ICONS[state]), foreign(word)),
  ]);

/**
 * The alerts of a group are plain rows in its card, and unfold with it.
 * @param {Card} alert
 * @param {Style} style
 * @returns {HTMLElement}
 */
function card(alert, style, isInGroup = false) {
  const { state, lead, badges, title, shown, folded } = alert;
  const elements = (/** @type {Row[]} */ rows) =>
    rows.map((row) => (row.kind === "card" ? card(row, style, true) : rowElement(row, style)));
  const head = h(
    "div",
    { class: "alert-head" },
    ...inline([lead], style),
    ...badgeNodes(badges),
    h("strong", {}, ...inline([title], style)),
  );
  const control = !isInGroup && foldControl(alert);
  return h(
    "div",
    { class: isInGroup ? "alert-item" : "alert", "data-state": state },
    head,
    ...elements(shown),
    isInGroup && h("div", { class: "alert-more" }, ...elements(folded)),
    control && h("details", {}, control, ...elements(folded)),
  );
}

/** @type {(row: Row, style: Style) => HTMLElement} */
export function rowElement(row, style) {
  switch (row.kind) {
    case "card":
      return card(row, style);
    case "field":
      return field(row.lines[0], style);
    case "labels":
      return h(
        "div",
        { class: "alert-labels" },
        ...row.lines.flatMap((label) => [h("bdi", {}, ...inline([label], style)), " "]),
      );
    default:
      return blockElement(row, style);
  }
}
