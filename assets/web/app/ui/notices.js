// Short notices: errors for everybody, and news for screen readers.

import { explain } from "../protocol/codes.js";
import { printable } from "../text/printable.js";
import { h } from "./dom.js";

const SHOWN_MS = 8000;
const MOST = 3;

export const warnings = h("div", { class: "warnings", role: "alert" });
export const announcements = h("div", {
  class: "spoken",
  role: "log",
  "aria-label": "New messages",
});

/**
 * @param {HTMLElement} region
 * @param {string} text
 */
function add(region, text) {
  const line = region.appendChild(h("p", {}, printable(text)));
  if (region.children.length > MOST) region.firstElementChild?.remove();
  setTimeout(() => line.remove(), SHOWN_MS);
}

/** @param {string} text */
export const warn = (text) => add(warnings, text);

/** @param {string} text */
export const announce = (text) => add(announcements, text);

/**
 * Runs something that the user has asked for, and tells them if it fails.
 * @param {() => Promise<unknown>} action
 */
export const attempt = (action) =>
  action().catch((/** @type {unknown} */ error) => warn(explain(error)));
