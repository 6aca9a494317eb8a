// Writes a conversation as Markdown or text, as crates/client-core/src/export/transcript.rs does.

import { messageKey } from "../../protocol/bytes.js";
import { Kind } from "../../protocol/codes.js";
import { findCode } from "../../text/code.js";
import { sentenceOf } from "../../text/notes.js";
import { withoutColours } from "../../text/printable.js";
import { withoutMentionLine } from "../../text/urgency.js";
import { continuationOf } from "../outcomes.js";
import { REMEMBERED, textOf, timestamp } from "./entry.js";
import { escaped, inline, listItem, printableLine } from "./markdown.js";

/** @import { Sentence } from "../../text/notes.js" */
/** @import { Message } from "../message.js" */
/** @import { Entry } from "./entry.js" */

const QUOTED_CHARACTERS = 60;
/** Like notes share an entry if they follow its first within this time. */
const FOLDED_MS = 60_000;
const VERBS = { [Kind.EDIT]: "edited", [Kind.REACTION]: "reacted to" };

/** @param {Message} message */
function summary(message) {
  const written = textOf(message);
  if (written === undefined)
    return message.isDeleted && message.isChange ? "an edit or a reaction" : "a message";
  const text = withoutMentionLine(withoutColours(written));
  const [code] = findCode(text);
  const start = code?.whole.start === 0 && code.info !== undefined ? code.content.start : 0;
  const [line] = text.slice(start).split(/\r?\n/, 1);
  const quoted = [...line].slice(0, QUOTED_CHARACTERS).join("");
  return quoted === line ? `"${quoted}"` : `"${quoted}…"`;
}

/** @param {Sentence} sentence */
function withAllNames({ before, names: [first = "", ...others], after, plural }) {
  const last = others.sort().pop();
  if (last === undefined) return before + first + after;
  return `${before}${[first, ...others].join(", ")} and ${last}${plural}`;
}

export class Transcript {
  #title;
  #isMarkdown;
  #plain;
  /** @type {Map<string, {author: string, atMs: number, summary: string}>} */
  #quotable = new Map();
  #oldest = this.#quotable.keys();
  /** The IDs of the last messages, by seq. @type {Map<bigint, Message["id"]>} */
  #ids = new Map();
  /** @type {Message | undefined} */
  #previous;
  /** The next note may add a name to this entry. @type {{atMs: number, sentence: Sentence} | undefined} */
  #open;
  #hasTopic = false;

  /**
   * @param {string} title
   * @param {"markdown" | "text"} format
   */
  constructor(title, format) {
    this.#title = title;
    this.#isMarkdown = format === "markdown";
    this.#plain = this.#isMarkdown ? escaped : printableLine;
  }

