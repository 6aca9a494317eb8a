// Removes from a photo where it was taken, as crates/client/src/files/position.rs does: the GPS
// directory of EXIF, and the coordinates in XMP. They are overwritten in place, so all else stays.

import { imageType } from "./images.js";

/** @import { Bytes } from "../protocol/bytes.js" */

const GPS_TAG = 0x8825;
const TIFF_HEADER = 8;
const TIFF_ENTRY = 12;
/** It bounds the work for a hostile file. */
const GPS_ENTRIES = 64;
/** Bytes of a value, by its TIFF type. */
const TIFF_UNITS = [1, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
const XMP_NAME = String.raw`[\w-]{1,64}:(?:gps[\w-]{0,64}|[\w-]{0,64}(?:lat|long)itude)`;
const XMP_POSITION = new RegExp(
  String.raw`<${XMP_NAME}\s*>([^<]*)|(?<![\w:/-])${XMP_NAME}\s*=\s*(?:"([^"]*)|'([^']*))`,
  "gi",
);

/** One character for each byte. @param {Bytes} bytes */
const ascii = (bytes) => new TextDecoder("latin1").decode(bytes);

/** @param {Bytes} bytes */
const view = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** @param {Bytes} data */
function clearExif(data) {
  const tiff = data.subarray(ascii(data.subarray(0, 6)) === "Exif\0\0" ? 6 : 0);
  const order = ascii(tiff.subarray(0, 2));
  if (order !== "II" && order !== "MM") return;
  const short = (/** @type {number} */ at) =>
    at + 2 <= tiff.length ? view(tiff).getUint16(at, order === "II") : 0;
  const long = (/** @type {number} */ at) =>
    at + 4 <= tiff.length ? view(tiff).getUint32(at, order === "II") : 0;
  const entries = (/** @type {number} */ directory) =>
    Array.from({ length: short(directory) }, (_, index) => directory + 2 + index * TIFF_ENTRY);
  const zero = (/** @type {number} */ at, /** @type {number} */ length) =>
    at >= TIFF_HEADER && tiff.fill(0, at, at + length);
  const pointer = entries(long(4)).find((entry) => short(entry) === GPS_TAG);
  if (pointer === undefined) return;
  const directory = long(pointer + 8);
  const all = entries(directory);
  for (const entry of all.slice(0, GPS_ENTRIES)) {
    const length = (TIFF_UNITS.at(short(entry + 2)) ?? 1) * long(entry + 4);
    if (length > 4) zero(long(entry + 8), length);
  }
  zero(directory, 2 + all.length * TIFF_ENTRY);
}

/** @param {Bytes} xml */
function clearXmp(xml) {
  for (const found of ascii(xml).matchAll(XMP_POSITION)) {
    const end = found.index + found[0].length;
    xml.fill(" ".charCodeAt(0), end - (found[1] ?? found[2] ?? found[3]).length, end);
  }
}

/**
 * Searches all of the file, because phones append further images with metadata of their own.
 * @param {Bytes} bytes
 */
function clearJpeg(bytes) {
  for (
    let at = bytes.indexOf(0xff);
    at >= 0 && at + 8 <= bytes.length;
    at = bytes.indexOf(0xff, at + 1)
  ) {
    if (bytes[at + 1] !== 0xe1) continue;
    const segment = bytes.subarray(at + 4, at + 2 + view(bytes).getUint16(at + 2));
    const start = ascii(segment.subarray(0, 4));
    if (start === "Exif") clearExif(segment);
    if (start === "http") clearXmp(segment);
  }
}

/** @param {Bytes} bytes */
function crc32(bytes) {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

/** @param {Bytes} bytes */
function clearPng(bytes) {
  for (let at = 8, end; at + 12 <= bytes.length; at = end + 4) {
    end = at + 8 + view(bytes).getUint32(at);
    if (end + 4 > bytes.length) return;
    const data = bytes.subarray(at + 8, end);
    const start = ascii(bytes.subarray(at + 4, at + 27));
    if (start.startsWith("eXIf")) clearExif(data);
    else if (start === "iTXtXML:com.adobe.xmp\0\0") clearXmp(data);
    else continue;
    view(bytes).setUint32(end, crc32(bytes.subarray(at + 4, end)));
  }
}

/** @param {Bytes} bytes */
function clearWebp(bytes) {
  for (let at = 12, length; at + 8 <= bytes.length; at += 8 + length + (length % 2)) {
    length = view(bytes).getUint32(at + 4, true);
    const kind = ascii(bytes.subarray(at, at + 4));
    const data = bytes.subarray(at + 8, at + 8 + length);
    if (kind === "EXIF") clearExif(data);
    if (kind === "XMP ") clearXmp(data);
  }
}

/** @param {Bytes} bytes */
export function removePosition(bytes) {
  const type = imageType(bytes);
  if (type === "image/jpeg") clearJpeg(bytes);
  if (type === "image/png") clearPng(bytes);
  if (type === "image/webp") clearWebp(bytes);
}
