// Stores the device, its unsent messages, drafts and addresses. copy-store.js has the history.
// The device's ID and its send numbers share a database, so they can only be lost together.
// Drafts and unsent messages belong to the stored device's account.

import { userKey } from "../protocol/bytes.js";
import { checkContent, clearContents, filesOf, releaseContents } from "./contents.js";
import { transact } from "./database.js";

/** @import { MessageId, UserId } from "../generated.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/** @import { TypedName } from "../text/emoji.js" */
/** @import { Stores } from "./database.js" */
/** @typedef {import("./contents.js").Attachment} Attachment */

/**
 * @typedef {object} Device
 * @property {Bytes} id
 * @property {bigint} nextNumber
 * @property {CryptoKeyPair} [keys] Missing in browsers without Ed25519.
 * @property {Bytes} [token] Missing while it is logged out.
 * @property {boolean} [hasEarlierLogin] It had another token before, which may have been revoked.
 * @property {{user: UserId, name: string}} [account]
 * @property {{id: Bytes, generation: bigint, name: string}} [cluster]
 */
/**
 * @typedef {object} Unsent
 * @property {number} [key] Rises in the order of writing.
 * @property {string} place The key of its conversation.
 * @property {string} title The name of its conversation.
 * @property {{conversation?: bigint, user?: UserId}} to
 * @property {number} kind
 * @property {string} text
 * @property {MessageId} [refersTo]
 * @property {boolean} [isUnquoted] `refersTo` is the root of its thread, which it does not quote.
 * @property {boolean} [mustPage] Sent with /urgent: the servers reject it if it pages nobody.
 * @property {Attachment} [file]
 * @property {number} [writtenAtMs] By the browser's clock. Versions up to 0.4.0 did not store it.
 * @property {number} [retriedAtMs] When the user last asked to send it.
 * @property {boolean} [isOverdue] It has waited too long, or for an unknown time. Has a `failure`.
 * @property {bigint} [number] Stored before it is first sent.
 * @property {boolean} [isAccepted] The cluster that owns its room has not ordered it yet.
 * @property {string} [failure] It is sent again only if the user asks for that.
 */
/**
 * @typedef {object} Subject
 * @property {"reply" | "edit"} mode
 * @property {MessageId} id
 * @property {string} label
 * @property {string} before With the next three, the draft that returns after an edit.
 * @property {boolean} [wasLiteral]
 * @property {TypedName[]} [typedNames]
 * @property {Subject} [reply]
 * @property {string} [marker] Begins the edited message, if that is urgent.
 * @property {string} [fileLine] Ends the edited message.
 */
/**
 * @typedef {object} Attached
 * @property {string} name
 * @property {number} size
 * @property {"clipboard" | "dropped" | "chosen" | "text"} source
 * @property {Attachment} [file] Missing until it is read.
 * @property {string} [problem]
 * @property {boolean} [mayKeepLocation] GPS data may remain in it.
 */
/**
 * @typedef {object} Draft Version 0.3.0 stored only text and subject.
 * @property {string} text
 * @property {Subject} [subject]
 * @property {string} [id] The same in all its versions.
 * @property {boolean} [isLiteral] Its leading slash was not typed, and begins no command.
 * @property {TypedName[]} [typedNames] They become emoji once the list of those has loaded.
 * @property {Attached[]} [attached]
 * @property {Attachment[]} [files] Those of `attached`, whose bytes must stay.
 */
/** @typedef {{put?: [string, Draft][], remove?: string[]}} DraftChange */
/**
 * @typedef {{key: string, title: string, id?: bigint, other?: UserId, closedAt?: bigint,
 *   read?: bigint}} Listed
 */
/**
 * @typedef {object} Bookmarks
 * @property {string} owner
 * @property {Map<string, {seq: bigint, offset?: number, read: bigint, atMs: number}>} places
 * @property {Record<string, boolean | undefined>} folded
 * @property {Map<string, number>} [mutes] Has the time at which each mute ends.
 */
/**
 * @typedef {{device: Device, urls: string[], areFarApart: boolean, keepsCopy: boolean,
 *   conversations: Listed[], wantsPush: boolean,
 *   recentEmoji: string[], bookmarks: Bookmarks}} Values
 */
/** @typedef {{device: Device | undefined, outbox: Unsent[]}} Stored */

const OUTBOX_ENTRIES = 1000;

export class DraftChanged extends Error {
  constructor() {
    super("another tab has sent or changed this draft");
  }
}

/**
 * A tab may not have heard yet that its user has left.
 * @param {Stores} stores
 * @param {string} user
 */
export async function checkOwner({ values }, user) {
  /** @type {Device | undefined} */
  const device = await values.get("device");
  if (!device?.account || userKey(device.account.user) !== user)
    throw new Error("this browser does not have your account any more: log in again");
}

/**
 * @template {keyof Values} K
 * @param {K} key
 * @returns {Promise<Values[K] | undefined>}
 */
export const load = (key) => transact("readonly", ({ values }) => values.get(key));

/**
 * @template {Exclude<keyof Values, "device">} K
 * @param {K} key
 * @param {Values[K]} value
 */
export const save = (key, value) => transact("relaxed", ({ values }) => values.put(value, key));

