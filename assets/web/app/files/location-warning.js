// Recognises the files in which GPS locations may remain, as crates/photos/src/warning.rs does.

/** @import { Bytes } from "../protocol/bytes.js" */

/** The bytes at the start of a file by which its type is recognised. */
const SNIFFED_BYTES = 1024;
const TAR_HEADER_BYTES = 512;
/** The field of a tar header that has the sum of the header's bytes, in octal. */
const TAR_CHECKSUM = { start: 148, end: 156 };
/** Archives, videos, which may have a GPS track, and photos whose metadata stays. */
const ENDING =
  /\.(zip|7z|rar|tgz|tar(\.(gz|bz2|xz|zst))?|mp[4g]|m4v|mov|3gp|mkv|webm|avi|m2?ts|wmv|flv|ogv|mxf|jxl|(jpe?g|png|heic)\.gz)$/i;
/**
 * The offset and the signature of the same types. Compressed data may be an archive.
 * @type {[number, string][]}
 */
const SIGNATURES = [
  [0, "PK\x03\x04"],
  [0, "7z\xbc\xaf\x27\x1c"],
  [0, "Rar!\x1a\x07"],
  [4, "1AY&SY"],
  [0, "\xfd7zXZ\0"],
  [0, "\x28\xb5\x2f\xfd"],
  [0, "\x1a\x45\xdf\xa3"],
  [8, "AVI LIST"],
  [0, "\x30\x26\xb2\x75"],
  [0, "\0\0\x01\xba"],
  [0, "FLV\x01"],
  [0, "OggS\0"],
  [0, "\x06\x0e\x2b\x34"],
  [0, "!<arch>\n"],
  [0, "\0\0\0\x0cJXL "],
  [0, "\0\0\0\x08wide"],
  [4, "moov"],
  [4, "mdat"],
  [0, "PK\x07\x08"],
  [1, "\x2a\x4d\x18"],
  [0, "\x04\x22\x4d\x18"],
  [0, "\x02\x21\x4c\x18"],
  [0, "\x5d\0\0"],
  [0, "LZIP\x01"],
  [0, "\x1f\x9d"],
  [0, "\0\0\0\x0cjP  "],
  [0, "8BPS\0"],
];
/** Any brand but those of HEIC, AVIF and CR3 photos may be an MP4 video. */
const VIDEO_BRAND = /^.{4}ftyp(?!hei|mif|avif|crx )/s;
/** Each packet of an MPEG transport stream starts with this letter. */
const PACKETS = /^((G.{187}){4}|.{4}(G.{191}){4})G/s;
/** Signatures of photos and gzip. Inside a gzip file, these formats may keep their GPS data. */
// eslint-disable-next-line no-control-regex -- The formats are binary.
const IN_GZIP = /^(\x1f\x8b\x08|\xff\xd8\xff|\x89PNG|II\*\0|MM\0\*|.{8}WEBPVP8|.{4}ftyp)/s;

/** One character for each of the first bytes. @param {Bytes} bytes */
const startOf = (bytes) => String.fromCharCode(...bytes.subarray(0, SNIFFED_BYTES));

/** The oldest tar format has no signature, but all have this checksum. @param {string} start */
function isTar(start) {
  if (start.length < TAR_HEADER_BYTES) return false;
  const field = start.slice(TAR_CHECKSUM.start, TAR_CHECKSUM.end);
  const before = start.slice(0, TAR_CHECKSUM.start);
  const header = before.padEnd(TAR_CHECKSUM.end) + start.slice(TAR_CHECKSUM.end, TAR_HEADER_BYTES);
  return parseInt(field, 8) === [...header].reduce((sum, byte) => sum + byte.charCodeAt(0), 0);
}

/** @param {string} start */
const typeMayKeepLocation = (start) =>
  SIGNATURES.some(([at, signature]) => start.startsWith(signature, at)) ||
  isTar(start) ||
  (start.startsWith("GIF8") && start.includes("XMP DataXMP")) ||
  VIDEO_BRAND.test(start) ||
  (PACKETS.test(start) && start.includes("\0"));

/** The start of what gzip has compressed; empty for other formats. @param {Bytes} beginning */
async function unpackedStart(beginning) {
  const { readable, writable } = new DecompressionStream("gzip");
  const reader = readable.getReader();
  // The stream fails where `beginning` ends, and then drops what nobody was waiting for.
  const first = reader.read().catch(() => undefined);
  const writer = writable.getWriter();
  void Promise.allSettled([writer.write(beginning), writer.close()]);
  const unpacked = (await first)?.value;
  await reader.cancel().catch(() => undefined);
  return unpacked ? startOf(unpacked) : "";
}

/**
 * Reads only the beginning, so that the warning appears before a large file is read. A file that
 * cannot be read gets no warning, because it cannot be sent either.
 * @param {File} file
 */
export async function mayKeepLocation(file) {
  if (ENDING.test(file.name)) return true;
  const read = file.slice(0, SNIFFED_BYTES).arrayBuffer();
  const beginning = new Uint8Array(await read.catch(() => new ArrayBuffer(0)));
  if (typeMayKeepLocation(startOf(beginning))) return true;
  const unpacked = await unpackedStart(beginning);
  return typeMayKeepLocation(unpacked) || IN_GZIP.test(unpacked);
}
