// Prepares a file for the outbox, and fetches the file of a message.

import { LIMITS } from "../generated.js";
import { storeContent } from "../client/contents.js";
import { hex, sha256 } from "../protocol/bytes.js";
import { safeName, sizeInWords } from "../text/file-line.js";
import { loadImage } from "./images.js";
import { withoutPosition } from "./position.js";

/** @import { FileInfo, MessageId } from "../generated.js" */
/** @import { Client, Reader } from "../client/client.js" */
/** @import { Bytes } from "../protocol/bytes.js" */

/** Browsers hash a file only as a whole, in memory. */
const LARGEST = 256 << 20;
/** A download is given this long to begin. */
const SAVE_MS = 60_000;

/** @param {string} name @param {bigint | number} size */
function checkSize(name, size) {
  if (size > LARGEST)
    throw new Error(`“${name}” has more than ${sizeInWords(LARGEST)}: use the terminal client`);
}

/**
 * Stores a copy of the file, which may change or vanish before it is sent.
 * @param {File} file
 */
export async function prepare(file) {
  const name = safeName(file.name);
  checkSize(name, file.size);
  const content = await file.arrayBuffer().catch(() => undefined);
  if (!content) throw new Error(`“${name}” cannot be read: choose a file, not a folder`);
  if (content.byteLength === 0) throw new Error(`“${name}” is empty: remove it`);
  const bytes = await withoutPosition(new Uint8Array(content));
  const image = await loadImage(bytes);
  const size = { width: image?.naturalWidth ?? 0, height: image?.naturalHeight ?? 0 };
  if (image) URL.revokeObjectURL(image.src);
  const info = { name, size: BigInt(bytes.length), sha256: await sha256(bytes), ...size };
  return storeContent(info, bytes);
}

/**
 * Missing if the message has no file.
 * @param {Client} client
 * @param {MessageId} message
 * @param {Reader} reader
 */
export async function describe(client, message, reader) {
  return (await client.read({ fetchFile: { range: { message } } }, reader)).fetchedFile?.part?.info;
}

/**
 * Continues on another server if the connection is lost.
 * @param {Client} client
 * @param {{message: MessageId, info: FileInfo}} file
 * @param {Reader} reader
 * @param {(fraction: number) => void} onProgress
 */
export async function download(client, { message, info }, reader, onProgress) {
  checkSize(info.name, info.size);
  const bytes = new Uint8Array(Number(info.size));
  for (let offset = 0; offset < bytes.length; onProgress(offset / bytes.length)) {
    const range = { message, offset: BigInt(offset), length: LIMITS.filePart };
    const data = (await client.read({ fetchFile: { range } }, reader)).fetchedFile?.part?.data;
    if (!data?.length) throw new Error("the file was removed");
    bytes.set(data, offset);
    offset += data.length;
  }
  if (hex(await sha256(bytes)) !== hex(info.sha256))
    throw new Error("the file is damaged: ask its sender for it");
  return bytes;
}

/**
 * Hands a file to the browser's downloads, with a type that it does not display.
 * @param {string} name
 * @param {Bytes} bytes
 */
export function save(name, bytes) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  link.download = safeName(name);
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), SAVE_MS);
}
