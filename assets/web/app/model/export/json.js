// Writes one JSON object per message, as crates/client-core/src/export/message_object.rs does.

import { LIMITS } from "../../generated.js";
import { hex } from "../../protocol/bytes.js";
import { Kind } from "../../protocol/codes.js";
import { formatMessageId } from "../../text/message-link.js";
import { printable } from "../../text/printable.js";
import { REMEMBERED, textOf, timestamp } from "./entry.js";

/** @import { FileInfo } from "../../generated.js" */
/** @import { Entry } from "./entry.js" */

const UNSEEN = /[\p{Cc}\p{Cf}\p{Mn}\p{Me}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]+/gu;
const URGENCIES = ["urgent", "drill"];
const REFERENCES = { [Kind.DELETION]: "deletes", [Kind.EDIT]: "edits", [Kind.REACTION]: "reacts" };

/** @type {(character: string, marksBefore: number) => string} */
function escapeIfUnsafe(character, marksBefore) {
  if (marksBefore < LIMITS.marks && printable(character) === character) return character;
  return character.replace(
    /./gs,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** A terminal interprets nothing in the line, and parsing it loses nothing. @param {object} object */
const line = (object) =>
  `${JSON.stringify(object).replace(UNSEEN, (run) => [...run].map(escapeIfUnsafe).join(""))}\n`;

/** @param {FileInfo} info */
function fileObject({ name, sha256, size, width, height }) {
  const file = { name, sha256: hex(sha256), size: Number(size) };
  return width > 0 && height > 0 ? { height, ...file, width } : file;
}

export class JsonLines {
  #id;
  #name;
  /** The IDs of the last messages, by seq. @type {Map<bigint, string>} */
  #ids = new Map();

  /** @param {{id?: bigint, name: string}} conversation */
  constructor({ id = 0n, name }) {
    this.#id = id.toString(16);
    this.#name = name;
  }

  /** Scripts that do not know pins take them for changes of the room. @param {Entry[]} pins */
  pins(pins) {
    const objects = pins.map((pin) => ({
      ...this.#object(pin, {}),
      note: "pin",
      text: null,
      pinned: textOf(pin.message),
    }));
    return objects.map(line).join("");
  }

  /** Lets later entries name a message by its ID. @param {Entry} entry */
  remember({ message }) {
    this.#ids.set(message.seq, formatMessageId(message.id));
  }

  /** Whether entries can name this message. @param {bigint} seq */
  knows(seq) {
    return this.#ids.has(seq);
  }

  /** @param {Entry} entry */
  add(entry) {
    const { id, kind, isChange, isDeleted, refersTo, seq, metadata } = entry.message;
    const reference = isDeleted
      ? { deletes: formatMessageId(id) }
      : { [REFERENCES[kind] ?? "reply_to"]: refersTo && formatMessageId(refersTo) };
    const thread = metadata?.thread && !isChange ? formatMessageId(metadata.thread) : undefined;
    const writtenMs = metadata?.writtenAtMs;
    const acknowledgements = metadata?.acknowledgements.map((one) => ({
      at: timestamp(Number(one.atMs)),
      by: one.name,
      id: this.#ids.get(one.seq) ?? null,
      seq: Number(one.seq),
      taken: one.isTaken,
    }));
    this.remember(entry);
    this.#ids.delete(seq - BigInt(REMEMBERED));
    return line({
      acknowledgements: acknowledgements?.length ? acknowledgements : undefined,
      ...this.#object(entry, { ...reference, thread }),
      unquoted: metadata?.isUnquoted || undefined,
      written_at: writtenMs === undefined ? undefined : timestamp(Number(writtenMs)),
      urgency: metadata?.urgency === undefined ? undefined : URGENCIES[metadata.urgency],
    });
  }

  /**
   * @param {Entry} entry
   * @param {Record<string, string | undefined>} reference
   */
  #object({ message, author, note, file }, { deletes, edits, reacts, reply_to, thread }) {
    return {
      at: timestamp(message.atMs),
      conversation: this.#id,
      deletes,
      edits,
      file: file && fileObject(file),
      from: author,
      id: formatMessageId(message.id),
      note: message.kind === Kind.NOTE ? message.written : note,
      reacts,
      reply_to,
      room: this.#name.startsWith("#") ? this.#name : undefined,
      seq: Number(message.seq),
      text: note ? null : (textOf(message) ?? null),
      thread,
      to: this.#name,
    };
  }
}