/**
 * Changes only the read markers of the stored list, since another tab may have changed the rest.
 * @param {Listed[]} listed
 */
export const saveMarkers = (listed) =>
  transact("relaxed", async ({ values }) => {
    const markers = new Map(listed.map(({ key, read }) => [key, read]));
    /** @type {Listed[] | undefined} */
    const stored = await values.get("conversations");
    const updated = stored?.map((one) => ({ ...one, read: markers.get(one.key) }));
    if (updated) values.put(updated, "conversations");
  });

/**
 * Begins anew with or without a saved copy. The choice outlasts a logout, for a shared computer.
 * @param {boolean} keepsCopy
 */
export const chooseCopy = (keepsCopy) =>
  transact("strict", ({ values, copy }) => {
    copy.clear();
    values.put(keepsCopy, "keepsCopy");
  });

/** @returns {Promise<Unsent[]>} */
export const loadOutbox = () => transact("readonly", ({ outbox }) => outbox.getAll());

/**
 * Changes device and outbox together. `edit` replaces the objects that it changes.
 * @template T
 * @param {(stored: Stored) => T} edit
 */
export const change = (edit) =>
  transact("strict", async (stores) => {
    /** @type {[Device | undefined, Unsent[]]} */
    const [device, outbox] = await Promise.all([
      stores.values.get("device"),
      stores.outbox.getAll(),
    ]);
    const stored = { device, outbox };
    const value = edit(stored);
    if (stored.device !== device) stores.values.put(stored.device, "device");
    if (device?.token && !stored.device?.token) stores.copy.clear();
    const before = new Set(outbox);
    const kept = new Set(stored.outbox.map((entry) => entry.key));
    const removed = outbox.filter(({ key }) => !kept.has(key));
    for (const { key } of removed) if (key) stores.outbox.delete(key);
    for (const entry of stored.outbox) if (!before.has(entry)) stores.outbox.put(entry);
    await releaseContents(stores, filesOf(removed));
    return value;
  });

/**
 * Adds messages, and in the same step removes the drafts that they were, which must still exist.
 * @param {string} user
 * @param {Unsent[]} entries
 * @param {DraftChange} [drafts]
 */
export const addToOutbox = (user, entries, drafts = {}) =>
  transact("strict", async (stores) => {
    const [count, found] = await Promise.all([
      stores.outbox.count(),
      Promise.all((drafts.remove ?? []).map(stores.drafts.count)),
      checkOwner(stores, user),
    ]);
    if (count + entries.length > OUTBOX_ENTRIES) {
      throw new Error(`${OUTBOX_ENTRIES} messages are unsent already: wait, or discard some`);
    }
    if (found.includes(0)) throw new DraftChanged();
    for (const file of filesOf(entries)) await checkContent(stores, file);
    for (const entry of entries) stores.outbox.add(entry);
    await applyToDrafts(stores, drafts);
  });

/**
 * Replaces a failed message with a draft, in one step.
 * @param {string} user
 * @param {Unsent} entry
 * @param {[string, Draft]} draft With its key.
 */
export const moveToDrafts = (user, { key = 0 }, draft) =>
  transact("strict", async (stores) => {
    /** @type {[Unsent | undefined, void]} */
    const [entry] = await Promise.all([stores.outbox.get(key), checkOwner(stores, user)]);
    if (!entry?.failure || entry.number !== undefined)
      throw new Error("another tab has sent or removed this message");
    stores.outbox.delete(key);
    await applyToDrafts(stores, { put: [draft] });
  });

/**
 * @param {Stores} stores
 * @param {DraftChange} change
 */
async function applyToDrafts(stores, { put = [], remove = [] }) {
  const replaced = [...remove, ...put.map(([key]) => key)].map(stores.drafts.get);
  for (const key of remove) stores.drafts.delete(key);
  for (const [key, draft] of put) stores.drafts.put(draft, key);
  await releaseContents(stores, filesOf(await Promise.all(replaced)));
}

/**
 * @param {string} user
 * @param {DraftChange} change
 */
export const changeDrafts = (user, change) =>
  transact("relaxed", async (stores) => {
    await Promise.all([checkOwner(stores, user), applyToDrafts(stores, change)]);
  });

/**
 * All drafts, each after its key.
 * @param {string} user
 * @returns {Promise<[string, Draft][]>}
 */
export const loadDrafts = (user) =>
  transact("readonly", async (stores) => {
    const [keys, drafts] = await Promise.all([
      stores.drafts.keys(),
      stores.drafts.getAll(),
      checkOwner(stores, user),
    ]);
    return keys.map((key, index) => [String(key), drafts[index]]);
  });

export const countDrafts = () => transact("readonly", ({ drafts }) => drafts.count());

/**
 * Removes all of the user's. The servers' addresses stay, since this page's own may be down.
 * @param {Device} [device] Takes the place of the stored one.
 */
export const forgetUser = (device) =>
  transact("strict", (stores) => {
    stores.outbox.clear();
    stores.drafts.clear();
    stores.copy.clear();
    clearContents(stores);
    stores.values.delete("conversations");
    stores.values.delete("bookmarks");
    stores.values.delete("recentEmoji");
    stores.values.delete("wantsPush");
    if (device) stores.values.put(device, "device");
    else stores.values.delete("device");
  });
