// Converts the byte ranges in a message's metadata to positions in its displayed text.

import { fromUtf8, toUtf8 } from "../protocol/bytes.js";
import { withoutColours } from "./printable.js";

/**
 * `after` counts the characters up to the end of the line. Unlike an offset, it stays valid when an
 * urgency marker or `/me` is replaced.
 * @typedef {{line: number, length: number, after: number}} Position
 */

/**
 * Skips the ranges that are not within one line.
 * @template {{start: number, end: number}} Range
 * @param {string} written
 * @param {Range[]} ranges
 * @returns {[Position, Range][]}
 */
export function locateRanges(written, ranges) {
  /** @type {[Position, Range][]} */
  const located = [];
  let offset = 0;
  for (const [line, text] of written.split("\n").entries()) {
    const bytes = toUtf8(text);
    /** @param {number} from */
    const restLength = (from) =>
      withoutColours(fromUtf8(bytes.slice(from - offset))).replace(/\r$/, "").length;
    for (const range of ranges) {
      const { start, end } = range;
      if (start < offset || start >= end || end > offset + bytes.length) continue;
      const after = restLength(end);
      located.push([{ line, length: restLength(start) - after, after }, range]);
    }
    offset += bytes.length + 1;
  }
  return located;
}
