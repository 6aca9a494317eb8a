// Exports a conversation in the forms of `rustchat export`, but without the cluster's events, which
// servers do not report to browsers.

import { pacer } from "../../client/pace.js";
import { concat, messageKey, toUtf8, userKey } from "../../protocol/bytes.js";
import { Kind } from "../../protocol/codes.js";
import { sizeInWords } from "../../text/file-line.js";
import { noteOf } from "../outcomes.js";
import { JsonLines } from "./json.js";
import { ExportSource, localSource } from "./source.js";
import { Transcript } from "./transcript.js";

/** @import { Reader } from "../../client/client.js" */
/** @import { Chat } from "../chat.js" */
/** @import { Conversation } from "../conversation.js" */
/** @import { Message } from "../message.js" */
/** @import { Entry } from "./entry.js" */
/** @typedef {"markdown" | "text" | "json"} Format */

/** The whole file is in memory, also on a phone. */
const MOST_BYTES = 128 << 20;
/** The session's other requests stay free for the chat. */
const FILES_AT_ONCE = 4;
/** A deletion is noticed among the pins and this many of the last exported texts. */
const MOST_WATCHED = 50_000;

/** Deleting one of these keys removes a text of the messages. @param {Message[]} messages */
const textKeys = (messages) =>
  messages.flatMap(({ kind, key, refersTo }) => {
    if (kind === Kind.EDIT && refersTo) return [key, messageKey(refersTo)];
    return kind === Kind.TEXT || kind === Kind.NOTE ? key : [];
  });

/** @type {(fileName: string) => Format} */
export function formatOf(fileName) {
  if (/\.(jsonl?|ndjson)$/.test(fileName)) return "json";
  return /\.(txt|log)$/.test(fileName) ? "text" : "markdown";
}

/** @type {(source: Pick<ExportSource, "fileOf">, entries: Entry[]) => Promise<void>} */
async function describeFiles(source, entries) {
  const queue = entries.values();
  const work = async () => {
    for (const entry of queue) entry.file = await source.fileOf(entry.message);
  };
  await Promise.all(Array.from({ length: FILES_AT_ONCE }, work));
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {{format: Format, fromMs: number, toMs: number}} request The end is not part of the range.
 * @param {Reader & {onProgress: (count: number, fraction: number) => void}} reader
 */
export async function exportConversation(chat, conversation, { format, fromMs, toMs }, reader) {
  if (!(fromMs < toMs)) throw new Error("the start must be earlier than the end");
  const { title, other } = conversation;
  const endMs = Math.min(toMs, Date.now());
  const myName = chat.model?.myName ?? "";
  const source = chat.status.server
    ? new ExportSource(chat, conversation, reader)
    : localSource(chat, conversation);
  const writer = format === "json" ? new JsonLines(conversation) : new Transcript(title, format);
  /** @param {Message} message */
  const authorOf = ({ senderName, senderKey }) => {
    if (senderName || !other) return senderName;
    return senderKey === userKey(other) ? title : myName;
  };
  /** @param {Message[]} messages */
  const entriesOf = async (messages) => {
    const entries = messages.map((message) => {
      const author = authorOf(message);
      return { message, author, note: noteOf(message, author === myName ? title : myName) };
    });
    if (format === "json") await describeFiles(source, entries);
    return entries;
  };
  /** The texts from before the start that the export quotes. @type {string[]} */
  const quotedKeys = [];
  /** @param {Entry[]} entries */
  const writeInSlices = async (entries) => {
    let text = "";
    const pace = pacer(reader.signal);
    for (const entry of entries) {
      await pace();
      // An acknowledgement can refer to a message from before the export's start.
      for (const { seq } of entry.message.metadata?.acknowledgements ?? []) {
        const earlier = writer.knows(seq) ? [] : await source.acknowledged(seq);
        for (const message of earlier) writer.remember({ message, author: authorOf(message) });
        quotedKeys.push(...textKeys(earlier));
      }
      text += writer.add(entry);
    }
    return text;
  };

  const deletedBefore = new Set(chat.model?.deleted);
  const pins = await source.pins();
  const parts = [toUtf8(writer.pins(await entriesOf(pins)))];
  /** @type {string[]} */
  let keys = [];
  let count = 0;
  let size = 0;
  for await (const page of source.pages(fromMs, toMs)) {
    const messages = page.filter(({ atMs }) => fromMs <= atMs && atMs < toMs);
    const part = toUtf8(await writeInSlices(await entriesOf(messages)));
    reader.signal.throwIfAborted();
    size += part.length;
    if (size > MOST_BYTES)
      throw new Error(`the file would exceed ${sizeInWords(MOST_BYTES)}: choose a shorter time`);
    parts.push(part);
    keys = keys.concat(textKeys(messages)).slice(-MOST_WATCHED);
    count += messages.filter(({ isChange }) => !isChange).length;
    reader.onProgress(count, source.fractionRead);
  }
  const caveats = [...source.caveats];
  if (writer instanceof Transcript) {
    parts.unshift(toUtf8(writer.head(fromMs, endMs, caveats)));
    parts.push(toUtf8(writer.finish() + writer.missingTopic(conversation.room?.topic ?? "")));
  }
  /** An export can wait for minutes, and its file can be saved again later. */
  const contents = () => {
    const all = [...textKeys(pins), ...quotedKeys, ...keys];
    if (all.some((key) => chat.model?.deleted.has(key) && !deletedBefore.has(key)))
      throw new Error("one of these messages has just been deleted: export again");
    return concat(parts);
  };
  return { contents, count, caveats };
}
