// Finds and focuses the field that receives typed text: the conversation's input, or the one that the
// open dialog marks with `autofocus` or `data-typing`. A dialog without such a field closes.

import { openDialogs, touch } from "./dom.js";

/**
 * @typedef {object} Page
 * @property {() => boolean} isShown
 * @property {() => HTMLTextAreaElement | undefined} input Missing where nothing can be written.
 * @property {() => void} find Opens a dialog with a field, for text that has no other place.
 * @property {(clipboard: DataTransfer) => void} paste Gives text or files to the input.
 */

const TEXT_FIELD = "textarea, input:not([type=checkbox], [type=file])";

/**
 * With `hasClosedDialog`, the text in the input may have been meant for a dialog.
 * @type {{page?: Page, hasClosedDialog: boolean}}
 */
export const typing = { hasClosedDialog: false };

/** A field keeps the focus for a moment after it is hidden. @param {Element} field */
const isShown = (field) => field.getClientRects().length > 0;

/** The field that gets the next letter, if one is on the screen. */
export function currentField() {
  const dialog = openDialogs().at(-1);
  const focused = document.activeElement;
  const marked = dialog?.querySelectorAll("input:is([autofocus], [data-typing])");
  let field = marked ? [...marked].find(isShown) : typing.page?.input();
  if (focused?.matches(TEXT_FIELD) && isShown(focused)) field = focused;
  return /** @type {HTMLInputElement | HTMLTextAreaElement | undefined} */ (field);
}

/** Chromium returns the focus from a dialog without the caret, which a paste needs. */
export function restoreCaret() {
  const field = currentField();
  if (field === document.activeElement)
    field.setSelectionRange(field.selectionStart, field.selectionEnd);
}

/** Ends a selection. On a phone, a field's keyboard would cover what the user is reading. */
export function restFocus() {
  if (!touch.matches) currentField()?.focus({ preventScroll: true });
}

export function focusField() {
  const dialogs = openDialogs().reverse();
  for (const dialog of dialogs) if (!currentField()) dialog.close();
  if (!currentField()) typing.page?.find();
  const field = currentField();
  field?.focus();
  restoreCaret();
  typing.hasClosedDialog ||= dialogs.some(({ open }) => !open);
  return field;
}

/** @param {string} text Goes where it would go if it were typed. */
export function insertText(text) {
  // Unlike setRangeText, this can be undone, and works in all kinds of fields.
  if (text && focusField()) document.execCommand("insertText", false, text);
}
