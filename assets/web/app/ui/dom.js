// Builds elements. Strings always become text nodes or attributes, never HTML.

/** @typedef {Node | string | false | undefined} Child */
/** @typedef {Record<string, string | number | boolean | undefined | (() => unknown)>} Attributes */

export const touch = matchMedia("(pointer: coarse)");
export const IS_APPLE = /Mac|iP/.test(navigator.userAgent);
/** An iPad calls itself a Mac. */
export const IS_IOS = IS_APPLE && navigator.maxTouchPoints > 0;
export const IS_INSTALLED =
  Reflect.get(navigator, "standalone") || matchMedia("(display-mode: standalone)").matches;
export const NEEDS_HOME_SCREEN = IS_IOS && !IS_INSTALLED;

/** The topmost is the last. */
export const openDialogs = () =>
  [...document.querySelectorAll("dialog")].filter(({ open }) => open);

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {Attributes} [attributes] A function listens to the event of that name.
 * @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== undefined && value !== false) element.setAttribute(name, String(value));
  }
  fill(element, ...children);
  return element;
}

/**
 * Replaces the content of an element. The focus moves to the new element with the same `name`.
 * @param {HTMLElement} element
 * @param {Child[]} children
 */
export function fill(element, ...children) {
  const focused = document.activeElement;
  const hadFocus = focused !== element && element.contains(focused);
  element.replaceChildren(...children.filter((child) => child !== false && child !== undefined));
  if (!hadFocus) return;
  const name = focused?.getAttribute("name");
  const same = [...element.querySelectorAll("[name]")].find(
    (other) => other.getAttribute("name") === name,
  );
  (same instanceof HTMLElement ? same : element).focus({ preventScroll: true });
}

/**
 * Makes these the children of an element, without moving those that are in order already.
 * @param {HTMLElement} parent
 * @param {HTMLElement[]} children
 */
export function arrange(parent, children) {
  const kept = new Set(/** @type {Element[]} */ (children));
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of children) {
    if (child === next) next = child.nextElementSibling;
    else parent.insertBefore(child, next);
  }
}

/**
 * A text that only screen readers get.
 * @param {string} text
 */
export const spoken = (text) => h("span", { class: "spoken" }, text);

/**
 * Whether the key belongs to an input method, whose Enter confirms a word. Safari ends the
 * composition before that key, and gives it the code 229.
 * @param {KeyboardEvent} event
 */
export const isComposing = (event) => event.isComposing || event.keyCode === 229;
