// The text of a message as elements.

import { Kind } from "../protocol/codes.js";
import { Mark, parse } from "../text/markdown.js";
import { noteInWords } from "../text/notes.js";
import { printable } from "../text/printable.js";
import { h } from "./dom.js";

/** @import { Message } from "../model/message.js" */
/** @import { Part } from "../text/markdown.js" */

const STYLES = Object.entries(Mark).map(([name, mark]) => ({ name: name.toLowerCase(), mark }));
/** Beyond this, a text is shown without styles, so that one message cannot stall its readers. */
const MOST_PARTS = 2000;
const EXCERPT_LENGTH = 200;

/** @param {Part} part */
function partElement({ text, marks, link }) {
  const shown = printable(text);
  if (marks === 0) return shown;
  const names = STYLES.filter(({ mark }) => marks & mark)
    .map(({ name }) => name)
    .join(" ");
  if (link)
    return h(
      "a",
      { class: names, href: link, target: "_blank", rel: "noopener noreferrer" },
      shown,
    );
  return h("span", { class: names }, shown);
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
  let lastTag = "";
  for (const { kind, parts } of lines) {
    const prose = parts[0]?.marks & Mark.QUOTE ? "blockquote" : "p";
    const tag = kind === "language" ? "small" : kind === "code" ? "pre" : prose;
    if (tag === lastTag) blocks.at(-1)?.append("\n");
    else blocks.push(h(tag, { dir: tag === "pre" ? "ltr" : "auto" }));
    lastTag = tag;
    blocks.at(-1)?.append(...parts.map(partElement));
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
  return printable(text.slice(0, EXCERPT_LENGTH).replace(/\s+/g, " "));
}
