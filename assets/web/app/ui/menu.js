// A menu of actions: beside its button on a wide screen, and a sheet at the bottom of a narrow one.
// It is a dialog, so the rules for the focus and for typing hold in it.

import { openDialog } from "./dialogs/dialog.js";
import { h } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { foreign } from "./widgets.js";

/** @import { Icon } from "./icons.js" */
/**
 * @typedef {object} MenuItem
 * @property {string} label
 * @property {() => unknown} run Is called within the gesture, once the menu has closed.
 * @property {Icon} [icon]
 * @property {string} [name]
 * @property {string} [keys] Names the shortcut that does the same without the menu.
 * @property {boolean} [isDanger]
 */

const GAP = 6;

/**
 * Puts the menu below its anchor, or above if there is no room. The styles keep it on the screen.
 * @param {HTMLElement} menu
 * @param {DOMRect} anchor
 */
function place({ style, offsetWidth: width, offsetHeight: height }, anchor) {
  const fitsBelow = anchor.bottom + height + 2 * GAP <= innerHeight;
  const top = fitsBelow ? anchor.bottom + GAP : anchor.top - GAP - height;
  const left = anchor.right < innerWidth / 2 ? anchor.left : anchor.right - width;
  for (const [name, pixels] of Object.entries({ top, left, width, height }))
    style.setProperty(`--${name}`, `${pixels}px`);
}

/**
 * @param {HTMLElement[]} buttons
 * @param {KeyboardEvent} event
 */
function moveFocus(buttons, event) {
  const at = buttons.findIndex((one) => one === document.activeElement);
  const to = { ArrowDown: at + 1, ArrowUp: Math.max(at, 0) - 1, Home: 0, End: -1 }[event.key];
  if (to === undefined) return;
  event.preventDefault();
  buttons.at(to % buttons.length)?.focus();
}

/**
 * @param {string} title
 * @param {(MenuItem | false | undefined)[]} items
 * @param {Element | null} [anchor]
 */
export function openMenu(title, items, anchor = document.activeElement) {
  // A button that is shown on hover has no place once the menu covers the page.
  const box = (anchor ?? document.body).getBoundingClientRect();
  const buttons = items
    .flatMap((item) => item || [])
    .map((item, index) =>
      h(
        "button",
        {
          type: "button",
          role: "menuitem",
          class: item.isDanger && "problem",
          name: item.name ?? item.label,
          autofocus: index === 0 && !item.isDanger,
          click() {
            dialog.close();
            item.run();
          },
        },
        item.icon && icon(item.icon),
        foreign(item.label),
        item.keys && h("kbd", {}, item.keys),
      ),
    );
  const list = h("div", { role: "menu", "aria-label": title, tabindex: -1 }, ...buttons);
  const dialog = openDialog(title, [list], "menu");
  dialog.element.addEventListener("keydown", (event) => moveFocus(buttons, event));
  place(dialog.element, box);
  return dialog;
}

/**
 * @param {string} label
 * @param {(anchor: HTMLElement) => unknown} open
 * @param {Icon} name
 */
export function menuButton(label, open, name = "more") {
  /** @type {HTMLButtonElement} */
  const element = iconButton(name, label, () => open(element));
  element.ariaHasPopup = "menu";
  return element;
}
