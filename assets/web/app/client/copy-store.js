// Stores the offline cache: a head, the user directory, and one record for each conversation.
//
// The head names the only writer. Whatever removes the copy removes the head with it, so neither a
// late write nor another tab can bring the copy back.

import { hex, historyKey } from "../protocol/bytes.js";
import { transact } from "./database.js";

/** @import { Conversation, Details, Person, Run } from "../generated.js" */
/** @import { Stores } from "./database.js" */
/** @import { Device } from "./storage.js" */
/**
 * @typedef {object} Head
 * @property {string} owner
 * @property {string} writer
 * @property {bigint} features Those of the last server.
 * @property {number} atMs When the writer last had a server.
 */
/**
 * @typedef {object} Description
 * @property {Conversation} info
 * @property {Details} [details]
 * @property {Person[]} people
 * @property {number} [behindSinceMs] Messages from after this time are missing.
 */
/**
 * @typedef {object} Kept
 * @property {Run[]} runs Of one message each, in order: old pins with their changes, then the range.
 * @property {bigint} from
 * @property {bigint} to
 * @property {bigint} floor The range never grows below this seq.
 * @property {bigint[]} fetchedPins Their seqs, also if they were missing or too large.
 */
/** @typedef {{description: Description, kept: Kept}} CopyRecord */
/** @typedef {{head: Head, records: CopyRecord[], directory?: Person[]}} StoredCopy */

/** A copy in another format is dropped, and filled again. */
const FORMAT = 1;
const HEAD = ["head"];
/** Sorts before the head, because version 0.4.0 reads all later keys as records. */
const DIRECTORY = ["directory"];

/** @param {bigint} id */
const keyOf = (id) => ["record", String(id)];

/** @param {Pick<Device, "id" | "cluster" | "account">} device */
export const ownerOf = ({ id, cluster, account }) =>
  `${FORMAT} ${hex(id)} ${cluster && historyKey(cluster.id, cluster.generation, account?.user)}`;

/**
 * Removes a copy that is not that of the present login and history. Version 0.3.0 leaves one
 * behind when its device is revoked.
 * @param {Stores} stores
 */
async function check({ values, copy }) {
  /** @type {[Device | undefined, boolean | undefined, Head | undefined]} */
  const [device, keepsCopy, head] = await Promise.all([
    values.get("device"),
    values.get("keepsCopy"),
    copy.get(HEAD),
  ]);
  const owner = device?.token && keepsCopy ? ownerOf(device) : undefined;
  const isValid = head?.owner === owner;
  if (!isValid) copy.clear();
  return { keepsCopy, owner, head: isValid ? head : undefined };
}

/** @type {(stores: Stores) => Promise<CopyRecord[]>} */
const recordsIn = ({ copy }) => copy.getAll(IDBKeyRange.lowerBound(HEAD, true));

export const checkCopy = () => transact("relaxed", check);

/**
 * @param {string} owner
 * @returns {Promise<StoredCopy | undefined>}
 */
export const loadCopy = (owner) =>
  transact("relaxed", async (stores) => {
    const { head } = await check(stores);
    if (head?.owner !== owner) return undefined;
    const [records, directory] = await Promise.all([recordsIn(stores), stores.copy.get(DIRECTORY)]);
    return { head, records, directory };
  });

/**
 * Becomes the writer, if this owner is to have a copy.
 * @param {string} owner
 * @returns {Promise<StoredCopy | undefined>}
 */
export const claimCopy = (owner) =>
  transact("relaxed", async (stores) => {
    const found = await check(stores);
    if (found.owner !== owner) return undefined;
    const first = { owner, features: 0n, atMs: Date.now() };
    const head = { ...(found.head ?? first), writer: crypto.randomUUID() };
    stores.copy.put(head, HEAD);
    return { head, records: await recordsIn(stores) };
  });

/**
 * Returns false if the copy was removed, or has another writer.
 * @param {Head} head
 * @param {Map<bigint, CopyRecord | undefined>} changes
 * @param {Person[]} [directory] Missing if it has not changed.
 */
export const writeCopy = (head, changes, directory) =>
  transact("relaxed", async (stores) => {
    if ((await check(stores)).head?.writer !== head.writer) return false;
    stores.copy.put(head, HEAD);
    if (directory) stores.copy.put(directory, DIRECTORY);
    for (const [id, record] of changes) {
      if (record) stores.copy.put(record, keyOf(id));
      else stores.copy.delete(keyOf(id));
    }
    return true;
  });
