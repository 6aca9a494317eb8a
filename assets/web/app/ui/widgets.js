// Small parts that several views share.

import { printable } from "../text/printable.js";
import { h, spoken } from "./dom.js";

/** @import { Attributes, Child } from "./dom.js" */

const SVG = "http://www.w3.org/2000/svg";
const AVATAR_COLOURS = 8;
/** Outlines on a grid of 24 × 24. */
const ICONS = {
  attach: "M12 5v14M5 12h14",
  back: "M15 5l-7 7 7 7",
  close: "M6 6l12 12M18 6L6 18",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  delete: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  down: "M12 5v14M6 13l6 6 6-6",
  edit: "M4 20l1-4L16 5l3 3L8 19zM14 7l3 3",
  file: "M6 3h8l4 4v14H6zM14 3v4h4",
  lock: "M6 11h12v9H6zM9 11V8a3 3 0 016 0v3",
  people:
    "M9 11a3.5 3.5 0 100-7 3.5 3.5 0 000 7M2.5 20a6.5 6 0 0113 0M16 4.5a3.5 3.5 0 010 6M18 14.5a6 6 0 013.5 5.5",
  pin: "M8 4h8M9.5 4v6L6 14h12l-3.5-4V4M12 14v7",
  react: "M12 3a9 9 0 100 18 9 9 0 000-18M8.5 14a4 4 0 007 0M9 9.5v.5M15 9.5v.5",
  reply: "M10 6l-6 6 6 6M4 12h10a6 6 0 016 6",
  room: "M10 4L8 20M16 4l-2 16M5 9h15M4 15h15",
  search: "M10.5 4a6.5 6.5 0 100 13 6.5 6.5 0 000-13M15.5 15.5L20 20",
  send: "M12 19V5M6 11l6-6 6 6",
  settings:
    "M4 7h9M19 7h1M4 17h1M11 17h9M16 4a3 3 0 100 6 3 3 0 000-6M8 14a3 3 0 100 6 3 3 0 000-6",
};

/** @typedef {keyof typeof ICONS} Icon */

/** @param {Icon} name */
export function icon(name) {
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  svg.appendChild(document.createElementNS(SVG, "path")).setAttribute("d", ICONS[name]);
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
 * @param {Icon} name
 * @param {string} label
 * @param {() => unknown} click
 * @param {Child[]} more
 */
export const iconButton = (name, label, click, ...more) =>
  h(
    "button",
    { type: "button", class: "icon-button", name, title: label, click },
    icon(name),
    spoken(label),
    ...more,
  );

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
