// The line that names a message's file, as in crates/chat/src/files/description.rs.

import { LIMITS } from "../generated.js";
import { toUtf8 } from "../protocol/bytes.js";
import { printable } from "./printable.js";

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];
const LINE = /^\[file: (.*), (\d+(?:\.\d)? (?:[KMGT]i)?B)\]$/;
const EXTENSION_BYTES = 16;

/** @param {bigint | number} size */
export function sizeInWords(size) {
  const power = UNITS.findLastIndex((_, power) => power === 0 || size >= 1024 ** power);
  return `${Math.round((Number(size) * 10) / 1024 ** power) / 10} ${UNITS[power]}`;
}

/**
 * The text that the servers store for a file with this caption.
 * @param {string} caption
 * @param {{name: string, size: bigint}} info
 */
export function textWithFile(caption, { name, size }) {
  return endingWith(caption, `[file: ${name}, ${sizeInWords(size)}]`);
}

/**
 * An edit replaces only the caption of a file, whether or not it repeats the file's line.
 * @param {string} original
 * @param {string} edit
 */
export function editedText(original, edit) {
  const line = original.slice(original.lastIndexOf("\n") + 1);
  return LINE.test(line) ? endingWith(edit, line) : edit;
}

/** @param {string} caption @param {string} line */
function endingWith(caption, line) {
  if (caption.split("\n").at(-1) === line) return caption;
  return caption ? `${caption}\n${line}` : line;
}

/**
 * Anybody can type such a line: only the server knows whether the message has a file.
 * @param {string} text
 */
export function fileLine(text) {
  const start = text.lastIndexOf("\n") + 1;
  const found = LINE.exec(text.slice(start));
  return found
    ? { caption: text.slice(0, Math.max(start - 1, 0)), name: found[1], size: found[2] }
    : undefined;
}

/**
 * A name that does not leave a directory, hide in it or look like an option.
 * @param {string} given
 */
export function safeName(given) {
  const last = given.split(/[/\\]/).findLast(Boolean) ?? "";
  const shown = printable(last.replace(/\p{Cc}/gu, "_")).replaceAll("\ufffd", "_");
  const name = shown.replace(/^[\s.-]+/, "").trimEnd() || "file";
  const end = name.slice(Math.max(name.lastIndexOf("."), 0));
  const extension = end !== name && toUtf8(end).length <= EXTENSION_BYTES ? end : "";
  const space = new Uint8Array(LIMITS.fileNameBytes - toUtf8(extension).length);
  const stem = name.slice(0, name.length - extension.length);
  return stem.slice(0, new TextEncoder().encodeInto(stem, space).read) + extension;
}
