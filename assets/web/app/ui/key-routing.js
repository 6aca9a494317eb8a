// Typing is text: wherever the focus is, typed and pasted text goes whole into a field. No key that
// a sentence can contain is a command.

import { isComposing } from "./dom.js";
import { warn } from "./notices.js";
import { shortcutKey } from "./shortcuts.js";
import { currentField, focusField, insertText, restFocus, restoreCaret, typing } from "./typing.js";

/** @import { Page } from "./typing.js" */

const CONTROL = "a, button, input, select, summary";
/** Keys with a name write nothing, unless they begin a composed letter. */
const NAMED_KEY = /^(?!Dead|Process)[A-Z]\w+$/;
const MIDDLE_BUTTON = 1;

/** The last key that was pressed, or the pointer's button. @type {string | number} */
let lastInput = "";
/** @type {string | number} */
let inputBefore = "";
/** A click has placed the focus, and no key has moved it since. */
let isClicked = false;

export const isByKeyboard = () => typeof lastInput === "string";

/** @param {string | number} input */
const movesFocus = (input) => /^(Tab|Arrow|Home|End)/.test(String(input));

/** @param {string} selector */
const isFocused = (selector) => Boolean(document.activeElement?.matches(selector));

/** @param {KeyboardEvent} event */
function writes(event) {
  const { key, ctrlKey, metaKey, altKey, shiftKey } = event;
  // Windows reports AltGr as Ctrl and Alt.
  if (metaKey || (ctrlKey && !altKey)) return shortcutKey(event) === "v";
  // Alt with a plain letter belongs to the browser. A Mac reports the sign that Option makes.
  if (altKey && !ctrlKey && /^[a-z\d ]$/.test(shortcutKey(event))) return false;
  return !NAMED_KEY.test(key) || (shiftKey && key === "Insert");
}

/**
 * Whether Enter or a space is meant for the focused control.
 * @param {string} key
 */
function presses(key) {
  if (!isFocused(CONTROL)) return false;
  if (isFocused("[autofocus]") && typeof inputBefore === "string") return true;
  // On a checkbox, Enter submits the form.
  if (key === "Enter") return !isClicked || isFocused("input");
  return !isClicked && (movesFocus(inputBefore) || isFocused("input"));
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const { key } = event;
  // Password managers make events without a key.
  if (!key || event.defaultPrevented || !typing.page?.isShown()) return;
  if (currentField() === document.activeElement) return;
  if ((key === "Enter" || key === " ") && presses(key)) return;
  if (key === "Enter") {
    event.preventDefault();
    currentField()?.focus();
  } else if (writes(event)) {
    // The browser gives the key's text to the element that has the focus after this event.
    focusField();
  }
}

/**
 * The answer "y" to a question must not reach a room unnoticed.
 * @param {KeyboardEvent} event
 */
function holdFirstEnter(event) {
  if (!typing.hasClosedDialog || event.key !== "Enter" || event.shiftKey || isComposing(event))
    return;
  typing.hasClosedDialog = false;
  event.preventDefault();
  event.stopPropagation();
  warn("Your typing closed a dialog. Nothing was sent yet: check the text first.");
}

/** @param {ClipboardEvent} event */
function onPaste(event) {
  const clipboard = event.clipboardData;
  if (!clipboard || !typing.page?.isShown() || event.target === typing.page.input()) return;
  const text = clipboard.getData("text/plain");
  const isFiles = text === "" && clipboard.files.length > 0;
  // On Linux, a middle click on a link also pastes.
  if (lastInput === MIDDLE_BUTTON || (event.target === currentField() && !isFiles)) return;
  event.preventDefault();
  if (isFiles || focusField() === typing.page.input()) typing.page.paste(clipboard);
  else insertText(text);
}

/** Input methods and dictation send no key first, so their field needs the focus beforehand. */
function afterClick() {
  const isSelecting = getSelection()?.type === "Range";
  if (typing.page?.isShown() && isClicked && !isSelecting && !isFocused("select, option"))
    restFocus();
}

/** @param {KeyboardEvent | PointerEvent} event */
function record(event) {
  inputBefore = lastInput;
  if (event instanceof PointerEvent) {
    lastInput = event.button;
    isClicked = true;
    typing.hasClosedDialog = false;
  } else {
    lastInput = event.key;
  }
}

/** @param {Page} shown */
export function routeTyping(shown) {
  typing.page = shown;
  const first = { capture: true };
  addEventListener("pointerdown", record, first);
  addEventListener("keydown", record, first);
  addEventListener("keydown", holdFirstEnter, first);
  addEventListener("keydown", onKey);
  addEventListener("paste", onPaste);
  addEventListener("focusin", () => (isClicked &&= !movesFocus(lastInput)));
  addEventListener("focusout", () => (typing.hasClosedDialog = false));
  // A finger selects a message with a tap, also beside a mouse.
  addEventListener("click", ({ pointerType }) => pointerType !== "touch" && afterClick());
  addEventListener("close", afterClick, first);
  addEventListener("close", restoreCaret, first);
}
