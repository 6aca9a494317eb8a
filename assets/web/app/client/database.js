// Transactions in IndexedDB, which succeed only if each of their requests has. WebKit completes one
// in spite of a failed write if it is committed before that write's result.

/** @typedef {Record<"values" | "outbox" | "drafts", ReturnType<typeof checked>>} Stores */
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
 * @param {IDBObjectStore} store
 * @param {Promise<unknown>[]} results Gets that of each request.
 */
function checked(store, results) {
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
    getAll: (keys) => track(store.getAll(keys)),
    /** @param {Keys} [keys] */
    keys: (keys) => track(store.getAllKeys(keys)),
    /** @param {Keys} [keys] */
    count: (keys) => track(store.count(keys)),
    /** @param {unknown} value */
    add: (value) => void track(store.add(value)),
    /** @param {unknown} value @param {IDBValidKey} [key] */
    put: (value, key) => void track(store.put(value, key)),
    /** @param {Keys} keys */
    delete: (keys) => void track(store.delete(keys)),
    clear: () => void track(store.clear()),
  };
}

/**
 * Resolves once the transaction is committed. `work` may await nothing but its requests, and in
 * the mode "readonly" makes all of them before that.
 * @template T
 * @param {"readonly" | "relaxed" | "strict"} mode With "strict", the commit is synced.
 * @param {(stores: Stores) => T | Promise<T>} work
 */
export async function transact(mode, work) {
  try {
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
 * @param {IDBTransaction} transaction
 * @param {(stores: Stores) => T | Promise<T>} work
 */
async function commitOrAbort(transaction, work) {
  /** @type {Promise<unknown>[]} */
  const results = [];
  const [values, outbox, drafts] = STORES.map((name) =>
    checked(transaction.objectStore(name), results),
  );
  uncommitted.add(transaction);
  try {
    const value = work({ values, outbox, drafts });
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
