// The icons. They are apart from widgets.js, since the login needs none of them.

import { h, spoken } from "./dom.js";
import { CROSS, outline } from "./widgets.js";

/** @import { Child } from "./dom.js" */

const ICONS = {
  attach: "M12 5v14M5 12h14",
  back: "M15 5l-7 7 7 7",
  check: "M5 13l4.5 4.5L19 7",
  close: CROSS,
  clock: "M12 3a9 9 0 100 18 9 9 0 000-18M12 7v5l3 2",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  delete: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  down: "M12 5v14M6 13l6 6 6-6",
  download: "M12 4v11M7 10l5 5 5-5M5 20h14",
  edit: "M4 20l1-4L16 5l3 3L8 19zM14 7l3 3",
  file: "M6 3h8l4 4v14H6zM14 3v4h4",
  flame: "M11 3c1 4 8 6 8 11.5a7 6.5 0 01-14 0c0-2 1-3.5 2-4.5l2 2c2-3 1-6 2-9z",
  info: "M12 3a9 9 0 100 18 9 9 0 000-18M12 11.5V16M12 8v.1",
  link: "M9 15l6-6M11 7l2-2a4.2 4.2 0 016 6l-2 2M13 17l-2 2a4.2 4.2 0 01-6-6l2-2",
  lock: "M6 11h12v9H6zM9 11V8a3 3 0 016 0v3",
  mention: "M16 12a4 4 0 10-8 0 4 4 0 008 0v1a2.5 2.5 0 005 0v-1a9 9 0 10-4 7.5",
  minus: "M5 12h14",
  more: "M5 11.3a.7.7 0 10.01 0M12 11.3a.7.7 0 10.01 0M19 11.3a.7.7 0 10.01 0",
  muted: "M17 17H5l1.5-2.5V10l.5-2.5M9.5 5a5.5 5.5 0 018 5v3M10 20h4M4 4l16 16",
  next: "M9 5l7 7-7 7",
  people:
    "M9 11a3.5 3.5 0 100-7 3.5 3.5 0 000 7M2.5 20a6.5 6 0 0113 0M16 4.5a3.5 3.5 0 010 6M18 14.5a6 6 0 013.5 5.5",
  pin: "M8 4h8M9.5 4v6L6 14h12l-3.5-4V4M12 14v7",
  plus: "M12 5v14M5 12h14",
  react: "M12 3a9 9 0 100 18 9 9 0 000-18M8.5 14a4 4 0 007 0M9 9.5v.5M15 9.5v.5",
  reply: "M10 6l-6 6 6 6M4 12h10a6 6 0 016 6",
  room: "M10 4L8 20M16 4l-2 16M5 9h15M4 15h15",
  search: "M10.5 4a6.5 6.5 0 100 13 6.5 6.5 0 000-13M15.5 15.5L20 20",
  send: "M12 19V5M6 11l6-6 6 6",
  settings:
    "M4 7h9M19 7h1M4 17h1M11 17h9M16 4a3 3 0 100 6 3 3 0 000-6M8 14a3 3 0 100 6 3 3 0 000-6",
  star: "M12 3.5l2.6 5.6 6.1.7-4.5 4.2 1.2 6-5.4-3-5.4 3 1.2-6-4.5-4.2 6.1-.7z",
  thread: "M4 5h16v11H9l-5 4zM8 9h8M8 12h5",
  unread: "M13 6H4v13h16v-7M4 8l8 6 3-2.3M19 3.5a2.5 2.5 0 10.01 0",
  up: "M12 19V5M6 11l6-6 6 6",
  urgent:
    "M5 17l1.5-2.5V10a5.5 5.5 0 0111 0v4.5L19 17zM10 20h4M3 8a9 9 0 012.5-4.5M21 8a9 9 0 00-2.5-4.5",
  warning: "M12 3.5L2.5 20h19zM12 10v4M12 17v.1",
};

/** @typedef {keyof typeof ICONS} Icon */

/** @param {Icon} name */
export const icon = (name) => outline(ICONS[name]);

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
