// Draws the cards of alerts. A state has a colour, an icon and a word, so that any of them suffices.

import { h } from "../dom.js";
import { icon } from "../icons.js";
import { counted, foreign } from "../widgets.js";
import { blockElement } from "./blocks.js";
import { inline } from "./inline.js";

/** @import { Card, Row } from "../../text/alerts.js" */
/** @import { Style } from "./inline.js" */

const ICONS = /** @type {const} */ ({
  bad: "flame",
  warning: "warning",
  good: "check",
  neutral: "info",
});

/** @param {Row[]} folded */
function foldLabel(folded) {
  const alerts = folded.filter(({ kind }) => kind === "card").length;
  return alerts > 0
    ? counted(alerts, "more alert")
    : counted(folded.flatMap(({ lines }) => lines).length, "more detail");
}

/** @type {(card: Card, style: Style) => HTMLElement} */
function card({ state, lead, badges, title, shown, folded }, style) {
  const elements = (/** @type {Row[]} */ rows) => rows.map((row) => rowElement(row, style));
  const states = badges.flatMap(({ state, word }, at) => [
    at > 0 && " ",
    h("span", { class: "alert-state", "data-state": state }, icon(ICONS[state]), foreign(word)),
  ]);
  return h(
    "div",
    { class: "alert", "data-state": state },
    h(
      "div",
      { class: "alert-head" },
      ...inline([lead], style),
      ...states,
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
      return h("div", { dir: "auto" }, ...inline(row.lines, style));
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
