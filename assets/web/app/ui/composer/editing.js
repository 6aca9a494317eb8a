// Changes the input's text for the user.

import { toggleMark } from "../../text/formatting.js";
import { IS_APPLE } from "../dom.js";

/** These are Slack's keys; a capital needs Shift. @type {Record<string, string | undefined>} */
const MARKS = { b: "**", i: "_", C: "`", X: "~~" };

/**
 * Leaves the caret behind the new text.
 * @param {HTMLTextAreaElement} input
 * @param {import("../../text/emoji.js").Replacement} replacement
 */
export function replaceRange(input, { start, end, text }) {
  input.setSelectionRange(start, end);
  // Only this command can be undone, but it needs the focus and does not run within another one.
  if (document.activeElement !== input || !document.execCommand("insertText", false, text))
    input.setRangeText(text, start, end, "end");
}

/** On a Mac, Control with a letter moves the caret. @param {KeyboardEvent} event */
export function markOfKey({ key, ctrlKey, metaKey, shiftKey }) {
  if (IS_APPLE ? metaKey : ctrlKey) return MARKS[shiftKey ? key.toUpperCase() : key.toLowerCase()];
}

/**
 * @param {HTMLTextAreaElement} input
 * @param {string} mark
 */
export function formatSelection(input, mark) {
  const change = toggleMark(input.value, input.selectionStart, input.selectionEnd, mark);
  replaceRange(input, change);
  input.setSelectionRange(change.start + change.from, change.start + change.to);
}
