// Unpacks gzip up to a limit, or up to the place where it is damaged.

import { concat } from "../protocol/bytes.js";
import { nextTask } from "../client/pace.js";

/** @import { Bytes } from "../protocol/bytes.js" */

/** A slice is unpacked in one step, and can grow a thousandfold. */
const SLICE = 4096;
const SHORTEST_MEMBER = 20;

/** @param {Bytes} bytes */
export const isGzip = (bytes, at = 0) =>
  bytes[at] === 0x1f && bytes[at + 1] === 0x8b && bytes[at + 2] === 8;

/**
 * A file may have several members, but browsers refuse all bytes after the first. So a slice ends
 * wherever another member could begin, and the length before that place tells whether one does.
 * @param {Bytes} bytes
 * @param {(part: Bytes) => void} onPart Throws to stop the work.
 * @param {AbortSignal} signal
 * @returns {Promise<Bytes>} The bytes after the first member.
 */
async function unpackMember(bytes, onPart, signal) {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const { readable, writable } = new DecompressionStream("gzip");
  let length = 0;
  let at = 0;
  const write = (/** @type {Bytes} */ part) => {
    length += part.length;
    onPart(part);
  };
  const isAtNextMember = () =>
    at >= SHORTEST_MEMBER && isGzip(bytes, at) && view.getUint32(at - 4, true) === length;
  const feed = async () => {
    const writer = writable.getWriter();
    while (at < bytes.length && !isAtNextMember()) {
      const start = at++;
      while (at < start + SLICE && !isGzip(bytes, at)) at++;
      await writer.write(bytes.subarray(start, at));
      await nextTask();
      signal.throwIfAborted();
    }
    await writer.close();
  };
  await Promise.all([feed(), readable.pipeTo(new WritableStream({ write }))]);
  return bytes.subarray(at);
}

/**
 * Other bytes than gzip are only cut to the limit.
 * @param {Bytes} bytes
 * @param {number} limit
 * @param {AbortSignal} signal
 */
export async function unpack(bytes, limit, signal) {
  if (!isGzip(bytes))
    return { bytes: bytes.subarray(0, limit), isCut: bytes.length > limit, isDamaged: false };
  /** @type {Bytes[]} */
  const parts = [];
  let length = 0;
  let isDamaged = false;
  const keep = (/** @type {Bytes} */ part) => {
    parts.push(part.subarray(0, limit - length));
    length += part.length;
    if (length > limit) throw new RangeError("the limit is reached");
  };
  try {
    while (bytes.length > 0) bytes = await unpackMember(bytes, keep, signal);
  } catch {
    signal.throwIfAborted();
    isDamaged = length <= limit;
  }
  return { bytes: concat(parts), isCut: length > limit, isDamaged };
}
