// Turns the bytes of a file into the text that the viewer shows, by the rules of
// crates/tui/src/chat/effects/logs.rs. The text is kept in blocks, so that no step reads much of it.

import { withoutColours } from "../text/printable.js";
import { decodePieces } from "./encoding.js";
import { isGzip, unpack } from "./gzip.js";
import { partsOf } from "./wide-parts.js";
import { pacer } from "../client/pace.js";

/** @import { Bytes } from "../protocol/bytes.js" */
/**
 * @typedef {object} Block
 * @property {string} text A carriage return begins a row, but no numbered line.
 * @property {number} line The number of the line in which it begins.
 * @property {boolean} beginsLine
 */
/** @typedef {Awaited<ReturnType<typeof readLog>>} Log */

export const VIEWED_BYTES = 32 << 20;
/** The type of a file is judged by this many bytes at its beginning. */
export const HEAD_BYTES = 8 << 10;
/** Random bytes have about ten control characters in a hundred. */
const CONTROLS_PERCENT = 3;
const USUAL_CONTROLS = "\x07\b\t\n\v\f\r\x0e\x0f\x1b";
/** Longer runs of zero bytes are counted instead of shown. */
const SHOWN_ZEROS = 15;
/** Only a longer line is spread over several blocks. */
const LONGEST_LINE = 16 << 10;
const LONGEST_COLOUR_CODE = 64;
const LINE_FEED = 0x0a;

/**
 * Zero bytes alone do not speak against a text: a crash or a rotation leaves them in logs.
 * @param {Bytes} beginning
 * @param {AbortSignal} signal
 */
export async function isText(beginning, signal) {
  const { bytes } = await unpack(beginning, HEAD_BYTES, signal);
  const pieces = [...partsOf(bytes)].flatMap((part) => [...decodePieces(part.bytes, part.utf16)]);
  const text = pieces.map((piece) => piece.text).join("");
  const rest = text.replaceAll("\0", "");
  const unusual = rest.match(/\p{Cc}/gu)?.filter((c) => !USUAL_CONTROLS.includes(c)) ?? [];
  return rest === text || 100 * unusual.length <= CONTROLS_PERCENT * rest.length;
}

class BlockWriter {
  /** @type {Block[]} */
  #blocks = [];
  #line = 1;
  #beginsLine = true;
  #pending = "";
  #zeros = 0;

  /** @param {string} text */
  write(text) {
    for (const [run] of text.matchAll(/\0+|[^\0]+/g)) {
      if (run[0] === "\0") this.#zeros += run.length;
      else this.#pending += this.#takeZeros() + run;
    }
    this.#addBlock(this.#pending.lastIndexOf("\n") + 1);
    const { length } = this.#pending;
    if (length <= LONGEST_LINE) return;
    const code = this.#pending.indexOf("\x1b", length - LONGEST_COLOUR_CODE);
    this.#addBlock(code < 0 ? length : code);
  }

  end() {
    this.#pending += this.#takeZeros();
    this.#addBlock(this.#pending.length);
    return { blocks: this.#blocks, lines: this.#line - Number(this.#beginsLine) };
  }

  #takeZeros() {
    const count = this.#zeros;
    this.#zeros = 0;
    return count > SHOWN_ZEROS ? `\r[${count} × \0]\r` : "\0".repeat(count);
  }

  /** @param {number} length */
  #addBlock(length) {
    // A progress bar overwrites its line. Here each state gets a row, so that no text is hidden.
    const text = withoutColours(this.#pending.slice(0, length))
      // Joined files have a byte order mark each.
      .replace(/^\ufeff/gm, "")
      .replace(/\r+/g, "\r")
      .replace(/^\r|\r(?=\n)/gm, "");
    this.#pending = this.#pending.slice(length);
    if (!text) return;
    this.#blocks.push({ text, line: this.#line, beginsLine: this.#beginsLine });
    this.#line += text.split("\n").length - 1;
    this.#beginsLine = text.endsWith("\n");
  }
}

/**
 * @param {Bytes} file
 * @param {AbortSignal} signal
 * @param {string} [chosenEncoding]
 */
export async function readLog(file, signal, chosenEncoding) {
  const { bytes, isCut, isDamaged } = await unpack(file, VIEWED_BYTES, signal);
  let utf16;
  const pace = pacer(signal);
  const writer = new BlockWriter();
  const hasLineFeeds = bytes.includes(LINE_FEED);
  let isLegacy = Boolean(chosenEncoding);
  for (const part of partsOf(bytes)) {
    utf16 ??= part.utf16;
    for (const { text, isGuess } of decodePieces(part.bytes, part.utf16 ?? chosenEncoding)) {
      writer.write(hasLineFeeds ? text : text.replaceAll("\r", "\n"));
      isLegacy ||= isGuess;
      await pace();
    }
  }
  return { ...writer.end(), isCut, isDamaged, isPacked: isGzip(file), utf16, isLegacy };
}

/**
 * The result is empty if the file is no text.
 * @param {Bytes} beginning
 * @param {number} count
 */
export async function firstLines(beginning, count) {
  const { signal } = new AbortController();
  if (!(await isText(beginning, signal))) return "";
  const { bytes } = await unpack(beginning, HEAD_BYTES, signal);
  const { blocks } = await readLog(bytes, signal);
  const text = blocks.map((block) => block.text).join("");
  return text.split(/[\r\n]/, count).join("\n");
}
