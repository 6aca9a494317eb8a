// Describes a message in the terms that all formats of an export share.

import { Kind } from "../../protocol/codes.js";

/** @import { FileInfo } from "../../generated.js" */
/** @import { Message } from "../message.js" */
/** @typedef {{message: Message, author: string, note?: string, file?: FileInfo}} Entry */

/** An entry can refer to this many of the last messages. */
export const REMEMBERED = 10_000;

/** Formats a time as RFC 3339 in UTC. @param {number} ms */
export const timestamp = (ms) => new Date(ms).toJSON() ?? "";

/** Only a message, an edit and a reaction have a text. @param {Message} message */
export function textOf({ kind, isChange, written }) {
  const isText = isChange ? kind === Kind.EDIT || kind === Kind.REACTION : kind === Kind.TEXT;
  return isText ? written : undefined;
}
