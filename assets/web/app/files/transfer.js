// Prepares a file for the outbox, and fetches the file of a message.

import { LIMITS } from "../generated.js";
import { storeContent } from "../client/contents.js";
import { OPEN_PARTS } from "../client/file-parts.js";
import { pause } from "../client/time.js";
import { hex, sha256 } from "../protocol/bytes.js";
import { Code, hasCode } from "../protocol/codes.js";
import { safeName, sizeInWords } from "../text/file-line.js";
import { checksum } from "./checksum.js";
import { loadImage } from "./images.js";
import { withoutPosition } from "./position.js";

/** @import { FileInfo, MessageId } from "../generated.js" */
/** @import { Client, Reader } from "../client/client.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/**
 * Gets the file's beginning as far as it has no gap. If it rejects, the download ends.
 * @typedef {(received: number, total: number, beginning: Bytes) => unknown} OnProgress
 */
/** With a limit, only so many bytes are read. @typedef {Reader & {onProgress: OnProgress, limit?: number}} Transfer */

/** Browsers hash a file only as a whole, in memory. */
const LARGEST = 256 << 20;
/** A shorter stripe is not worth a request. */
const LEAST_STRIPE = 4096;
const UNREACHABLE_RETRY_MS = 1000;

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
 * While the file's cluster does not answer, all reads wait for one request for its description.
 * Their own requests would keep the window from all other files.
 * @param {Client} client
 * @param {MessageId} message
 * @param {Reader} reader
 */
function rangeReader(client, message, reader) {
  /** @type {Promise<unknown> | undefined} */
  let reachable;
  const onDelay = (/** @type {unknown} */ why) => {
    reader.onDelay(why);
    if (hasCode(why, Code.UNREACHABLE)) throw why;
  };
  return async (/** @type {number} */ offset, /** @type {number} */ length) => {
    const range = { message, offset: BigInt(offset), length };
    for (;;) {
      try {
        return await client.read({ fetchFile: { range } }, { ...reader, onDelay });
      } catch (error) {
        if (!hasCode(error, Code.UNREACHABLE)) throw error;
      }
      reachable ??= pause(UNREACHABLE_RETRY_MS, reader.signal)
        .then(() => describe(client, message, reader))
        .finally(() => (reachable = undefined));
      await reachable;
    }
  };
}

/**
 * Reads the file in equal stripes, each with one open request. The tab with the connection cuts
 * each request to what suits the line. Continues on another server if the connection is lost.
 * @param {Client} client
 * @param {{message: MessageId, info: FileInfo}} file
 * @param {Transfer} transfer
 */
export async function download(client, { message, info }, { onProgress, limit, ...reader }) {
  const size = Math.min(Number(info.size), limit ?? Infinity);
  checkSize(info.name, size);
  const bytes = new Uint8Array(size);
  const failed = new AbortController();
  const read = rangeReader(client, message, {
    ...reader,
    signal: AbortSignal.any([reader.signal, failed.signal]),
  });
  let received = 0;
  let gapless = 0;
  /** @type {(offset: number, end: number) => Promise<void>} */
  const readStripe = async (offset, end) => {
    while (offset < end) {
      const { fetchedFile } = await read(offset, end - offset);
      failed.signal.throwIfAborted();
      const data = fetchedFile?.part?.data;
      if (!data?.length) throw new Error("the file was removed");
      bytes.set(data, offset);
      if (offset === gapless) gapless += data.length;
      offset += data.length;
      received += data.length;
      await onProgress(received, size, bytes.subarray(0, gapless));
    }
  };
  const unit = client.hasFilePieces ? LEAST_STRIPE : LIMITS.fileChunk;
  const length = Math.ceil(bytes.length / OPEN_PARTS / unit) * unit;
  const stripes = [];
  for (let offset = 0; offset < bytes.length; offset += length)
    stripes.push(readStripe(offset, Math.min(offset + length, bytes.length)));
  await Promise.all(stripes).finally(() => failed.abort());
  if (size >= info.size && hex(await checksum(bytes, reader.signal)) !== hex(info.sha256))
    throw new Error("the file is damaged: ask its sender for it");
  return bytes;
}
