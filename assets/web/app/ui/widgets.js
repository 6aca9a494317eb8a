// Small parts that several views share.

import { printable } from "../text/printable.js";
import { h } from "./dom.js";

/** @import { Attributes } from "./dom.js" */

const SVG = "http://www.w3.org/2000/svg";
const AVATAR_COLOURS = 8;
export const CROSS = "M6 6l12 12M18 6L6 18";

/** @param {string} path Lies on a grid of 24 × 24. */
export function outline(path) {
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  svg.appendChild(document.createElementNS(SVG, "path")).setAttribute("d", path);
  return svg;
}

/**
 * @param {string} label
 * @param {() => unknown} click
 * @param {Attributes} [attributes]
 */
export const button = (label, click, attributes) =>
  h("button", { type: "button", class: "button", name: label, click, ...attributes }, label);

/**
 * @param {string} name
 * @param {boolean} [isOnline] Missing where presence is not shown.
 */
export function avatar(name, isOnline) {
  const sum = [...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 9973, 0);
  const initial = /[a-z]/i.exec(name)?.[0].toUpperCase() ?? "?";
  const attributes = {
    class: "avatar",
    "data-colour": sum % AVATAR_COLOURS,
    "data-initial": initial,
    "data-online": isOnline,
  };
  return h("span", { ...attributes, "aria-hidden": "true" });
}

/**
 * Other people's words. They cannot change the direction of the text around them.
 * @param {string} text
 * @param {string} [className]
 */
export const foreign = (text, className) => h("bdi", { class: className }, printable(text));

/**
 * @param {string} label
 * @param {HTMLElement} input
 * @param {string} [hint]
 */
export const field = (label, input, hint) =>
  h("label", { class: "field" }, h("span", {}, label), input, hint && h("small", {}, hint));

/**
 * An input for names and codes, which keyboards should not correct.
 * @param {Attributes} attributes
 */
export const verbatimInput = (attributes) =>
  h("input", {
    autocomplete: "off",
    autocapitalize: "none",
    autocorrect: "off",
    spellcheck: "false",
    ...attributes,
  });

/** @satisfies {Record<string, Intl.DateTimeFormatOptions>} */
const TIME_STYLES = {
  clock: { hour: "2-digit", minute: "2-digit" },
  date: { dateStyle: "medium", timeStyle: "short" },
  day: { dateStyle: "full" },
  exact: { dateStyle: "full", timeStyle: "long" },
};
/** A format keeps the zone in which it was made. @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/** Changes with the device's time zone. @param {number} ms */
export const zoneOffset = (ms) => new Date(ms).getTimezoneOffset();

/**
 * Empty for a time that is out of range.
 * @param {number} ms
 * @param {keyof typeof TIME_STYLES} style
 */
export function timeInWords(ms, style) {
  if (Number.isNaN(zoneOffset(ms))) return "";
  const key = `${style} ${zoneOffset(ms)} ${zoneOffset(Date.now())}`;
  const format = formats.get(key) ?? new Intl.DateTimeFormat(undefined, TIME_STYLES[style]);
  formats.set(key, format);
  return format.format(ms);
}

/**
 * @param {number} ms
 * @param {"clock" | "date"} style
 */
export function time(ms, style) {
  const text = timeInWords(ms, style);
  if (!text) return undefined;
  return h("time", { datetime: new Date(ms).toISOString(), title: timeInWords(ms, "exact") }, text);
}

/**
 * @param {number} count
 * @param {string} noun
 */
export const counted = (count, noun) =>
  `${count.toLocaleString()} ${noun}${count === 1 ? "" : "s"}`;
