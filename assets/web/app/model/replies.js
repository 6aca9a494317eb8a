// A thread is a message, the replies to it and the replies to those, as in the terminal client.

import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Message } from "./message.js" */

/**
 * The servers forget what a deleted message has answered, so it begins a thread of its own.
 * @param {{kind: number, refersTo?: MessageId}} message
 */
export const parentOf = ({ kind, refersTo }) => (kind === Kind.TEXT ? refersTo : undefined);

/** Empty unless it is a reply. @param {Parameters<typeof parentOf>[0]} message */
export function parentKeyOf(message) {
  const parent = parentOf(message);
  return parent ? messageKey(parent) : "";
}

/**
 * The ID of the first message of a message's thread, as far as `find` knows it.
 * @param {Message} message
 * @param {(id: MessageId) => Message | undefined} find
 */
export function rootOf(message, find) {
  for (let id = parentOf(message); id; id = parentOf(message)) {
    const parent = find(id);
    if (!parent) return id;
    // A sender can name a message that does not exist yet, and so make a circle.
    if (parent.seq >= message.seq) break;
    message = parent;
  }
  return message.id;
}

/**
 * The replies of each thread that begins among these messages, by the key of its first message.
 * @param {Message[]} messages In order.
 */
export function repliesByRoot(messages) {
  /** @type {Map<string, Message[]>} */
  const byRoot = new Map();
  /** @type {Map<string, Message[]>} */
  const byMember = new Map();
  for (const message of messages) {
    const parent = parentKeyOf(message);
    const replies = byMember.get(parent) ?? [];
    byMember.set(message.key, replies);
    if (parent) replies.push(message);
    else byRoot.set(message.key, replies);
  }
  return byRoot;
}
