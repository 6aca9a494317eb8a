// The bytes of attached files, kept while a draft or an unsent message names them. They are no Blobs,
// which WebKit's private windows refuse. Each part has its own transaction, so no text waits for a
// whole file.

import { concat, hex, randomId } from "../protocol/bytes.js";
import { transact } from "./database.js";

/** @import { FileInfo } from "../generated.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/** @import { Stores } from "./database.js" */
/**
 * @typedef {object} Attachment
 * @property {Bytes} id That of its upload.
 * @property {FileInfo} info
 * @property {boolean} isUploaded
 * @property {number} [storedAtMs]
 * @property {string} [contentId]
 * @property {Blob} [content] Version 0.3.0 stored this instead of parts.
 */
/** @typedef {[storedAtMs: number, contentId: string, index: number]} PartKey */

/** Part of the stored format. */
export const PART_BYTES = 1 << 20;
/** A file that nothing names may be on its way into a draft of another tab for this long. */
const UNNAMED_MS = 60 * 60_000;

/** @type {(file: Attachment, index: number) => PartKey} */
const keyOf = ({ storedAtMs = 0, contentId = "" }, index) => [storedAtMs, contentId, index];

/** @param {Attachment} file */
const partsOf = (file) => IDBKeyRange.bound(keyOf(file, 0), keyOf(file, Infinity));

/** @param {number} ms */
const partsBefore = (ms) => IDBKeyRange.bound([-Infinity], [ms]);

/** @param {Attachment} file */
const missing = ({ info }) =>
  new Error(`“${info.name}” is not in this browser any more: remove it, and attach it again`);

/**
 * @param {FileInfo} info
 * @param {Bytes} bytes
 * @returns {Promise<Attachment>}
 */
export async function storeContent(info, bytes) {
  const id = randomId();
  const file = { id, info, isUploaded: false, storedAtMs: Date.now(), contentId: hex(id) };
  try {
    for (let index = 0; index * PART_BYTES < bytes.length; index++) {
      // A view would be stored with all of its buffer.
      const part = bytes.slice(index * PART_BYTES, (index + 1) * PART_BYTES);
      await transact("strict", async ({ values }) => {
        if (!(await values.get("device"))?.account) throw missing(file);
        values.put(part, keyOf(file, index));
      });
    }
  } catch (error) {
    await transact("strict", ({ values }) => values.delete(partsOf(file)));
    throw error;
  }
  return file;
}

/**
 * @param {Attachment} file
 * @param {number} offset
 * @param {number} length May reach beyond the end.
 */
export async function readContent(file, offset, length) {
  const end = Math.min(offset + length, Number(file.info.size));
  if (end <= offset) return concat([]);
  if (file.content) return new Uint8Array(await file.content.slice(offset, end).arrayBuffer());
  const first = Math.floor(offset / PART_BYTES);
  const last = Math.floor((end - 1) / PART_BYTES);
  const keys = IDBKeyRange.bound(keyOf(file, first), keyOf(file, last));
  const parts = await transact("readonly", ({ values }) => values.getAll(keys));
  if (parts.length <= last - first) throw missing(file);
  return concat(parts).subarray(offset - first * PART_BYTES, end - first * PART_BYTES);
}

/**
 * @param {Stores} stores
 * @param {Attachment} file
 */
export async function checkContent({ values }, file) {
  if ((await values.count(partsOf(file))) * PART_BYTES < file.info.size) throw missing(file);
}

/** @param {Stores} stores */
async function namedIds({ outbox, drafts }) {
  const records = (await Promise.all([outbox.getAll(), drafts.getAll()])).flat();
  return new Set(filesOf(records).map(({ contentId }) => contentId));
}

/** @param {({file?: Attachment, files?: Attachment[]} | undefined)[]} records */
export const filesOf = (records) => records.flatMap((one) => one?.file ?? one?.files ?? []);

/**
 * Removes those of these files that nothing names.
 * @param {Stores} stores
 * @param {Attachment[]} files
 */
export async function releaseContents(stores, files) {
  if (files.length === 0) return;
  const named = await namedIds(stores);
  for (const file of files) if (!named.has(file.contentId)) stores.values.delete(partsOf(file));
}

/** Removes files that never reached a draft, as when their tab was closed first. */
export const sweepContents = () =>
  transact("relaxed", async (stores) => {
    const named = await namedIds(stores);
    const old = await stores.values.keys(partsBefore(Date.now() - UNNAMED_MS));
    for (const key of /** @type {PartKey[]} */ (old)) {
      const [, contentId] = key;
      if (!named.has(contentId)) stores.values.delete(key);
    }
  });

/** @param {Stores} stores */
export const clearContents = ({ values }) => values.delete(partsBefore(Infinity));
