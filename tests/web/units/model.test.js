// The frames of its sessions update a tab's model.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { Model } from "../../../assets/web/app/model/model.js";
import { Timeline } from "../../../assets/web/app/model/timeline.js";
import { toUtf8, userKey } from "../../../assets/web/app/protocol/bytes.js";
import { Kind, Notify, Role } from "../../../assets/web/app/protocol/codes.js";
import { LIMITS } from "../generated.js";
import { forSeeds } from "../support/seeds.js";
import { numbered } from "../support/wait.js";

const ZEROS = new Uint8Array(16);
const [ADMINISTRATOR, ALICE, BOB] = [0n, 1n, 2n].map((number) => ({ cluster: ZEROS, number }));
const DEVICE = { account: { user: ALICE, name: "alice" } };

const runOf = (seq, sender, body) => ({
  conversation: 1n,
  firstSeq: seq,
  firstNumber: seq,
  atMs: 0n,
  origin: ZEROS,
  device: ZEROS,
  group: 0,
  sender,
  bodies: [body],
});

/** A room on a server, and alice's model of it. */
class Room {
  model = new Model(DEVICE, []);
  runs = [];
  /** Each function delivers an answer that the server has already read. */
  #answers = [];

  constructor(texts = []) {
    for (const text of texts) this.push(text);
    this.beginSession();
  }

  get conversation() {
    return this.model.byId(1n);
  }

  get texts() {
    return this.conversation.timeline.messages.map(({ text }) => text);
  }

  beginSession({ generation = 1n, ...changes } = {}) {
    const room = { role: Role.MEMBER, notify: Notify.MENTIONS, read: 0n, unread: 0n, ...changes };
    const info = { id: 1n, title: "ops", members: [], lastSeq: BigInt(this.runs.length), room };
    const frames = [{ conversations: { conversations: [info] } }];
    this.model.beginSession(DEVICE, { cluster: ZEROS, generation, features: 0n }, frames);
  }

  /** Returns the message's ID. */
  push(text, { sender = BOB, kind = Kind.TEXT, refersTo } = {}) {
    const run = runOf(BigInt(this.runs.length + 1), sender, { kind, data: toUtf8(text), refersTo });
    this.runs.push(run);
    this.model.onFrame({ push: { runs: [run] } });
    return messagesOf([run])[0].id;
  }

