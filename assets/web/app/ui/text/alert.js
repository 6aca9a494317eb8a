// Draws the cards of alerts. A state has a colour, an icon and a word, so that any of them suffices.

import { slice } from "../../text/markdown.js";
import { h } from "../dom.js";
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
  return h("div", { dir: "auto" }, minor, ...inline([slice(line, length)], style));
}

/** @param {Row[]} folded */
function foldLabel(folded) {
  const alerts = folded.filter(({ kind }) => kind === "card").length;
  return alerts > 0
    ? counted(alerts, "more alert")
    : counted(folded.flatMap(({ lines }) => lines).length, "more detail");
}

/** @param {Card["badges"]} badges */
export const badgeNodes = (badges) =>
  badges.flatMap(({ state, word }, at) => [
    at > 0 && " ",
    h("span", { class: "alert-state", "data-state": state }, icon(ICONS[state]), foreign(word)),
  ]);

/** @type {(card: Card, style: Style) => HTMLElement} */
function card({ state, lead, badges, title, shown, folded }, style) {
  const elements = (/** @type {Row[]} */ rows) => rows.map((row) => rowElement(row, style));
  return h(
    "div",
    { class: "alert", "data-state": state },
    h(
      "div",
      { class: "alert-head" },
      ...inline([lead], style),
      ...badgeNodes(badges),
      h("strong", {}, ...inline([title], style)),
    ),
    ...elements(shown),
    folded.length > 0 &&
      h("details", {}, h("summary", {}, icon("next"), foldLabel(folded)), ...elements(folded)),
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
