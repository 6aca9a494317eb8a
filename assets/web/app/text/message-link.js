// Writes and reads links to messages. All is in the fragment, so a link works under any host.

import { hex } from "../protocol/bytes.js";

/** @import { MessageId } from "../generated.js" */
/**
 * The conversation only says where to look first: a linked cluster has other numbers.
 * @typedef {{id: MessageId, conversation?: bigint}} MessageLink
 */

const ID = /^([\da-f]{32})-([\da-f]{32})-([\da-f]{1,4})-(\d{1,19})$/i;
const LINK = /^https?:\/\/[^\s#]+#message=([^&]+)(?:&in=([\da-f]{1,16}))?$/i;

/** @param {string} digits */
const fromHex = (digits) => Uint8Array.from(digits.match(/../g) ?? [], (two) => parseInt(two, 16));

/** Writes an ID as the command line does. @param {MessageId} id */
export const formatMessageId = ({ origin, device, group, number }) =>
  `${hex(origin)}-${hex(device)}-${group.toString(16)}-${number}`;

/** @type {(text: string) => MessageId | undefined} */
export function parseMessageId(text) {
  const [, origin, device, group, number] = ID.exec(text) ?? [];
  if (!origin) return undefined;
  return {
    origin: fromHex(origin),
    device: fromHex(device),
    group: parseInt(group, 16),
    number: BigInt(number),
  };
}

/** @param {MessageLink} link */
export const messageFragment = ({ id, conversation }) =>
  `#message=${formatMessageId(id)}${conversation ? `&in=${conversation.toString(16)}` : ""}`;

/** @type {(url: string) => MessageLink | undefined} */
export function parseMessageLink(url) {
  const [, message = "", conversation] = LINK.exec(url) ?? [];
  const id = parseMessageId(message);
  return id && { id, conversation: conversation ? BigInt(`0x${conversation}`) : undefined };
}
