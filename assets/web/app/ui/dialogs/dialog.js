// Modal dialogs. The browser keeps the focus in them, closes them on Escape, and returns the focus.

import { explain } from "../../protocol/codes.js";
import { fill, h, openDialogs, spoken } from "../dom.js";
import { syncDialogEntries } from "../history.js";
import { currentField, insertText } from "../typing.js";
import { CROSS, button, foreign, outline } from "../widgets.js";

/** @import { Child } from "../dom.js" */

/** Called whenever the page is drawn. @type {Set<() => void>} */
const followers = new Set();

export const drawDialogs = () => followers.forEach((draw) => draw());

export function closeDialogs() {
  for (const dialog of openDialogs().reverse()) dialog.close();
}

function moveCaretToEnd() {
  const field = currentField();
  field?.setSelectionRange(field.value.length, field.value.length);
}

/**
 * @param {string} title
 * @param {Child[]} children
 * @param {string} [className]
 */
export function openDialog(title, children, className) {
  /** @type {() => void} */
  const close = () => element.close();
  const problem = h("div", { class: "problem", role: "alert" });
  const heading = h("h2", {}, foreign(title));
  const head = h(
    "div",
    { class: "bar" },
    heading,
    h(
      "button",
      { type: "button", class: "icon-button", name: "close", title: "Close", click: close },
      outline(CROSS),
      spoken("Close"),
    ),
  );
  const element = h(
    "dialog",
    { class: className, "aria-label": title },
    head,
    problem,
    h("div", { class: "body" }, ...children),
  );
  element.addEventListener("close", () => {
    element.remove();
    syncDialogEntries();
  });
  element.addEventListener("mousedown", (event) => {
    if (event.target !== element) return;
    // The first half of a double click has opened the dialog.
    if (event.detail > 1) event.preventDefault();
    else close();
  });
  document.body.appendChild(element).showModal();
  syncDialogEntries();
  moveCaretToEnd();
  /**
   * Runs something that the user has asked for, and shows here why it fails.
   * @param {() => Promise<unknown>} action
   */
  const attempt = async (action) => {
    fill(problem);
    await action().catch((/** @type {unknown} */ error) => fill(problem, foreign(explain(error))));
  };
  return {
    element,
    heading,
    close,
    attempt,
    /**
     * Attempts the dialog's purpose, and closes it. Text that is typed during the wait was meant
     * for the next screen, and moves there.
     * @template T
     * @param {() => Promise<T>} action
     * @param {(result: T) => void} [next] Not called if the user has closed the dialog meanwhile.
     */
    async finish(action, next) {
      if (element.ariaBusy) return;
      element.ariaBusy = "true";
      moveCaretToEnd();
      const field = currentField();
      const length = field?.value.length;
      await attempt(async () => {
        const result = await action();
        if (!element.open) return;
        close();
        next?.(result);
        if (field && field.type !== "password") insertText(field.value.slice(length));
      });
      element.ariaBusy = null;
    },
    /** @param {() => void} draw Keeps the content up to date while the dialog is open. */
    follow(draw) {
      followers.add(draw);
      element.addEventListener("close", () => followers.delete(draw));
      draw();
    },
  };
}

/**
 * @param {() => unknown} onSubmit
 * @param {Child[]} children
 */
export function form(onSubmit, ...children) {
  const element = h("form", {}, ...children);
  element.addEventListener("submit", (event) => {
    event.preventDefault();
    onSubmit();
  });
  return element;
}

/**
 * A dialog that is one form. It closes when the action has succeeded.
 * @template T
 * @param {string} title
 * @param {Child[]} children
 * @param {() => Promise<T>} action
 * @param {(result: T) => void} [next]
 */
export function openForm(title, children, action, next) {
  const content = form(() => dialog.finish(action, next), ...children);
  content.className = "stack";
  const dialog = openDialog(title, [content], "small");
}

/** @param {string} label */
export const submit = (label) => h("button", { class: "button", name: label }, label);

/**
 * @param {string} question
 * @param {string} details
 * @param {string} label
 * @returns {Promise<boolean>}
 */
export const confirm = (question, details, label) =>
  new Promise((resolve) => {
    const answer = (/** @type {boolean} */ isYes) => () => {
      resolve(isYes);
      dialog.close();
    };
    // A key that was meant for something else must not confirm.
    const buttons = [
      button("Cancel", answer(false), { autofocus: true }),
      button(label, answer(true), { class: "button primary" }),
    ];
    const dialog = openDialog(
      question,
      [h("p", {}, foreign(details)), h("div", { class: "buttons" }, ...buttons)],
      "small",
    );
    dialog.element.addEventListener("close", () => resolve(false));
  });
