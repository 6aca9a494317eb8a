// Each message is sent once and in order. The page's own session, sender, uploads and storage run
// between a fake browser and a fake cluster.

import { clock, disk } from "../support/fake-browser.js";

import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Client } from "../../../assets/web/app/client/client.js";
import { storeContent } from "../../../assets/web/app/client/contents.js";
import { holdOverdue, resume, sendWindow } from "../../../assets/web/app/client/outbox.js";
import { Renewed, Session } from "../../../assets/web/app/client/session.js";
import * as storage from "../../../assets/web/app/client/storage.js";
import { toUtf8, userKey } from "../../../assets/web/app/protocol/bytes.js";
import { Kind } from "../../../assets/web/app/protocol/codes.js";
import { LIMITS } from "../generated.js";
import { FakeCluster, ID, LINKED_ROOM, ROOM } from "../support/fake-cluster.js";
import { forSeeds } from "../support/seeds.js";
import { numbered } from "../support/wait.js";

const CLUSTER = { id: ID, generation: 1n };
const ACCOUNT = { user: { cluster: ID, number: 1n }, name: "alice" };
const ALICE = userKey(ACCOUNT.user);
const DEVICE = { id: ID, nextNumber: 1n, token: ID, account: ACCOUNT, cluster: CLUSTER };
const STEP_MS = 25;
const FAULTY_STEPS = 1000;

async function entryOf({ text, conversation = ROOM, content }) {
  const file =
    content && (await storeContent({ name: "log", size: BigInt(content.length) }, toUtf8(content)));
  return { kind: Kind.TEXT, to: { conversation }, text, file };
}

/** In each step, the storage handles about one request, so faults strike between any two. */
class Simulation {
  hasFaults = true;
  /** The messages of which the user was told that they are stored. */
  written = [];
  writes = Promise.resolve();
  cluster = new FakeCluster(() => this.#fault(30));
  #client = new Client(() => this.#session?.sender?.pump());
  #session;
  #sessionEnd;
  #attempts = 0;
  #random;

  constructor(random) {
    this.#random = random;
    disk.fails = () => this.#fault(30);
    disk.unsynced = 0;
  }

  #fault(oneIn) {
    return this.hasFaults && this.#random(oneIn) === 0;
  }

