// Removes from a photo or a video where it was taken, as position.rs and png.rs in crates/photos
// do: the GPS directory of EXIF, the coordinates in XMP, their copies in the texts of a PNG, and
// the location boxes of MP4.

import { concat, hex, toUtf8 } from "../protocol/bytes.js";
import { imageType } from "./images.js";

/** @import { Bytes } from "../protocol/bytes.js" */

const GPS_TAG = 0x8825;
const TIFF_HEADER = 8;
const TIFF_ENTRY = 12;
/** It bounds the work for a hostile file. */
const GPS_ENTRIES = 64;
const GPS_VALUE_BYTES = 64 << 10;
/** Bytes of a value, by its TIFF type. */
const TIFF_UNITS = [1, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
const XMP_NAME = String.raw`[\w-]{1,64}:(?:gps[\w-]{0,64}|[\w-]{0,64}(?:lat|long)itude)`;
const XMP_POSITION = new RegExp(
  String.raw`<${XMP_NAME}\s*>([^<]*)|(?<![\w:/-])${XMP_NAME}\s*=\s*(?:"([^"]*)|'([^']*))`,
  "gi",
);
/** Bytes of one chunk of metadata, and of all that is decompressed from one PNG. */
const METADATA_BYTES = 16 << 20;
const PNG_COORDINATE = /^(tEXt|zTXt|iTXt)[^\0]*(gps|latitude|longitude)[^\0]*\0/i;
const PNG_METADATA = /^(?:(exif)|(?:tEXt|zTXt|iTXt)(?:(raw profile type)|[^\0]*xmp)[^\0]*\0)/i;
/** The type of a chunk, and its fields before the content. */
const PNG_HEAD = /^(?:exif|tEXt[^\0]*\0|zTXt[^\0]*\0.|iTXt[^\0]*\0..[^\0]*\0[^\0]*\0)/is;
/** The starts of TIFF, on which most raw formats are based, and of the variants ORF and RW2. */
const TIFF = /^(II[*U]\0|MM\0\*|IIR[OS]|MMOR)/;
/** The start of RAF, or the first box of HEIF, CR3 and videos. Old QuickTime has no `ftyp` box. */
const CONTAINER = /^(FUJIFILM|\0\0\0[\b]wide|.{4}(ftyp|moov|mdat))/s;
/** The starts of EXIF in both byte orders, of XMP, and of the GPS box of CR3. */
const PHOTO_BLOCK = /MM\0\*\0\0\0[\b]|II\*\0[\b]\0\0\0|<rdf:RDF|CMT4II\*\0/g;
/** The starts of the location boxes of Android and ffmpeg, and of any text value of an iPhone. */
// eslint-disable-next-line no-control-regex -- The format is binary.
const VIDEO_BLOCK = /\0\0\0.(\xa9xyz\0|loci\0\0\0\0|data\0\0\0\x01)/gs;
const SIGNATURE_BYTES = 12;
/** A `data` box whose text begins as in ISO 6709, such as `+52.5200+013.4050/`. */
const COORDINATES = /^.{16}[+-]\d*\.[\d.]*[+-]\d/s;
const EXIF_BYTES = 256 << 10;
const XMP_BYTES = 4 << 20;
/** A video can be longer than the longest string, so it is searched in pieces. */
const PIECE_BYTES = 16 << 20;
/** It bounds the work for a hostile file. */
const BLOCKS = 256;

/** One character for each byte. @param {Bytes} bytes */
const ascii = (bytes) => new TextDecoder("latin1").decode(bytes);

/** @param {Bytes} bytes */
const view = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** @param {Bytes} data @param {boolean} isGpsOnly The main directory is the GPS directory. */
function clearExif(data, isGpsOnly = false) {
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
  const directory = isGpsOnly ? long(4) : pointer && long(pointer + 8);
  if (directory === undefined) return;
  const all = entries(directory);
  for (const entry of all.slice(0, GPS_ENTRIES)) {
    const length = (TIFF_UNITS.at(short(entry + 2)) ?? 1) * long(entry + 4);
    if (length > 4) zero(long(entry + 8), Math.min(length, GPS_VALUE_BYTES));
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

/** @param {Bytes} compressed @param {{bytes: number}} budget */
async function inflate(compressed, budget) {
  const { readable, writable } = new DecompressionStream("deflate");
  const writer = writable.getWriter();
  // The reader gets the same errors.
  void Promise.allSettled([writer.write(compressed), writer.close()]);
  const reader = readable.getReader();
  const parts = [];
  while (budget.bytes > 0) {
    const { value } = await reader.read();
    if (!value) return concat(parts);
    parts.push(value);
    budget.bytes -= value.length;
  }
  await reader.cancel();
  throw new RangeError("too much metadata");
}

/** @param {Bytes} text An empty line, a name, a length, and lines of hexadecimal digits. */
function clearProfile(text) {
  const start = /^\n.*\n.*\n/.exec(ascii(text))?.[0].length;
  const before = ascii(text.subarray(start))
    .replace(/[ \t\r\n\f]/g, "")
    .toLowerCase();
  const profile = Uint8Array.from(before.match(/../g) ?? [], (pair) => parseInt(pair, 16));
  if (!start || hex(profile) !== before) throw new RangeError("damaged profile");
  const tiff = ascii(profile).search(/MM\0\*|II\*\0/);
  if (tiff >= 0) clearExif(profile.subarray(tiff));
  clearXmp(profile);
  const after = hex(profile);
  if (after === before) return;
  for (let at = start, digit = 0; at < text.length; at++) {
    if (text[at] > " ".charCodeAt(0)) text[at] = after.charCodeAt(digit++);
  }
}

/**
 * A changed chunk is not compressed again. Fails for metadata that cannot be checked.
 * @param {Bytes} chunk
 * @param {number} length Of its data, as its header says.
 * @param {{bytes: number}} budget
 */
async function clearedChunk(chunk, length, budget) {
  const body = chunk.subarray(4, 8 + length);
  const start = ascii(body.subarray(0, 84));
  if (PNG_COORDINATE.test(start)) return new Uint8Array();
  const [metadata, exif, profile] = PNG_METADATA.exec(start) ?? [];
  if (!metadata) return chunk;
  const fields = length <= METADATA_BYTES && PNG_HEAD.exec(ascii(body));
  if (!fields || chunk.length < length + 12) throw new RangeError("damaged chunk");
  let head = body.slice(0, fields[0].length);
  let before = body.subarray(head.length);
  if (start.startsWith("zTXt")) {
    head = concat([toUtf8("tEXt"), head.subarray(4, -1)]);
    before = await inflate(before, budget);
  } else if (start.startsWith("iTXt") && head[metadata.length]) {
    head.fill(0, metadata.length, metadata.length + 2);
    before = await inflate(before, budget);
  }
  const content = before.slice();
  if (exif) clearExif(content);
  else if (profile) clearProfile(content);
  else clearXmp(content);
  if (content.every((byte, at) => byte === before[at])) return chunk;
  const cleared = concat([new Uint8Array(4), head, content, new Uint8Array(4)]);
  view(cleared).setUint32(0, cleared.length - 12);
  view(cleared).setUint32(cleared.length - 4, crc32(cleared.subarray(4, -4)));
  return cleared;
}

/** @param {Bytes} bytes */
async function clearedPng(bytes) {
  const budget = { bytes: METADATA_BYTES };
  let at = 8;
  const parts = [bytes.subarray(0, at)];
  while (at + 8 <= bytes.length) {
    const length = view(bytes).getUint32(at);
    const chunk = bytes.subarray(at, at + length + 12);
    parts.push(await clearedChunk(chunk, length, budget).catch(() => new Uint8Array()));
    at += chunk.length;
  }
  return concat([...parts, bytes.subarray(at)]);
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

/**
 * Searches for the starts of the metadata, which are too long to occur in pixels by chance.
 * @param {Bytes} bytes
 * @param {RegExp} signature
 * @param {(rest: Bytes, start: string) => void} clear Gets the file from the block's start on.
 */
function clearBlocks(bytes, signature, clear) {
  let left = BLOCKS;
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    const piece = ascii(bytes.subarray(at, at + PIECE_BYTES + SIGNATURE_BYTES));
    for (const found of piece.matchAll(signature)) {
      if (left-- === 0) return;
      clear(bytes.subarray(at + found.index), found[0]);
    }
  }
}

/** @param {Bytes} rest @param {string} start */
function clearPhotoBlock(rest, start) {
  if (start === "<rdf:RDF") {
    clearXmp(rest.subarray(0, ascii(rest.subarray(0, XMP_BYTES)).indexOf("</rdf:RDF>") + 1));
  } else if (start.startsWith("CMT4")) clearExif(rest.subarray(4, EXIF_BYTES), true);
  else clearExif(rest.subarray(0, EXIF_BYTES));
}

/** @param {Bytes} rest @param {string} start */
function clearVideoBlock(rest, start) {
  const box = rest.subarray(0, rest[3]);
  if (start.includes("data")) {
    if (COORDINATES.test(ascii(box))) box.fill(" ".charCodeAt(0), 16);
  } else if (box.length >= 8) box.fill(0, 8).set(toUtf8("free"), 4);
}

/** @param {Bytes} bytes They may be overwritten. */
export async function withoutPosition(bytes) {
  const type = imageType(bytes);
  if (type === "image/png") return clearedPng(bytes);
  if (type === "image/jpeg") clearJpeg(bytes);
  if (type === "image/webp") clearWebp(bytes);
  const start = ascii(bytes.subarray(0, SIGNATURE_BYTES));
  if (TIFF.test(start)) clearExif(bytes);
  const hasBlocks = TIFF.test(start) || CONTAINER.test(start);
  if (hasBlocks) clearBlocks(bytes, PHOTO_BLOCK, clearPhotoBlock);
  // A motion photo contains a video.
  if (hasBlocks || type === "image/jpeg") clearBlocks(bytes, VIDEO_BLOCK, clearVideoBlock);
  return bytes;
}
