// Which messages count as unread, and when they count as seen. Cases: tests/shared/read.json.

import { Kind } from "../protocol/codes.js";

/** @import { Message } from "./message.js" */

/** The user counts as present for this long after an input. A window keeps its focus for ever. */
export const PRESENT_MS = 60_000;

/**
 * Whether a message is unread while the read marker is before it.
 * @param {Message} message
 * @param {string} me
 */
export const isNews = ({ isChange, isDeleted, kind, senderKey }, me) =>
  !isChange && !isDeleted && kind !== Kind.NOTE && senderKey !== me;

/**
 * The message at which a conversation opens.
 * @param {Message[]} messages
 * @param {bigint | undefined} from The conversation's `unreadFrom`.
 * @param {string} me
 */
export const firstUnread = (messages, from, me) =>
  from === undefined ? undefined : messages.find((one) => one.seq >= from && isNews(one, me));

/**
 * `idleMs` is the time since the last input, or since the window got the focus.
 * @param {{isInView: boolean, hasFocus: boolean, isCovered: boolean, idleMs: number}} sight
 */
export const isSeen = ({ isInView, hasFocus, isCovered, idleMs }) =>
  isInView && hasFocus && !isCovered && idleMs < PRESENT_MS;
