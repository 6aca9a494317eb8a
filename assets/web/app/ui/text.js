// The text of a message as elements.

import { Kind } from "../protocol/codes.js";
import { headsFor } from "../text/alert-labels.js";
import { toCards } from "../text/alerts.js";
import { flatten, toBlocks } from "../text/blocks.js";
import { RIGHT_TO_LEFT, directionOf } from "../text/direction.js";
import { Mark, parse, slice } from "../text/markdown.js";
import { noteInWords } from "../text/notes.js";
import { printable, printableProse } from "../text/printable.js";
import { splitUrgency, withoutMentionLine } from "../text/urgency.js";
import { h } from "./dom.js";
import { render } from "./render.js";
import { rowElement } from "./text/alert.js";
import { inline } from "./text/inline.js";

/** @import { Message } from "../model/message.js" */
/**
 * @typedef {object} TextProps
 * @property {string} text
 * @property {string | string[]} [reader] The names whose mentions are marked.
 * @property {import("../text/mention-spans.js").MarkedMention[]} [mentions] As the servers resolved them.
 * @property {import("../text/alert-labels.js").Label[]} [labels] The states of its alerts.
 * @property {string} [author] In a text of `bob@west`, or the topic of `#ops@west`, `#db` is west's.
 * @property {boolean} [isBot] Alerts become cards, and links are short.
 * @property {boolean} [isLine] There are no blocks, and links are short.
 * @property {string} [urgency] The word of its badge.
 * @property {boolean} [isEdited]
 * @property {boolean} [isAction]
 */

/** Beyond this, a text is shown without styles, so that one message cannot stall its readers. */
const MOST_PARTS = 2000;
const MOST_ELEMENTS = 4000;
/** The value of `urgency` in the metadata of a drill. */
const DRILL = 1;
const EXCERPT_LENGTH = 200;
/** Excerpts stand in buttons, which cannot hold links. */
const EXCERPT_MARKS = ~(Mark.LINK | Mark.ROOM);

/**
 * Wraps the text on each side of the first URL, so that a narrow line can shorten the text instead.
 * @param {(Node | string)[]} nodes
 */
function aroundFirstLink(nodes) {
  const at = nodes.findIndex((node) => node instanceof Element && node.matches("a.short"));
  if (at < 0) return [h("span", {}, ...nodes)];
  return [h("span", {}, ...nodes.slice(0, at)), nodes[at], h("span", {}, ...nodes.slice(at + 1))];
}

/** Missing if the text has too many styles. @param {TextProps} props */
function styled({
  text,
  reader = "",
  author = "",
  isBot = false,
  isLine = false,
  labels,
  mentions,
}) {
  const lines = parse(text, reader, mentions);
  const parts = lines.flatMap(({ parts }) => parts).length;
  const pipes = lines.flatMap(
    ({ kind, text }) => (kind === "prose" && text.match(/\|/g)) || [],
  ).length;
  if (Math.max(parts, pipes, lines.length) > MOST_PARTS) return undefined;
  const style = {
    isMixed: RIGHT_TO_LEFT.test(text) && text.split("@").length < MOST_PARTS,
    hasShortLinks: isBot || isLine,
    cluster: author.split("@").at(1),
  };
  if (isLine)
    return [h("bdi", { dir: directionOf(lines) }, ...aroundFirstLink(inline(lines, style)))];
  const elements = [];
  let count = 0;
  for (const row of isBot || labels?.length
    ? toCards(lines, headsFor(lines, labels))
    : toBlocks(lines)) {
    const element = rowElement(row, style);
    count += 1 + element.querySelectorAll("*").length;
    if (count > MOST_ELEMENTS) return undefined;
    elements.push(element);
  }
  return elements;
}

/** @param {TextProps} props */
function textNodes(props) {
  const blocks = props.text ? (styled(props) ?? [h("p", {}, printable(props.text))]) : [];
  const { urgency } = props;
  if (urgency) {
    if (!blocks[0]?.matches("p")) blocks.unshift(h("p"));
    blocks[0].prepend(h("span", { class: "urgency", "data-word": urgency }, urgency), " ");
  }
  if (!props.isEdited) return blocks;
  const edited = h("small", { class: "faint" }, " (edited)");
  const last = blocks.at(-1);
  if (!last?.matches("p")) return [...blocks, edited];
  last.append(edited);
  return blocks;
}

/** While its element stays in the document, so do a selection, scrolled code and unfolded alerts. */
export class TextView {
  /** @param {"div" | "p" | "span"} tag */
  constructor(tag = "div") {
    this.element = h(tag);
  }

  /** @param {TextProps} props */
  draw(props) {
    this.element.classList.add(props.isLine ? "text-line" : "text");
    this.element.classList.toggle("italic", Boolean(props.isAction));
    render(this.element, props, textNodes);
  }
}

/**
 * Splits off the marker of a message that has paged people. An ordinary message can start
 * with a marker, too. An edit neither adds a marker nor removes it.
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Message} message
 */
export function urgencyOf({ details }, { seq, written, text, metadata, mustPage }) {
  const hasPaged = mustPage || details?.urgent?.some((info) => info.seq === seq);
  const urgency = metadata?.urgency;
  const { marker, word } = splitUrgency(hasPaged || urgency !== undefined ? written : "");
  return {
    marker,
    word: urgency === undefined ? word : urgency === DRILL ? "DRILL" : "URGENT",
    rest: marker ? splitUrgency(text).rest : text,
  };
}

/**
 * The beginning of a message, on one line.
 * @param {Message} message
 */
export function excerpt(message, withMarker = true) {
  if (message.isDeleted) return "(deleted)";
  const rest = withMarker ? message.text : withoutMentionLine(splitUrgency(message.text).rest);
  const text = message.kind === Kind.NOTE ? noteInWords(rest) : rest;
  // Rules and the padding of columns can take most of the beginning.
  const flat = flatten(text.slice(0, 5 * EXCERPT_LENGTH)) || text;
  return printableProse(flat.slice(0, EXCERPT_LENGTH));
}

/**
 * Draws an excerpt with the styles that it has in its message.
 * @param {string[]} pieces Every second one is highlighted.
 */
export function excerptElement(...pieces) {
  const [line] = parse(pieces.join("").replaceAll("\n", " "), "");
  line.parts = line.parts.map(({ text, marks }) => ({ text, marks: marks & EXCERPT_MARKS }));
  let end = 0;
  const nodes = pieces.flatMap(({ length }, at) => {
    end += length;
    const own = inline([slice(line, end - length, end)], { isMixed: false, hasShortLinks: false });
    return at % 2 ? h("mark", {}, ...own) : own;
  });
  return h("bdi", { class: "text-line" }, ...nodes);
}
