// The browser's storage, its owner, and the lock of its tabs.

import { disk } from "../support/fake-browser.js";

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { beforeEach, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Client } from "../../../assets/web/app/client/client.js";
import {
  readContent,
  storeContent,
  sweepContents,
} from "../../../assets/web/app/client/contents.js";
import { transact } from "../../../assets/web/app/client/database.js";
import { countUnfinished, logIn } from "../../../assets/web/app/client/login.js";
import { Session } from "../../../assets/web/app/client/session.js";
import * as storage from "../../../assets/web/app/client/storage.js";
import { randomId, userKey } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Feature } from "../../../assets/web/app/protocol/codes.js";
import { FakeCluster, ID } from "../support/fake-cluster.js";

const accountOf = (name, number) => ({ name, user: { cluster: ID, number } });
const DEVICE = {
  id: ID,
  nextNumber: 1n,
  token: ID,
  account: accountOf("ann", 1n),
  cluster: { id: ID, generation: 1n },
};
const ANN = userKey(DEVICE.account.user);
const BYTES = new Uint8Array(randomBytes(1500 << 10));

const attach = () => storeContent({ name: "log", size: BigInt(BYTES.length) }, BYTES);
const storedParts = () =>
  transact("readonly", ({ values }) => values.count(IDBKeyRange.lowerBound([])));

async function reset() {
  disk.fails = () => false;
  await storage.forgetUser(DEVICE);
  await storage.changeDrafts(ANN, { put: [["ops", { text: "a draft" }]] });
  await storage.addToOutbox(ANN, [{ text: "unsent" }]);
}

beforeEach(reset);

test("a write that fails without aborting its transaction is noticed, and undoes the others", async (t) => {
  const { add } = IDBObjectStore.prototype;
  t.mock.method(IDBObjectStore.prototype, "add", function (value) {
    const request = add.call(this, value);
    request.addEventListener("error", (event) => event.preventDefault());
    return request;
  });
  const [{ key }] = await storage.loadOutbox();
  await assert.rejects(
    storage.addToOutbox(ANN, [{}, { key }], { remove: ["ops"] }),
    /ConstraintError/,
  );
  assert.deepEqual(await countUnfinished(), { drafts: 1, unsent: 1 });
});

test("a file stays exactly as long as a draft or a message names it", async () => {
  const file = await attach();
  await storage.changeDrafts(ANN, { put: ["one", "two"].map((key) => [key, { files: [file] }]) });
  await storage.addToOutbox(ANN, [{ file }], { remove: ["one"] });
  await storage.changeDrafts(ANN, { remove: ["two"] });
  assert.equal(
    Buffer.compare(await readContent(file, 1_000_000, Infinity), BYTES.subarray(1_000_000)),
    0,
  );
  await storage.change((stored) => (stored.outbox = []));
  assert.equal(await storedParts(), 0);
  await assert.rejects(storage.addToOutbox(ANN, [{ file }]), /attach it again/);
});

test("no bytes are left of a file that did not fit, was abandoned, or whose user has left", async (t) => {
  let writes = 0;
  disk.isFull = () => [2, 3].includes(++writes);
  await assert.rejects(attach(), /free some space/);
  assert.equal(await storedParts(), 0);

  await attach();
  await storage.addToOutbox(ANN, [{ file: await attach() }]);
  await sweepContents();
  assert.equal(await storedParts(), 4);
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() + 24 * 3_600_000 });
  await sweepContents();
  assert.equal(await storedParts(), 2);
  await storage.forgetUser();
  assert.equal(await storedParts(), 0);
});

test("a tab of the previous user neither reads, writes nor sends", async () => {
  await storage.forgetUser({ ...DEVICE, id: randomId(), account: accountOf("ben", 2n) });
  await assert.rejects(storage.loadDrafts(ANN), /log in again/);
  await assert.rejects(storage.changeDrafts(ANN, { put: [["ops", {}]] }), /log in again/);
  await assert.rejects(storage.addToOutbox(ANN, [{}]), /log in again/);
  assert.deepEqual(await countUnfinished(), { drafts: 0, unsent: 0 });

  const greeted = new FakeCluster(() => false).connect();
  const frames = [{ ready: { sends: [] } }];
  greeted.connection.next = async () => frames.pop() ?? assert.fail("the session has begun");
  await assert.rejects(new Session(greeted, DEVICE, () => {}).run(), { code: Code.DISCONNECTED });
});

test("a password login is signed only for a server that has the second factor", async () => {
  // The fake browser replaces `generateKey`, so this calls the original.
  const keys = await SubtleCrypto.prototype.generateKey.call(crypto.subtle, "Ed25519", false, [
    "sign",
  ]);
  const device = { ...DEVICE, keys };
  const signatureFor = async (features) => {
    let signature;
    const welcome = { cluster: ID, generation: 1n, challenge: ID, features };
    await logIn(
      device,
      { kind: "password", name: "ann", password: "" },
      welcome,
      async (request) => {
        signature = request.login.factor?.signature;
        return DEVICE.account;
      },
    );
    return signature;
  };
  assert.equal((await signatureFor(Feature.SECOND_FACTOR)).length, 64);
  assert.equal(await signatureFor(0n), undefined);
});

for (const kind of ["password", "register", "link"]) {
  test(`a login of the kind "${kind}" gives nobody the texts of another user`, async () => {
    const attempt = async (account, generation, agrees) => {
      await reset();
      const device = kind === "link" ? { id: randomId() } : DEVICE;
      const credentials = { kind, password: "", mayReplace: async () => agrees };
      const welcome = { cluster: ID, generation, features: 0n };
      await logIn(device, credentials, welcome, async () => account).catch((error) =>
        assert.equal(error.code, Code.DEVICE_TAKEN),
      );
      const { drafts, unsent } = await countUnfinished();
      return [(await storage.load("device")).account.name, drafts + unsent];
    };
    assert.deepEqual(await attempt(accountOf("renamed", 1n), 1n, false), ["renamed", 2]);
    assert.deepEqual(await attempt(accountOf("ben", 2n), 1n, false), ["ann", 2]);
    assert.deepEqual(await attempt(accountOf("ben", 2n), 1n, true), ["ben", 0]);
    // A recovery has lost ann, and ben has got her ID.
    assert.deepEqual(await attempt(accountOf("ben", 1n), 2n, false), ["ann", 2]);
  });
}

test("a lock that is refused is requested again only after a pause", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  for (const name of ["AbortError", "InvalidStateError"]) {
    let requests = 0;
    const request = () =>
      ++requests < 3 ? Promise.reject(new DOMException("", name)) : new Promise(() => {});
    Object.defineProperty(globalThis, "navigator", {
      value: { locks: { request } },
      configurable: true,
    });
    new Client(() => {}).logIn({});
    for (const expected of [1, 2, 3]) {
      await setImmediate();
      assert.equal(requests, expected);
      t.mock.timers.runAll();
    }
  }
});
