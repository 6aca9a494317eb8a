// The browser APIs of the page's client, with a disk that fails and a clock that the test moves.
// Import this before the page's modules.

import "fake-indexeddb/auto";

export const clock = { ms: 0 };
performance.now = () => clock.ms;
globalThis.document = new EventTarget();
globalThis.addEventListener = () => {};
globalThis.BroadcastChannel = class {
  postMessage() {}
};
// Keys are made on another thread, which would make the order of events differ between runs.
crypto.subtle.generateKey = () => Promise.reject(new DOMException("", "NotSupportedError"));

const open = new Set();

export const disk = {
  /** These two decide for each write. */
  fails: () => false,
  isFull: () => false,
  /** The number of transactions that a loss of power could undo after their commit. */
  unsynced: 0,
  /** Rolls back all transactions that have not reached the disk. */
  abort() {
    for (const transaction of open) transaction.abort();
  },
};

const { transaction: begin } = IDBDatabase.prototype;
IDBDatabase.prototype.transaction = function (...parameters) {
  const transaction = begin.apply(this, parameters);
  if (transaction.mode === "versionchange") return transaction;
  if (transaction.mode === "readwrite" && transaction.durability !== "strict") disk.unsynced++;
  open.add(transaction);
  transaction.addEventListener("complete", () => open.delete(transaction));
  transaction.abort = () => {
    open.delete(transaction);
    IDBTransaction.prototype.abort.call(transaction);
  };
  // It commits by itself after its last request, and can fail until then.
  transaction.commit = () => {};
  return transaction;
};

for (const name of ["add", "put", "delete"]) {
  const write = IDBObjectStore.prototype[name];
  IDBObjectStore.prototype[name] = function (...parameters) {
    if (disk.fails()) throw new DOMException("broken", "UnknownError");
    if (disk.isFull()) throw new DOMException("full", "QuotaExceededError");
    return write.apply(this, parameters);
  };
}