  /**
   * @param {number} fromMs
   * @param {number} toMs
   * @param {string[]} caveats
   */
  head(fromMs, toMs, caveats) {
    const from = fromMs === 0 ? "the beginning" : timestamp(fromMs);
    const heading = [`# ${escaped(this.#title)}`, `From ${from} to ${timestamp(toMs)}.`];
    const paragraphs = [...(this.#isMarkdown ? heading : []), ...caveats.map(this.#bold, this)];
    return paragraphs.map((text) => `${text}\n\n`).join("");
  }

  /** @param {Entry[]} pins */
  pins(pins) {
    const mark = this.#isMarkdown ? "" : "[pinned] ";
    const text = pins.map(({ message, author }) => this.#message(message, mark + author)).join("");
    return text && this.#isMarkdown ? `## Pinned\n\n${text}\n## Timeline\n\n` : text;
  }

  /** @param {Entry} entry */
  add({ message, author, note = message.kind === Kind.NOTE ? message.written : undefined }) {
    const acknowledged = this.#acknowledgements(message);
    let text;
    if (note === undefined) text = this.finish() + this.#message(message, author) + acknowledged;
    else text = acknowledged ? this.finish() + acknowledged : this.#note(message, author, note);
    this.remember({ message, author });
    this.#ids.delete(message.seq - BigInt(REMEMBERED));
    if (this.#quotable.size > REMEMBERED) this.#quotable.delete(this.#oldest.next().value ?? "");
    return text;
  }

  /** Lets later entries quote a message. @param {Entry} entry */
  remember({ message, author }) {
    const subject = this.#subjectOf(message);
    const quoted = { author, atMs: message.atMs, summary: summary(message) };
    if (message.kind === Kind.EDIT && subject?.author === author) subject.summary = quoted.summary;
    const heading = this.#headingOf(message);
    if (heading) heading.summary = quoted.summary;
    this.#previous = message;
    this.#ids.set(message.seq, message.id);
    this.#quotable.set(message.key, quoted);
  }

  /** Whether entries can quote this message. @param {bigint} seq */
  knows(seq) {
    return this.#ids.has(seq);
  }

  /** Returns the entry of the last notes, if that is still open. */
  finish() {
    const open = this.#open;
    this.#open = undefined;
    return open ? this.#line(open.atMs, this.#plain(withAllNames(open.sentence))) : "";
  }

  /** The last paragraph, if the timeline has no topic. @param {string} topic */
  missingTopic(topic) {
    return topic && this.#isMarkdown && !this.#hasTopic ? `\nTopic: ${inline(topic)}\n` : "";
  }

  /** The quote of the previous message, if that is only this one's mention line. @param {Message} message */
  #headingOf({ key, atMs }) {
    const previous = this.#previous;
    const next = previous?.atMs === atMs && continuationOf(previous);
    return next && messageKey(next) === key ? this.#quotable.get(previous.key) : undefined;
  }

  /** One entry for each. Those of many recipients are recorded some time later. @param {Message} message */
  #acknowledgements({ metadata, atMs }) {
    const entries = (metadata?.acknowledgements ?? []).map((one) => {
      const subject = this.#reference({ refersTo: this.#ids.get(one.seq) }) || `message ${one.seq}`;
      const when = Number(one.atMs) === atMs ? "" : ` at ${timestamp(Number(one.atMs))}`;
      const verb = one.isTaken ? "took" : "acknowledged";
      return this.#line(atMs, this.#plain(`${one.name} ${verb} ${subject}${when}`));
    });
    return entries.join("");
  }

  /** @type {(message: Message, author: string, written: string) => string} */
  #note(message, author, written) {
    const { atMs, refersTo } = message;
    const sentence = sentenceOf(author || "an administrator", written, this.#reference(message));
    // Only a topic has code and links.
    if (written.startsWith("topic ")) {
      this.#hasTopic = true;
      return this.finish() + this.#line(atMs, "", withAllNames(sentence));
    }
    if (refersTo) return this.finish() + this.#line(atMs, this.#plain(withAllNames(sentence)));
    const open = this.#open;
    const isAlike =
      open?.sentence.before === sentence.before && open.sentence.after === sentence.after;
    if (isAlike && Math.abs(atMs - open.atMs) < FOLDED_MS) {
      for (const name of sentence.names) open.sentence.names.add(name);
      return "";
    }
    const finished = this.finish();
    this.#open = { atMs, sentence };
    return finished;
  }

  /** @type {(message: Message, author: string) => string} */
  #message(message, author) {
    const { kind, atMs, isDeleted, isChange, metadata } = message;
    // A deleted edit or reaction gets no entry, but its deletion does.
    if (isDeleted && isChange) return "";
    const writtenMs = kind === Kind.TEXT ? metadata?.writtenAtMs : undefined;
    const delay = writtenMs === undefined ? "" : ` (written ${timestamp(Number(writtenMs))})`;
    const who = this.#bold(author) + delay;
    const text = textOf(message) ?? (isDeleted ? "(deleted)" : "(not a text)");
    const subject = this.#plain(this.#reference(message));
    if (!subject) {
      const action = /^\/me (.+)/s.exec(text)?.[1];
      return this.#line(atMs, action ? `${this.#plain("*")} ${who} ` : `${who}: `, action ?? text);
    }
    if (kind === Kind.DELETION) return this.#line(atMs, `${who} deleted ${subject}`);
    const verb = VERBS[kind] ?? (metadata?.isUnquoted ? "wrote in the thread of" : "answered");
    return this.#line(atMs, `${who} ${verb} ${subject}: `, text);
  }

  /** @param {Pick<Message, "refersTo">} message */
  #subjectOf({ refersTo }) {
    return refersTo && this.#quotable.get(messageKey(refersTo));
  }

  /** @param {Pick<Message, "refersTo">} message */
  #reference(message) {
    const subject = this.#subjectOf(message);
    if (!subject) return message.refersTo ? "an earlier message" : "";
    return `${subject.summary} (${subject.author}, ${timestamp(subject.atMs)})`;
  }

  /** @param {string} text */
  #bold(text) {
    return this.#isMarkdown ? `**${escaped(text)}**` : printableLine(text);
  }

  /**
   * @param {number} atMs
   * @param {string} lead Is escaped already.
   */
  #line(atMs, lead, written = "") {
    const text = withoutColours(written);
    if (this.#isMarkdown) return listItem(`\`${timestamp(atMs)}\` ${lead}`, text);
    const lines = text.split("\n").map((line) => printableLine(line.replace(/\r$/, "")));
    return `${timestamp(atMs)} ${lead}${lines.join("\n    ")}\n`;
  }
}
