// Transactions in IndexedDB, which succeed only if each of their requests has. WebKit completes one
// in spite of a failed write if it is committed before that write's result.

/** @typedef {Record<"values" | "outbox" | "drafts" | "copy", ReturnType<typeof checked>>} Stores */
/** @typedef {IDBValidKey | IDBKeyRange} Keys */

const STORES = ["values", "outbox", "drafts"];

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
/** The removal of the saved copy from a full storage. @type {Promise<boolean> | undefined} */
let makingRoom;

document.addEventListener("freeze", suspend);
// WebKit also freezes a page that it keeps for the Back button, but has no event "freeze".
addEventListener("pagehide", ({ persisted }) => persisted && suspend());

function suspend() {
  resumed = new Promise((resolve) => {
    document.addEventListener("resume", resolve, { once: true });
    addEventListener("pageshow", resolve, { once: true });
  });
  uncommitted.forEach(abort);
}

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
 * @param {IDBObjectStore} store
 * @param {Promise<unknown>[]} results Gets that of each request.
 * @param {IDBKeyRange} [all] The part of the store that is meant if no keys are given.
 */
function checked(store, results, all) {
  /** @type {typeof result} */
  const track = (request) => {
    const promise = result(request);
    results.push(promise);
    // One failure aborts all other requests, and is the one that is reported.
    promise.catch(() => {});
    return promise;
  };
  return {
    /** @param {Keys} key */
    get: (key) => track(store.get(key)),
    /** @param {Keys} [keys] */
    getAll: (keys = all) => track(store.getAll(keys)),
    /** @param {Keys} [keys] */
    keys: (keys = all) => track(store.getAllKeys(keys)),
    /** @param {Keys} [keys] */
    count: (keys = all) => track(store.count(keys)),
    /** @param {unknown} value */
    add: (value) => void track(store.add(value)),
    /** @param {unknown} value @param {IDBValidKey} [key] */
    put: (value, key) => void track(store.put(value, key)),
    /** @param {Keys} keys */
    delete: (keys) => void track(store.delete(keys)),
    clear: () => void track(all ? store.delete(all) : store.clear()),
  };
}

/** Removes the saved copy, and returns whether there was one. */
export const dropCopy = () =>
  attempt("strict", async ({ copy }) => {
    const exists = (await copy.count()) > 0;
    if (exists) copy.clear();
    return exists;
  });

/**
 * Resolves once the transaction is committed. `work` may await nothing but its requests, and in
 * the mode "readonly" makes all of them before that. If the storage is full, the saved copy makes
 * room, and `work` runs again.
 * @template T
 * @param {"readonly" | "relaxed" | "strict"} mode With "strict", the commit is synced.
 * @param {(stores: Stores) => T | Promise<T>} work
 */
export async function transact(mode, work) {
  try {
    // Writes that are repeated stay ahead of later ones.
    if (makingRoom) await makingRoom;
    return await attempt(mode, work).catch(async (error) => {
      if (error.name !== "QuotaExceededError") throw error;
      makingRoom ??= dropCopy()
        .catch(() => false)
        .finally(() => (makingRoom = undefined));
      // If there is no copy, another tab may have removed it just now.
      await makingRoom;
      return attempt(mode, work);
    });
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
    // After a phone has slept, only a new connection to the database works.
    database = undefined;
    const advice = error.name === "QuotaExceededError" ? "free some space" : "try again";
    throw new Error(`the browser's storage has failed (${error.name}): ${advice}`, {
      cause: error,
    });
  }
}

/**
 * @template T
 * @param {"readonly" | "relaxed" | "strict"} mode
 * @param {(stores: Stores) => T | Promise<T>} work
 */
async function attempt(mode, work) {
  const opened = await (database ??= open());
  await resumed;
  const transaction =
    mode === "readonly"
      ? opened.transaction(STORES)
      : opened.transaction(STORES, "readwrite", { durability: mode });
  const committed = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error ?? new DOMException("", "AbortError"));
  });
  const [value] = await Promise.all([commitOrAbort(transaction, work), committed]);
  return value;
}

/**
 * @template T
 * @param {IDBTransaction} transaction
 * @param {(stores: Stores) => T | Promise<T>} work
 */
async function commitOrAbort(transaction, work) {
  /** @type {Promise<unknown>[]} */
  const results = [];
  const [values, outbox, drafts] = STORES.map((name) => transaction.objectStore(name));
  const stores = {
    values: checked(values, results),
    outbox: checked(outbox, results),
    // The saved copy shares the drafts' store, which a logout in version 0.3.0 clears too. Its
    // keys are arrays, which sort after all strings.
    drafts: checked(drafts, results, IDBKeyRange.upperBound([], true)),
    copy: checked(drafts, results, IDBKeyRange.lowerBound([])),
  };
  uncommitted.add(transaction);
  try {
    const value = work(stores);
    if (transaction.mode !== "readonly") {
      await value;
      await Promise.all(results);
    }
    // From here on, the transaction ends without this tab.
    transaction.commit();
    return value;
  } catch (error) {
    abort(transaction);
    throw transaction.error ?? error;
  } finally {
    uncommitted.delete(transaction);
  }
}