  write() {
    const messages = numbered(`message ${++this.#attempts}`, 1 + this.#random(3)).map((text) => ({
      text,
      conversation: this.#random(4) === 0 ? LINKED_ROOM : ROOM,
      content: this.#random(8) === 0 ? text.padEnd(LIMITS.fileChunk + 100, text) : undefined,
    }));
    const write = async () => this.#client.write(ALICE, await Promise.all(messages.map(entryOf)));
    this.writes = this.writes.then(write).then(
      () => this.written.push(...messages),
      () => {},
    );
  }

  /** Presses "Send again" wherever the page offers it. Returns the length of the outbox. */
  async retry() {
    const outbox = await storage.loadOutbox();
    for (const entry of outbox) if (entry.failure) await this.#client.resolveUnsent(entry, "retry");
    return outbox.length;
  }

  async step() {
    if (!this.#session) this.#connect();
    clock.ms += STEP_MS;
    mock.timers.tick(STEP_MS);
    this.#session.sender?.tick();
    for (const connection of this.cluster.connections) {
      if (this.#random(connection.isClosed ? 20 : 2) === 0) this.cluster.serve(connection);
      if (this.#random(2) === 0) connection.deliver();
    }
    if (this.#random(30) === 0) this.cluster.place();
    if (this.#fault(200)) disk.abort();
    if (this.#fault(200)) this.#session.close();
    if (this.#fault(200)) this.crash();
    await setImmediate();
    assert(!(this.#sessionEnd instanceof Renewed), "the page takes the cluster for a restored one");
  }

  /** Loses the session's memory, open transactions, and the frames that have not left yet. */
  crash() {
    disk.abort();
    const frames = this.#session?.connection.toServer ?? [];
    frames.length = this.#random(frames.length + 1);
    this.#session?.close();
  }

  #connect() {
    this.#session = new Session(this.cluster.connect(), DEVICE, () => {});
    this.#session.run().catch((error) => {
      this.#session.close();
      this.#session = undefined;
      this.#sessionEnd = error;
    });
  }
}

function reset() {
  disk.fails = () => false;
  return storage.forgetUser(DEVICE);
}

beforeEach(reset);
// An upload pauses before it tries again, which must take simulated time.
mock.timers.enable({ apis: ["setTimeout"] });

test("messages arrive once and in order through crashes, failed writes and lost frames", () =>
  forSeeds(40, async (random) => {
    await reset();
    const simulation = new Simulation(random);
    try {
      for (let step = 0; step < FAULTY_STEPS; step++) {
        if (random(60) === 0) simulation.write();
        if (random(200) === 0) simulation.retry().catch(() => {});
        await simulation.step();
      }
      simulation.hasFaults = false;
      await simulation.writes;
      for (let round = 0; (await simulation.retry()) > 0; round++) {
        assert(round < 100, "the outbox does not become empty");
        for (let step = 0; step < 100; step++) await simulation.step();
      }
    } finally {
      simulation.crash();
    }

    const { written, cluster } = simulation;
    const texts = (messages) => messages.map(({ text }) => text);
    assert(written.length > 0);
    assert.deepEqual(texts(cluster.messages).sort(), texts(written).sort());
    // A file waits for its upload, and a refused message for its user.
    const keepsOrder = ({ text, content }) => !content && !cluster.refusedTexts.has(text);
    assert.deepEqual(texts(cluster.messages.filter(keepsOrder)), texts(written.filter(keepsOrder)));
    for (const { text, conversation, content } of written) {
      const arrived = cluster.messages.find((message) => message.text === text);
      assert(
        arrived.conversation === conversation && arrived.content === content,
        `${text} has changed`,
      );
    }
    assert.equal(disk.unsynced, 0, "a change of the outbox is not synced");
  }));

test("a text is a draft or in the outbox, whichever write fails", async () => {
  const entries = numbered("part", 2).map((text) => ({ text }));
  const send = () => storage.addToOutbox(ALICE, entries, { remove: ["ops"] });
  const stored = async () => [await storage.countDrafts(), (await storage.loadOutbox()).length];
  await storage.changeDrafts(ALICE, { put: [["ops", { text: "typed" }]] });
  for (const failing of [1, 2, 3]) {
    let writes = 0;
    disk.fails = () => ++writes === failing;
    await assert.rejects(send(), /storage has failed/);
    assert.deepEqual(await stored(), [1, 0]);
  }
  await send();
  await assert.rejects(send(), storage.DraftChanged);
  assert.deepEqual(await stored(), [0, 2]);
});

test("a message that has a number cannot be discarded", async () => {
  await storage.addToOutbox(ALICE, [{ text: "sent", number: 1n }, { text: "waiting" }]);
  const client = new Client(() => {});
  for (const entry of await storage.loadOutbox()) await client.resolveUnsent(entry, "discard");
  const texts = (await storage.loadOutbox()).map(({ text }) => text);
  assert.deepEqual(texts, ["sent"]);
});

test("after a restore, messages that the cluster does not know wait for their user", () => {
  const restore = (lastNumber) => {
    const stored = {
      device: { ...DEVICE, nextNumber: 7n },
      outbox: [{ number: 5n }, { number: 6n }, {}],
    };
    const cluster = { ...CLUSTER, generation: 2n };
    const isIntact = resume(stored, { lastNumber, unplaced: [], cluster });
    return {
      isIntact,
      outbox: stored.outbox.map(({ number, failure }) => number ?? (failure && "held")),
    };
  };
  assert.deepEqual(restore(6n), { isIntact: true, outbox: [5n, 6n, "held"] });
  // A linked cluster may have number 6, and would drop another message with it as a repeat.
  assert.deepEqual(restore(5n), { isIntact: false, outbox: ["held", "held", "held"] });
  assert.deepEqual(restore(3n), { isIntact: false, outbox: ["held", "held", "held"] });
});

test("after a restore, an overdue message also warns that its room may be another one", () => {
  const stored = { device: DEVICE, outbox: [{ kind: Kind.TEXT, writtenAtMs: 0 }] };
  holdOverdue(stored, 48 * 3_600_000);
  resume(stored, { lastNumber: 0n, unplaced: [], cluster: { ...CLUSTER, generation: 2n } });
  const [{ failure, isOverdue }] = stored.outbox;
  assert.match(failure, /restored/);
  assert(!isOverdue);
});

test("a deletion is sent although many texts before it have no outcome", () => {
  const sentOf = (text, lastKind) => {
    const outbox = Array.from({ length: 100 }, (_, at) => ({
      number: BigInt(at + 1),
      kind: at === 99 ? lastKind : Kind.TEXT,
      text,
    }));
    return sendWindow({ outbox }).length;
  };
  assert.equal(sentOf("short", Kind.TEXT), 32);
  assert.equal(sentOf("short", Kind.DELETION), 100);
  assert.equal(sentOf("x".repeat(16_000), Kind.DELETION), 32, "within the server's window");
});

test("only messages that may have waited for more than a day are held", () => {
  const nowMs = 48 * 3_600_000;
  const old = { kind: Kind.TEXT, writtenAtMs: 0 };
  for (const [entry, isHeld] of [
    [old, true],
    [{ ...old, number: 1n }, true],
    [{ ...old, writtenAtMs: nowMs / 2 }, false],
    [{ ...old, retriedAtMs: nowMs - 1 }, false],
    [{ ...old, number: 1n, isAccepted: true }, false],
    [{ ...old, kind: Kind.DELETION }, false],
    // Released versions store no time.
    [{ kind: Kind.TEXT }, true],
    [{ kind: Kind.TEXT, retriedAtMs: nowMs - 1 }, false],
  ]) {
    const stored = { outbox: [entry] };
    assert.equal(holdOverdue(stored, nowMs), isHeld);
    assert.equal(stored.outbox[0].number, entry.number);
  }
});

test("of two tabs that edit a failed message, one gets the draft", async () => {
  await storage.addToOutbox(ALICE, [{ text: "old", failure: "overdue" }]);
  const [entry] = await storage.loadOutbox();
  await storage.moveToDrafts(ALICE, entry, ["ops 1", { text: "old" }]);
  await assert.rejects(
    storage.moveToDrafts(ALICE, entry, ["ops 2", { text: "old" }]),
    /another tab/,
  );
  assert.deepEqual([await storage.countDrafts(), await storage.loadOutbox()], [1, []]);
});
