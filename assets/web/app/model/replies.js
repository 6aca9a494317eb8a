// Relates the loaded messages to their threads. The servers' index has the rest.

import { messageKey } from "../protocol/bytes.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Message } from "./message.js" */

/** Empty unless it is a reply. @param {Message} message */
export const threadKeyOf = ({ thread }) => (thread ? messageKey(thread) : "");

/**
 * The ID of the root of a message's thread, as far as `find` knows it.
 * @param {Message} message
 * @param {(id: MessageId) => Message | undefined} find
 */
export function rootOf(message, find) {
  for (let id = message.thread; id; id = message.thread) {
    const parent = find(id);
    if (!parent) return id;
    // A sender can name a message that does not exist yet, and so make a cycle.
    if (parent.seq >= message.seq) break;
    message = parent;
  }
  return message.id;
}

/**
 * The replies of each thread that begins among these messages, by the key of its root. Deleted
 * replies are left out.
 * @param {Message[]} messages In order.
 */
export function repliesByRoot(messages) {
  /** @type {Map<string, Message[]>} */
  const byRoot = new Map();
  /** @type {Map<string, Message[]>} */
  const byMember = new Map();
  for (const message of messages) {
    const replies = byMember.get(threadKeyOf(message)) ?? [];
    byMember.set(message.key, replies);
    if (!message.thread) byRoot.set(message.key, replies);
    else if (!message.isDeleted) replies.push(message);
  }
  return byRoot;
}
