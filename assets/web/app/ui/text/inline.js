// Draws the styles and links within lines. Characters that the layout replaces stay in the document
// unseen, so that a selection copies the text as it was written.

import { shorten } from "../../text/links.js";
import { LITERAL_MARKS, Mark } from "../../text/markdown.js";
import { messageFragment, parseMessageLink } from "../../text/message-link.js";
import { printable, printableProse } from "../../text/printable.js";
import { h } from "../dom.js";

/** @import { Line, Part } from "../../text/markdown.js" */
/**
 * @typedef {object} Style
 * @property {boolean} isMixed The text has both directions.
 * @property {boolean} hasShortLinks
 * @property {string} [cluster] The linked cluster whose rooms the text names.
 */

const STYLES = Object.entries(Mark).map(([name, mark]) => ({ name: name.toLowerCase(), mark }));
const NEW_TAB = { target: "_blank", rel: "noopener noreferrer" };
/** Behind a label, a path could hide a command from somebody who copies the line. */
const WITHOUT_PATH = /^\w+:\/\/[\w.:-]+\/#/;
const NAME = /((?<![\w.-])@[\w.@-]*\w|^[a-z][\w.-]*(?=: ))/;

/**
 * Isolates names, so that the signs in and around them keep their places.
 * @param {string} text
 */
const isolateNames = (text) =>
  text.split(NAME).map((piece, at) => (at % 2 ? h("bdi", {}, piece) : piece));

/** @param {string | undefined} text */
const unseen = (text) =>
  text ? h("span", { class: "unseen", "aria-hidden": "true" }, printable(text)) : "";

export const prefixNode = (prefix = "") =>
  prefix.includes(">")
    ? h("span", { class: "quote-marker", "aria-hidden": "true" }, printable(prefix))
    : unseen(prefix);

/** @type {(address: string, names: string) => HTMLElement} */
function shortLink(address, names) {
  const { before, shown, after } = shorten(address);
  const attributes = {
    class: `${names} short`,
    href: address,
    title: printable(address),
    "data-after": after && "…",
  };
  return h(
    "a",
    { ...attributes, ...NEW_TAB, dir: "ltr" },
    unseen(before),
    printable(shown),
    unseen(after),
  );
}

/** @type {(part: Part, isProse: boolean, style: Style) => (Node | string)[]} */
function partNodes({ text, marks, link }, isProse, { isMixed, hasShortLinks, cluster }) {
  const isLiteral = !isProse || marks & LITERAL_MARKS;
  const shown = isLiteral ? printable(text) : printableProse(text);
  const isolated = () => (isLiteral ? [h("bdi", {}, shown)] : isolateNames(shown));
  const nodes = isMixed && isProse ? isolated() : [shown];
  if (marks === 0) return nodes;
  const names = STYLES.filter(({ mark }) => marks & mark)
    .map(({ name }) => name)
    .join(" ");
  if (marks & Mark.ROOM) {
    const name =
      text.slice(1).toLowerCase() + (cluster && !text.includes("@") ? `@${cluster}` : "");
    return [h("a", { class: names, href: `#room=${name}` }, ...nodes)];
  }
  if (!link)
    return [
      h(
        marks & Mark.STRIKE && !(marks & Mark.DELIMITER) ? "s" : "span",
        { class: names, title: Boolean(marks & Mark.UNNOTIFIED) && "Not notified" },
        ...nodes,
      ),
    ];
  const mayShorten = isProse && !(marks & Mark.CODE) && text === link;
  const message = parseMessageLink(link);
  const target = message ? { href: messageFragment(message) } : { href: link, ...NEW_TAB };
  if (mayShorten && message && WITHOUT_PATH.test(link)) {
    const label = "Link to a message";
    return [
      h(
        "a",
        { class: "short to-message", ...target, title: label, "data-after": label },
        unseen(text),
      ),
    ];
  }
  if (mayShorten && !message && hasShortLinks) return [shortLink(link, names)];
  return [h("a", { class: names, ...target }, ...nodes)];
}

/** @type {(lines: Line[], style: Style) => (Node | string)[]} */
export const inline = (lines, style) =>
  lines
    .flatMap(({ kind, prefix, parts }, at) => [
      at > 0 ? "\n" : "",
      prefixNode(prefix),
      ...parts.flatMap((part) => partNodes(part, kind === "prose", style)),
    ])
    .filter(Boolean);
