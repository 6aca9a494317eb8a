// The text of a message as elements.

import { Kind } from "../protocol/codes.js";
import { Mark, parse } from "../text/markdown.js";
import { noteInWords } from "../text/notes.js";
import { printable, printableProse } from "../text/printable.js";
import { h } from "./dom.js";

/** @import { Message } from "../model/message.js" */
/** @import { Part } from "../text/markdown.js" */

const STYLES = Object.entries(Mark).map(([name, mark]) => ({ name: name.toLowerCase(), mark }));
/** Beyond this, a text is shown without styles, so that one message cannot stall its readers. */
const MOST_PARTS = 2000;
const EXCERPT_LENGTH = 200;
const RIGHT_TO_LEFT = /[\u0590-\u08ff]/;
const NAME = /((?<![\w.-])@[\w.@-]*\w|^[a-z][\w.-]*(?=: ))/;

/**
 * Isolates names, so that the sentence after one decides the direction.
 * @param {string} text
 */
const isolateNames = (text) =>
  text.split(NAME).map((piece, at) => (at % 2 ? h("bdi", {}, piece) : piece));

/**
 * @param {Part} part
 * @param {boolean} isProse
 * @param {boolean} isMixed The text has both directions.
 */
function partNodes({ text, marks, link }, isProse, isMixed) {
  const isLiteral = !isProse || marks & (Mark.CODE | Mark.LINK | Mark.MENTION);
  const shown = isLiteral ? printable(text) : printableProse(text);
  const isolated = () => (isLiteral ? [h("bdi", {}, shown)] : isolateNames(shown));
  const nodes = isMixed && isProse ? isolated() : [shown];
  if (marks === 0) return nodes;
  const names = STYLES.filter(({ mark }) => marks & mark)
    .map(({ name }) => name)
    .join(" ");
  if (link)
    return h(
      "a",
      { class: names, href: link, target: "_blank", rel: "noopener noreferrer" },
      ...nodes,
    );
  return h("span", { class: names }, ...nodes);
}

/**
 * @param {string} text
 * @param {string} reader
 */
export function richText(text, reader) {
  const lines = parse(text, reader);
  if (lines.reduce((count, { parts }) => count + parts.length, 0) > MOST_PARTS)
    return [h("p", {}, printable(text))];
  /** @type {HTMLElement[]} */
  const blocks = [];
  const isMixed = RIGHT_TO_LEFT.test(text) && text.split("@").length < MOST_PARTS;
  let lastTag = "";
  for (const { kind, parts } of lines) {
    const prose = parts[0]?.marks & Mark.QUOTE ? "blockquote" : "p";
    const tag = kind === "language" ? "small" : kind === "code" ? "pre" : prose;
    if (tag === lastTag) blocks.at(-1)?.append("\n");
    else blocks.push(h(tag, { dir: tag === "pre" ? "ltr" : "auto" }));
    lastTag = tag;
    blocks.at(-1)?.append(...parts.flatMap((part) => partNodes(part, kind === "prose", isMixed)));
  }
  return blocks;
}

/**
 * The beginning of a message, on one line.
 * @param {Message} message
 */
export function excerpt(message) {
  if (message.isDeleted) return "(deleted)";
  const text = message.kind === Kind.NOTE ? noteInWords(message.text) : message.text;
  return printableProse(text.slice(0, EXCERPT_LENGTH).replace(/\s+/g, " "));
}
