// Draws and copies the rows of a log.

import { printable } from "../../text/printable.js";
import { h } from "../dom.js";
import { render } from "../render.js";

/** @import { Row } from "../../files/log-rows.js" */
/** @typedef {{text: string, mark?: string}} Span */

/** A screen with a mark on each letter would take long to draw. */
const MOST_MARKS = 20;

/**
 * @param {Row["pieces"]} pieces
 * @param {number} current This match is marked even in a row that has too many.
 */
function spansOf(pieces, current) {
  /** @type {Span[]} */
  const spans = [{ text: "" }];
  for (const { text, match } of pieces) {
    if (match === current || (match !== undefined && spans.length < 2 * MOST_MARKS))
      spans.push({ text, mark: match === current ? "current" : "other" }, { text: "" });
    else spans[spans.length - 1].text += text;
  }
  return spans;
}

/**
 * @param {HTMLElement} element
 * @param {Row} row
 * @param {number} currentMatch
 */
export function drawRow(element, { line, endsLine, pieces }, currentMatch) {
  const number = String(line || "");
  if (element.dataset.line !== number) element.dataset.line = number;
  element.classList.toggle("ends-line", endsLine);
  render(element, spansOf(pieces, currentMatch), (spans) =>
    spans.map(({ text, mark }) =>
      mark ? h("mark", { class: mark }, printable(text)) : printable(text),
    ),
  );
}

/**
 * The browser would drop empty lines, and break a wrapped one within its words.
 * @param {ClipboardEvent} event
 */
export function copyRows(event) {
  const selection = getSelection();
  if (!selection?.rangeCount) return;
  const rows = [...selection.getRangeAt(0).cloneContents().querySelectorAll("[data-line]")];
  if (rows.length === 0) return;
  const texts = rows.map(
    (row) => row.textContent + (row.matches(".ends-line:not(:last-child)") ? "\n" : ""),
  );
  event.clipboardData?.setData("text/plain", texts.join(""));
  event.preventDefault();
}
