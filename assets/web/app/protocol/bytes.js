// Conversions of bytes, and of the IDs that consist of them.

/** @import { MessageId, UserId } from "../generated.js" */
/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const HEX = Array.from({ length: 256 }, (_, n) => n.toString(16).padStart(2, "0"));
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** @param {string} text */
export const toUtf8 = (text) => encoder.encode(text);

/** @param {Bytes} bytes */
export const fromUtf8 = (bytes) => decoder.decode(bytes);

/** @param {Bytes} bytes */
export const hex = (bytes) => bytes.reduce((text, byte) => text + HEX[byte], "");

export const randomId = () => crypto.getRandomValues(new Uint8Array(16));

/** @param {Bytes[]} parts */
export function concat(parts) {
  const all = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** @param {Bytes} bytes */
export const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

/** @param {UserId | undefined} user */
export const userKey = (user) => (user ? `${hex(user.cluster)}-${user.number}` : "");

/** @param {MessageId} id */
export const messageKey = (id) => `${hex(id.origin)}-${hex(id.device)}-${id.group}-${id.number}`;

/**
 * Seqs and the IDs of conversations have a meaning only while this key stays the same.
 * @type {(cluster: Bytes, generation: bigint, user: UserId | undefined) => string}
 */
export const historyKey = (cluster, generation, user) =>
  `${hex(cluster)} ${generation} ${userKey(user)}`;
