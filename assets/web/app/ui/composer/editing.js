// Reads the input's events, and changes its text for the user.

import { toggleMark } from "../../text/formatting.js";
import { IS_APPLE } from "../dom.js";
import { shortcutKey } from "../shortcuts.js";

/** @import { Replacement } from "../../text/emoji.js" */
/** @typedef {"typed" | "pasted" | "other"} Origin */

/** These are Slack's keys; a capital needs Shift. @type {Record<string, string | undefined>} */
const MARKS = { b: "**", i: "_", C: "`", X: "~~" };

/** @type {(event: Event) => Origin} */
export function originOf(event) {
  const type = event instanceof InputEvent ? event.inputType : "";
  if (type === "insertFromPaste" || type === "insertFromDrop") return "pasted";
  return type.startsWith("insert") ? "typed" : "other";
}

/** @param {DataTransfer | null} clipboard */
export function pastedFiles(clipboard) {
  // Spreadsheets and word processors add a picture of the text that is copied.
  const isText = ["text/plain", "text/html"].every((type) => clipboard?.types.includes(type));
  return isText ? [] : [...(clipboard?.files ?? [])];
}

/**
 * Leaves the caret behind the new text.
 * @param {HTMLTextAreaElement} input
 * @param {Replacement} replacement
 */
export function replaceRange(input, { start, end, text }) {
  input.setSelectionRange(start, end);
  // Only this command can be undone, but it needs the focus and does not run within another one.
  if (document.activeElement !== input || !document.execCommand("insertText", false, text))
    input.setRangeText(text, start, end, "end");
}

/**
 * The caret stays where the user is typing.
 * @param {HTMLTextAreaElement} input
 * @param {Replacement[]} replacements The last comes first.
 */
export function replaceAll(input, replacements) {
  let caret = input.selectionEnd;
  for (const { start, end, text } of replacements) {
    replaceRange(input, { start, end, text });
    if (caret > start) caret = Math.max(caret - end, 0) + start + text.length;
  }
  input.setSelectionRange(caret, caret);
}

/** On a Mac, Control with a letter moves the caret. @param {KeyboardEvent} event */
export function markOfKey(event) {
  if (!(IS_APPLE ? event.metaKey : event.ctrlKey)) return undefined;
  const key = shortcutKey(event);
  return MARKS[event.shiftKey ? key.toUpperCase() : key];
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
