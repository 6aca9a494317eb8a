// Splits a log into its parts in UTF-16LE ("wide") and in other encodings ("narrow"), by the rules
// of crates/encoding/src/parts.rs.

import { fromUtf8 } from "../protocol/bytes.js";
import { SAMPLE, guessUtf16 } from "./encoding.js";

/** @import { Bytes } from "../protocol/bytes.js" */
/** @typedef {{bytes: Bytes, utf16?: string}} Part */

/** Text without a line feed needs this many bytes to count as narrow. */
const PLAIN_BYTES = 8;
const TAB = 0x09;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;
const ESCAPE = 0x1b;
const SPACE = 0x20;
const LITTLE = "UTF-16LE";

/** @param {number} byte */
const isUnusual = (byte) => byte < SPACE && ![TAB, LINE_FEED, RETURN, ESCAPE].includes(byte);

/** @param {Bytes} bytes */
const isPlain = (bytes) =>
  bytes.length >= PLAIN_BYTES && !bytes.some(isUnusual) && !fromUtf8(bytes).includes("\ufffd");

/** @type {(bytes: Bytes, ...end: number[]) => boolean} */
const endsWith = (bytes, ...end) => end.every((byte, at) => bytes.at(at - end.length) === byte);

/**
 * In UTF-16LE, the letters of Gurmukhi and Gujarati end with the byte of a line feed too.
 * @param {Bytes} chunk
 * @param {number} at The index of that byte.
 */
function endsNarrowLine(chunk, at) {
  if (at === 0 || chunk[at - 1] === RETURN || chunk[at - 1] === LINE_FEED) return true;
  const last = chunk.subarray(Math.max(at - 4, 0), at);
  return at > 1 && !last.some((byte) => isUnusual(byte) || byte === LINE_FEED || byte === 0xff);
}

/**
 * The length of the narrow text before a wide line, which must keep an even number of bytes.
 * @param {Bytes} chunk
 */
function narrowLength(chunk) {
  for (let at = chunk.length - 1; at >= 0; at -= 2)
    if (chunk[at] === LINE_FEED && endsNarrowLine(chunk, at)) return at + 1;
  // The narrow text may lack its last line feed.
  const end = Math.max(chunk.indexOf(0) - 1, 0);
  const text = chunk.subarray(0, end);
  return (chunk.length - end) % 2 === 0 && isPlain(text) && text.includes(SPACE) ? end : 0;
}

/**
 * @param {Bytes} line
 * @param {boolean} isMainlyWide
 */
function isWide(line, isMainlyWide) {
  const isComplete = endsWith(line, LINE_FEED, 0);
  if (line.length === 0 || (isComplete && line.length % 2 !== 0)) return false;
  if (isMainlyWide) return isComplete || !isPlain(line);
  if (endsWith(line, RETURN, 0, LINE_FEED, 0)) return true;
  return line.length >= 4 && guessUtf16(line) === LITTLE;
}

/**
 * Yields where each narrow or wide piece ends. A wide line ends with a line feed and a zero.
 * @param {Bytes} bytes
 * @param {boolean} isMainlyWide
 */
function* pieceEnds(bytes, isMainlyWide) {
  for (let at = 0; at < bytes.length;) {
    let lineFeed = bytes.indexOf(LINE_FEED, at);
    while (lineFeed >= 0 && bytes[lineFeed + 1] !== 0)
      lineFeed = bytes.indexOf(LINE_FEED, lineFeed + 1);
    const end = lineFeed < 0 ? bytes.length : lineFeed + 2;
    const start = at + narrowLength(bytes.subarray(at, end));
    const wide = isWide(bytes.subarray(start, end), isMainlyWide);
    if (wide && start > at) yield { end: start, wide: false };
    // The zero after a narrow line belongs to whatever follows.
    at = wide || lineFeed < 0 ? end : end - 1;
    yield { end: at, wide };
  }
}

/**
 * Joins the pieces into parts, but keeps those short enough for the caller to pause between them.
 * @param {Bytes} bytes
 * @param {boolean} isMainlyWide
 * @returns {Generator<Part>}
 */
function* joinedPieces(bytes, isMainlyWide) {
  let start = 0;
  let last = { end: 0, wide: false };
  const part = () => ({
    bytes: bytes.subarray(start, last.end),
    utf16: last.wide ? LITTLE : undefined,
  });
  for (const piece of pieceEnds(bytes, isMainlyWide)) {
    if (last.end > start && (piece.wide !== last.wide || last.end - start >= SAMPLE)) {
      yield part();
      start = last.end;
    }
    last = piece;
  }
  yield part();
}

/**
 * @param {Bytes} bytes
 * @returns {Iterable<Part>}
 */
export function partsOf(bytes) {
  const utf16 = guessUtf16(bytes);
  if (!utf16 || utf16 === LITTLE) return joinedPieces(bytes, utf16 === LITTLE);
  // UTF-16LE after an odd number of narrow bytes looks like UTF-16BE.
  const isMarked = bytes[0] === 0xfe && bytes[1] === 0xff;
  const beginning = [...pieceEnds(bytes.subarray(0, SAMPLE), false)];
  const isMixed = !isMarked && beginning.some(({ wide }) => wide);
  return isMixed ? joinedPieces(bytes, false) : [{ bytes, utf16 }];
}
