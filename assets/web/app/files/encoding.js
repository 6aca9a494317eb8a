// Decodes a file that does not declare its encoding, as crates/encoding does. Browsers
// offer no detector for the legacy encodings, so those other than Windows-1252 must be chosen.

import { fromUtf8 } from "../protocol/bytes.js";

/** @import { Bytes } from "../protocol/bytes.js" */

export const SAMPLE = 64 << 10;
const PIECE = 16 << 10;

/**
 * In UTF-16, each character of ASCII has one zero byte, always on the same side.
 * @param {Bytes} bytes
 */
export function guessUtf16(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const length = Math.min(bytes.length, SAMPLE) >> 1;
  return ["UTF-16LE", "UTF-16BE"].find((name) => {
    const all = Array.from({ length }, (_, at) => view.getUint16(2 * at, name === "UTF-16LE"));
    if (all[0] === 0xfeff || all[0] === 0xfffe) return all[0] === 0xfeff;
    const units = all.filter(Boolean);
    const narrow = units.filter((unit) => unit < 0x100).length;
    const swapped = units.filter((unit) => unit % 0x100 === 0).length;
    // Other scripts have little of ASCII but spaces and line feeds.
    const isOtherScript =
      narrow > Math.max(units.length / 32, 2) && (units.includes(0x0a) || units.includes(0x20));
    return narrow > 3 * swapped && (narrow > units.length / 2 || isOtherScript);
  });
}

/**
 * Several programs may have written a log, so UTF-8 may stand between words in Windows-1252.
 * @param {Bytes} bytes
 */
const decodeMixed = (bytes) =>
  new TextDecoder("windows-1252").decode(bytes).replace(/\P{ASCII}{2,}/gu, (legacy, at) => {
    const text = fromUtf8(bytes.subarray(at, at + legacy.length));
    // Invalid bytes become one sign each, so only real UTF-8 gets much shorter.
    return 3 * text.length <= 2 * legacy.length ? text : legacy;
  });

/**
 * Yields the text in short pieces. `isGuess` marks those that are not Unicode.
 * @param {Bytes} bytes
 * @param {string} [encoding] Missing for UTF-8 with or without Windows-1252.
 */
export const decodePieces = function* (bytes, encoding) {
  const decoder = encoding && new TextDecoder(encoding);
  for (let start = 0, end; start < bytes.length; start = end) {
    end = start + PIECE;
    // A character of UTF-8 has up to three bytes that continue it.
    while (end < start + PIECE + 3 && bytes[end] >> 6 === 0b10) end++;
    const piece = bytes.subarray(start, end);
    if (decoder) {
      yield { text: decoder.decode(piece, { stream: end < bytes.length }), isGuess: false };
    } else {
      const plain = fromUtf8(piece);
      const text = plain.includes("\ufffd") ? decodeMixed(piece) : plain;
      yield { text, isGuess: text !== plain };
    }
  }
};
