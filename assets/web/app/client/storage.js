// What the browser keeps: the device, its unsent messages, drafts and addresses, but no history.
// The device's ID and its send numbers share a database, so they can only be lost together.

/** @import { FileInfo, MessageId, UserId } from "../generated.js" */
/** @import { Bytes } from "../protocol/bytes.js" */

/**
 * @typedef {object} Device
 * @property {Bytes} id
 * @property {bigint} nextNumber
 * @property {CryptoKeyPair} [keys] Missing in browsers without Ed25519.
 * @property {Bytes} [token] Missing while it is logged out.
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
 * @property {{id: Bytes, info: FileInfo, content: Blob, isUploaded: boolean}} [file]
 * @property {bigint} [number] Stored before it is first sent.
 * @property {boolean} [isAccepted] The cluster that owns its room has not ordered it yet.
 * @property {string} [failure] It is sent again only if the user asks for that.
 */
/** @typedef {{mode: "reply" | "edit", id: MessageId, label: string, before: string}} Subject */
/** @typedef {{text: string, subject?: Subject}} Draft */
/** @typedef {{key: string, title: string, id?: bigint, other?: UserId}} Listed */
/** @typedef {{device: Device, urls: string[], conversations: Listed[]}} Values */
/** @typedef {{device: Device | undefined, outbox: Unsent[]}} Stored */

const STORES = ["values", "outbox", "drafts"];
const OUTBOX_ENTRIES = 1000;

/** Sends "lost" when the browser has closed the database, as it does before it deletes one. */
export const storageEvents = new EventTarget();

/** @type {Promise<IDBDatabase> | undefined} */
let database;

/**
 * An open transaction of a frozen tab would block all other tabs.
 * @type {Set<IDBTransaction>}
 */
const uncommitted = new Set();
/** @type {Promise<unknown> | undefined} */
let resumed;

document.addEventListener("freeze", () => {
  resumed = new Promise((resolve) => document.addEventListener("resume", resolve, { once: true }));
  uncommitted.forEach(abort);
});

/** @param {IDBTransaction} transaction */
function abort(transaction) {
  try {
    transaction.abort();
  } catch {
    // It has ended already.
  }
}

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

async function open() {
  const request = indexedDB.open("rustchat", 1);
  request.onupgradeneeded = () => {
    request.result.createObjectStore("values");
    request.result.createObjectStore("outbox", { keyPath: "key", autoIncrement: true });
    request.result.createObjectStore("drafts");
  };
  const opened = await result(request);
  opened.onclose = opened.onversionchange = () => {
    opened.close();
    database = undefined;
    storageEvents.dispatchEvent(new Event("lost"));
  };
  return opened;
}

/**
 * Resolves once the transaction is committed. `work` may await nothing but its requests, and make
 * further ones after that only in the mode "strict".
 * @template T
 * @param {"readonly" | "relaxed" | "strict"} mode With "strict", the commit is synced.
 * @param {(transaction: IDBTransaction) => T | Promise<T>} work
 */
async function transact(mode, work) {
  try {
    const opened = await (database ??= open());
    await resumed;
    const transaction =
      mode === "readonly"
        ? opened.transaction(STORES)
        : opened.transaction(STORES, "readwrite", { durability: mode });
    const committed = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error ?? new Error("it was aborted"));
    });
    const workOrAbort = async () => {
      uncommitted.add(transaction);
      try {
        const value = work(transaction);
        // From here on, the transaction ends without this tab.
        if (mode === "strict") await value;
        transaction.commit();
        return value;
      } catch (error) {
        abort(transaction);
        throw error;
      } finally {
        uncommitted.delete(transaction);
      }
    };
    const [value] = await Promise.all([workOrAbort(), committed]);
    return value;
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
    // After a phone has slept, only a new connection to the database works.
    database = undefined;
    throw new Error(`the browser's storage has failed (${error.name})`, { cause: error });
  }
}

/**
 * @template {keyof Values} K
 * @param {K} key
 * @returns {Promise<Values[K] | undefined>}
 */
export const load = (key) => transact("readonly", (t) => result(t.objectStore("values").get(key)));

/**
 * @template {Exclude<keyof Values, "device">} K
 * @param {K} key
 * @param {Values[K]} value
 */
export const save = (key, value) =>
  transact("relaxed", (t) => t.objectStore("values").put(value, key));

/** @returns {Promise<Unsent[]>} */
export const loadOutbox = () =>
  transact("readonly", (t) => result(t.objectStore("outbox").getAll()));

/**
 * Changes device and outbox together. `edit` replaces the objects that it changes.
 * @template T
 * @param {(stored: Stored) => T} edit
 */
export const change = (edit) =>
  transact("strict", async (transaction) => {
    const values = transaction.objectStore("values");
    const entries = transaction.objectStore("outbox");
    /** @type {[Device | undefined, Unsent[]]} */
    const [device, outbox] = await Promise.all([
      result(values.get("device")),
      result(entries.getAll()),
    ]);
    const stored = { device, outbox };
    const value = edit(stored);
    if (stored.device !== device) values.put(stored.device, "device");
    const before = new Set(outbox);
    const kept = new Set(stored.outbox.map((entry) => entry.key));
    for (const { key } of outbox) if (key && !kept.has(key)) entries.delete(key);
    for (const entry of stored.outbox) if (!before.has(entry)) entries.put(entry);
    return value;
  });

/**
 * Adds messages, and in the same step removes the draft that they were.
 * @param {Unsent[]} entries
 * @param {string} [draft]
 */
export const addToOutbox = (entries, draft) =>
  transact("strict", async (transaction) => {
    const outbox = transaction.objectStore("outbox");
    /** @type {Device | undefined} */
    const device = await result(transaction.objectStore("values").get("device"));
    if (!device?.account) throw new Error("the browser has deleted this page's data: log in again");
    if ((await result(outbox.count())) + entries.length > OUTBOX_ENTRIES) {
      throw new Error(`${OUTBOX_ENTRIES} messages are unsent already: wait, or discard some`);
    }
    for (const entry of entries) outbox.add(entry);
    if (draft) transaction.objectStore("drafts").delete(draft);
  });

/**
 * @param {string} place
 * @returns {Promise<Draft | undefined>}
 */
export const loadDraft = (place) =>
  transact("readonly", (t) => result(t.objectStore("drafts").get(place)));

/**
 * @param {string} place
 * @param {Draft} draft
 */
export const saveDraft = (place, draft) =>
  transact("relaxed", (transaction) => {
    const drafts = transaction.objectStore("drafts");
    if (draft.text || draft.subject) drafts.put(draft, place);
    else drafts.delete(place);
  });

/**
 * Removes all of the user's. The servers' addresses stay, since this page's own may be down.
 * @param {Device} [device] Takes the place of the stored one.
 */
export const forgetUser = (device) =>
  transact("strict", (transaction) => {
    transaction.objectStore("outbox").clear();
    transaction.objectStore("drafts").clear();
    transaction.objectStore("values").delete("conversations");
    if (device) transaction.objectStore("values").put(device, "device");
    else transaction.objectStore("values").delete("device");
  });