  async open() {
    const request = ({ fetch: { from, to } }) => {
      const history = { to, runs: this.runs.slice(Number(from) - 1, Number(to)) };
      return new Promise((resolve) => this.#answers.push(() => resolve({ history })));
    };
    this.conversation.timeline = new Timeline(this.conversation, { request, onChange() {} });
    this.conversation.timeline.show();
    await this.answer();
    return this.conversation.timeline;
  }

  async answer(most = 100) {
    for (let count = 0; count < most; count++) {
      await setImmediate();
      if (this.#answers.length === 0) return;
      this.#answers.shift()();
    }
  }
}

test("the unread count leaves out messages that retention removes", () => {
  const room = new Room();
  for (const text of ["one", "two", "three"]) room.push(text);
  assert.equal(room.conversation.unread, 3);
  const changed = { ...room.conversation.room, visibleFrom: 3n, unread: 1n };
  const info = { id: 1n, title: "ops", members: [], lastSeq: 3n, room: changed };
  room.model.onFrame({ conversations: { conversations: [info] } });
  assert.equal(room.conversation.unread, 1);
  assert.equal(room.conversation.unreadFrom, 3n);
});

test("a direct conversation drops what the server reports as removed", () => {
  const model = new Model(DEVICE, []);
  const members = [ALICE, BOB].map((user) => ({ user, name: "", read: 0n }));
  const describe = (lastSeq, removedUpto) =>
    model.onFrame({
      conversations: { conversations: [{ id: 1n, members, lastSeq, removedUpto }] },
    });
  describe(0n, 0n);
  const conversation = model.byId(1n);
  const request = () => new Promise(() => {});
  conversation.timeline = new Timeline(conversation, { request, onChange() {} });
  const messages = messagesOf(
    [1n, 2n].map((seq) => runOf(seq, BOB, { kind: Kind.TEXT, data: toUtf8(`line ${seq}`) })),
  );
  conversation.timeline.replace({ from: 1n, to: 2n, messages });
  describe(2n, 1n);
  assert.deepEqual(
    conversation.timeline.messages.map(({ text }) => text),
    ["line 2"],
  );
});

test("only others' messages are unread, until they are read or deleted", () => {
  const room = new Room();
  const [first, second] = numbered("line", 3).map((text) => room.push(text));
  room.push("own", { sender: ALICE });
  room.push("pinned", { kind: Kind.NOTE });
  room.push("👀", { kind: Kind.REACTION, refersTo: first });
  assert.equal(room.conversation.unread, 3);
  room.push("deleted", { kind: Kind.DELETION, refersTo: second });
  assert.equal(room.conversation.unread, 2);
  const marks = [
    { conversation: 1n, user: ALICE, read: 1n },
    { conversation: 1n, user: BOB, read: 7n },
  ];
  room.model.onFrame({ marked: { marks } });
  assert.equal(room.conversation.unread, 1);
});

test("messages that a new session pushes again are counted and announced once", () => {
  const room = new Room();
  const news = [];
  room.model.onNews = (_, { text }) => news.push(text);
  const texts = numbered("line", 1200);
  for (const text of texts) room.push(text);
  assert.equal(room.conversation.unread, 1200);
  room.beginSession({ unread: 1200n });
  room.model.onRuns(room.runs.slice(-100));
  assert.equal(room.conversation.unread, 1200);
  assert.deepEqual(news, texts);
});

test("a room alerts as its user has chosen", () => {
  const room = new Room(numbered("line", 3));
  const alerts = [Notify.NOTHING, Notify.MENTIONS, Notify.ALL].map((notify) => {
    room.beginSession({ notify, unread: 3n });
    room.model.onFrame({ details: { conversation: 1n, mentions: [2n] } });
    return room.conversation.alerts;
  });
  assert.deepEqual(alerts, [0, 1, 3]);
});

test("a marker that the server lacks is sent again, but not after a restore", () => {
  const room = new Room(numbered("line", 3));
  const sent = [];
  room.model.onUnsentMarker = ({ read }) => sent.push(read);
  room.conversation.markRead(2n);
  room.beginSession();
  room.beginSession({ generation: 2n });
  assert.deepEqual(sent, [2n]);
  assert.equal(room.conversation.read, 0n);
});

test("a room leaves the model with its user", () => {
  const room = new Room(["a secret"]);
  room.beginSession({ role: Role.BANNED });
  assert.equal(room.model.conversations.size, 0);
});

test("the deletion of a reaction reaches its message", async () => {
  const room = new Room();
  const refersTo = room.push("ok", { kind: Kind.REACTION, refersTo: room.push("done") });
  const [message] = (await room.open()).messages;
  assert.equal(message.reactions.size, 1);
  room.push("deleted", { kind: Kind.DELETION, refersTo });
  assert.equal(message.reactions.size, 0);
});

test("a deletion is not undone by an older answer", async () => {
  const room = new Room();
  const refersTo = room.push("a secret");
  (await room.open()).refresh();
  room.push("deleted", { kind: Kind.DELETION, refersTo });
  await room.answer(1);
  await setImmediate();
  assert.deepEqual(room.texts, [""]);
});

test("a timeline stays short and without gaps while reads and pushes overlap", () =>
  forSeeds(10, async (random) => {
    const room = new Room(numbered("line", 400));
    const timeline = await room.open();
    const actions = [
      () => timeline.loadOlder(),
      () => timeline.loadNewer(),
      () => timeline.show(BigInt(1 + random(room.runs.length))),
      () => timeline.show(),
      () => (timeline.isReaderAtEnd = !timeline.isReaderAtEnd),
      () => room.beginSession(),
      () => room.model.onRuns(room.runs.slice(-3)),
      () => numbered("new", random(80)).forEach((text) => room.push(text)),
    ];
    for (let step = 0; step < 100; step++) {
      actions[random(actions.length)]();
      await room.answer(random(3));
      assert(timeline.messages.length <= 150);
      assert.equal(timeline.messages.length, Number(timeline.to - timeline.from) + 1);
      assert(timeline.messages.every(({ seq }, index) => seq === timeline.from + BigInt(index)));
    }
    await room.answer();
    timeline.isReaderAtEnd = true;
    timeline.show();
    room.push("the last");
    await room.answer();
    assert.equal(room.texts.at(-1), "the last");
  }));

test("a range that the server does not have yet is read as its end", () => {
  const ranges = [];
  const request = ({ fetch }) => new Promise(() => ranges.push(`${fetch.from}-${fetch.to}`));
  for (const seq of [40n, 500n])
    new Timeline({ isDescribed: true, firstSeq: 1n, lastSeq: 100n }, { request }).show(seq);
  assert.deepEqual(ranges, ["30-80", "51-100"]);
});

test("a deleted note of an administrator does not end the history", () => {
  const note = { ...runOf(2n, ADMINISTRATOR, { kind: Kind.DELETED, data: ZEROS }), group: 65535 };
  assert.equal(messagesOf([note])[0].isPlaceholder, false);
});

test("somebody is writing until their message comes or the time is over", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const room = new Room();
  const writing = [ALICE, BOB].map((user) => ({ conversation: 1n, user }));
  room.model.onFrame({ presence: { online: [], offline: [], rooms: [], writing } });
  room.push("done");
  assert.deepEqual(room.model.people.writers(1n), [userKey(ALICE)]);
  now += LIMITS.writingMs;
  assert.deepEqual(room.model.people.writers(1n), []);
});

test("a timeline learns of a deletion among skipped messages", async () => {
  const room = new Room();
  room.push("secret");
  const timeline = await room.open();
  timeline.isReaderAtEnd = false;
  room.runs[0] = runOf(1n, BOB, { kind: Kind.DELETED, data: toUtf8("") });
  for (let seq = 2n; seq <= 500n; seq++)
    room.runs.push(runOf(seq, BOB, { kind: Kind.TEXT, data: toUtf8("later") }));
  room.model.onFrame({ skipped: { conversation: 1n, from: 2n, to: 500n } });
  await room.answer();
  assert.deepEqual([timeline.from, timeline.messages[0].isDeleted], [1n, true]);
});

test("skipped direct messages count as unread", () => {
  const model = new Model(DEVICE, []);
  const members = [ALICE, BOB].map((user) => ({ user, name: "somebody", read: 10n }));
  const frames = [{ conversations: { conversations: [{ id: 1n, members, lastSeq: 500n }] } }];
  model.beginSession(DEVICE, { cluster: ZEROS, generation: 1n, features: 0n }, frames);
  model.onFrame({ skipped: { conversation: 1n, from: 11n, to: 499n } });
  model.onRuns([runOf(500n, BOB, { kind: Kind.TEXT, data: toUtf8("newest") })]);
  assert.deepEqual([model.byId(1n).unread, model.byId(1n).unreadFrom], [490, 11n]);
});

test("a skipped mention stays unread, and notifies unless it was there at the first login", () => {
  const room = new Room(numbered("line", 5));
  const announced = [];
  room.model.onSkippedMention = (_, seq) => announced.push(seq);
  room.model.onFrame({ details: { conversation: 1n, mentions: [2n, 7n] } });
  room.model.onFrame({ skipped: { conversation: 1n, from: 1n, to: 5n } });
  room.model.onFrame({ skipped: { conversation: 1n, from: 6n, to: 9n } });
  assert.deepEqual([room.conversation.mentions, announced], [2, [7n]]);
});
