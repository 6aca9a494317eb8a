// The rules for the sections of the list, for mentions, unread marks and reading places.

import "../support/fake-browser.js";
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { keepPlace, keptPlace } from "../../../assets/web/app/model/bookmarks.js";
import { Chat } from "../../../assets/web/app/model/chat.js";
import {
  markLastUnread,
  markUnreadFrom,
  prepareMarkRead,
  seeMentions,
  setFavourite,
} from "../../../assets/web/app/model/marks.js";
import { Mentions } from "../../../assets/web/app/model/mentions.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { Model } from "../../../assets/web/app/model/model.js";
import { inSections } from "../../../assets/web/app/model/sections.js";
import { toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Kind, Notify, Refusal, Role } from "../../../assets/web/app/protocol/codes.js";
import { forSeeds } from "../support/seeds.js";

const ZEROS = new Uint8Array(16);
const [ALICE, BOB] = [1n, 2n].map((number) => ({ cluster: ZEROS, number }));

/** Alice's model of some rooms, and their history on a server. */
class Rooms {
  model = new Model({ account: { user: ALICE }, cluster: { id: ZEROS, generation: 1n } }, []);
  status = { server: {} };
  runs = [];
  requests = 0;

  constructor(count) {
    for (let id = 1n; id <= count; id++) {
      const room = { role: Role.MEMBER, notify: Notify.MENTIONS, read: 0n, unread: 0n };
      const info = { id, title: `room${id}`, members: [], lastSeq: 0n, lastAtMs: 0n, room };
      const details = { conversation: id, mentions: [] };
      this.model.onFrame({ conversations: { conversations: [info] }, details });
    }
    this.all = [...this.model.conversations.values()];
  }

  push(room, text, { sender = BOB, kind = Kind.TEXT, refersTo } = {}) {
    const atMs = BigInt(this.runs.length + 1);
    const id = { origin: ZEROS, device: ZEROS, group: 0, firstNumber: atMs };
    const bodies = [{ kind, data: toUtf8(text), refersTo }];
    const run = { ...id, conversation: room.id, firstSeq: room.lastSeq + 1n, atMs, sender, bodies };
    if (text.startsWith("@")) room.details.mentions.push(run.firstSeq);
    this.runs.push(run);
    this.model.onRuns([run]);
    return messagesOf([run])[0];
  }

  read = async ({ fetch: { conversation, from, to } }) => {
    this.requests++;
    if (conversation === this.unavailable) throw new Refusal(Code.HISTORY_UNAVAILABLE);
    const later = this.runs.filter(
      (run) => run.conversation === conversation && run.firstSeq >= from,
    );
    const runs = later.filter((run) => run.firstSeq <= to || run.bodies[0].refersTo);
    return { history: { to, runs } };
  };

  async setAttribute({ unreadMark }) {
    this.model.byId(unreadMark.conversation).details.unreadMark = unreadMark;
  }

  onChange() {}
  markRead = (room, seq) => room.markRead(seq);
  markAllRead = Chat.prototype.markAllRead;

  async mentioned(count) {
    this.mentions ??= new Mentions(this.model, { request: this.read, onChange() {} });
    this.model.watchers.add(this.mentions.onPush);
    for (this.rounds = 0; this.mentions.first(count).isLoading; this.rounds++) {
      assert(this.rounds < 50, "the list keeps loading");
      await setImmediate();
    }
    return this.mentions.first(count).entries.map(({ message }) => message.text);
  }
}

test("all that needs the user comes first, in a stable order, and each room once", () =>
  forSeeds(5, (random) => {
    const rooms = new Rooms(12);
    let open;
    let needs = [];
    const actions = [
      (room) => rooms.push(room, "chatter"),
      (room) => rooms.push(room, "@alice"),
      (room) => room.markRead(room.lastSeq),
      (room) => (room.room.notify = random(3)),
      (room) => (room.details.favourite = !room.details.favourite),
      (room) => (open = room),
    ];
    for (let step = 0; step < 200; step++) {
      actions[random(actions.length)](rooms.all[random(12)]);
      const next = inSections(rooms.all, { needs, open });
      const keys = (list) => list.map(({ key }) => key);
      assert.deepEqual(keys(Object.values(next).flat()).sort(), keys(rooms.all).sort());
      for (const room of rooms.all)
        assert.equal(
          next.needs.includes(room),
          room === open ? needs.includes(room) : room.alerts > 0,
        );
      const shared = (a, b) => keys(a.filter((room) => b.includes(room)));
      assert.deepEqual(shared(needs, next.needs), shared(next.needs, needs));
      ({ needs } = next);
    }
  }));

test("the newest mentions are found without reading all, the unread ones first", () =>
  forSeeds(2, async (random) => {
    const rooms = new Rooms(12);
    const texts = [];
    for (let step = 0; step < 2000; step++) {
      const { text } = rooms.push(rooms.all[1 + random(11)], random(10) ? "chatter" : `@${step}`);
      if (text !== "chatter") texts.unshift(text);
      if (step === 0) rooms.push(rooms.all[0], "@old and unread");
    }
    for (const room of rooms.all.slice(1)) room.markRead(room.lastSeq);
    assert.deepEqual(await rooms.mentioned(20), ["@old and unread", ...texts.slice(0, 19)]);
    assert(rooms.rounds <= 6, `${rooms.rounds} round trips`);
  }));

test("the mentions follow edits, deletions and removals, and outlast a refusal", async () => {
  const rooms = new Rooms(3);
  const [ops, dev, sharded] = rooms.all;
  const [secret, typo] = rooms.all.map((room) => rooms.push(room, `@${room.title}`));
  rooms.unavailable = sharded.id;
  const loading = rooms.mentioned(20);
  rooms.push(ops, "deleted", { kind: Kind.DELETION, refersTo: secret.id });
  assert.deepEqual(await loading, [typo.text]);
  assert(rooms.mentions.first(20).problem);
  const { requests } = rooms;
  rooms.push(dev, "corrected", { kind: Kind.EDIT, refersTo: typo.id });
  rooms.push(ops, "@live");
  rooms.push(ops, "@all", { sender: ALICE });
  assert.deepEqual(await rooms.mentioned(20), ["@live", "corrected"]);
  assert.equal(rooms.requests, requests);
  const info = { id: dev.id, members: [], room: { role: Role.NONE } };
  rooms.model.onFrame({ conversations: { conversations: [info] } });
  assert.deepEqual(await rooms.mentioned(20), ["@live"]);
});

test("an unread mark counts the read messages of others", async () => {
  const rooms = new Rooms(1);
  const [ops] = rooms.all;
  await assert.rejects(markLastUnread(rooms, ops), /no read messages/);
  assert.equal(ops.isKeptUnread, false);
  for (let seq = 1; seq <= 250; seq++) rooms.push(ops, "text", { sender: seq % 50 ? ALICE : BOB });
  ops.markRead(249n);
  await markLastUnread(rooms, ops, 3);
  assert.deepEqual([ops.unreadFrom, ops.unread, ops.alerts], [100n, 4, 3]);
  await markUnreadFrom(rooms, ops, 200n);
  assert.deepEqual([ops.unreadFrom, ops.unread], [200n, 2]);
  await markUnreadFrom(rooms, ops, 250n);
  assert.deepEqual([ops.unreadFrom, ops.unread], [250n, 1]);
});

test("a mention needs the user until it was in view, however they move", () =>
  forSeeds(10, (random) => {
    const rooms = new Rooms(1);
    const [ops] = rooms.all;
    let unseen = [];
    for (let step = 1; step < 200; step++) {
      const { seq, text } = rooms.push(ops, random(6) ? "chatter" : "@alice");
      if (text !== "chatter") unseen.push(seq);
      const to = BigInt(1 + random(step));
      unseen = unseen.filter((seq) => seq < to - 9n || seq > to);
      ops.markRead(seeMentions(rooms, ops, to - 9n, to));
      assert.equal(ops.alerts, unseen.length);
      assert(ops.read >= to || ops.read + 1n === unseen[0]);
    }
  }));

test("a mention that was seen on another device needs nobody, at any notification level", () => {
  for (const [notify, alerts] of [
    [Notify.MENTIONS, 0],
    [Notify.ALL, 1],
  ]) {
    const rooms = new Rooms(1);
    const [ops] = rooms.all;
    ops.room.notify = notify;
    rooms.push(ops, "chatter");
    const { seq } = rooms.push(ops, "@alice");
    ops.details.seenMentions = [seq];
    assert.deepEqual([ops.alerts, ops.isAlert(seq)], [alerts, false]);
    ops.details.seenMentions = [];
    assert.deepEqual([ops.alerts, ops.isAlert(seq)], [alerts + 1, true]);
  }
});

test("a mention that arrives behind the question is not marked as read", async () => {
  const rooms = new Rooms(1);
  const [ops] = rooms.all;
  rooms.push(ops, "@known");
  const markRead = prepareMarkRead(rooms, rooms.all);
  rooms.push(ops, "@late");
  assert.equal(await markRead(), "Marked 1 message as read.");
  assert.deepEqual(ops.unseenMentions, [2n]);
});

test("a server of 0.3.0 is not asked for a favourite", async () => {
  const rooms = new Rooms(1);
  await assert.rejects(setFavourite(rooms, rooms.all[0], true), /newer servers/);
});

test("a place outlasts chatter, but no mention, other device, retention or restore", () => {
  for (const end of [
    (rooms, ops) => rooms.push(ops, "@alice"),
    (_, ops) => ops.markRead(1n),
    (_, ops) => ops.onRemoved(1n),
    ({ model }) => model.device.cluster.generation++,
    ({ model }) => (model.device.account.user = BOB),
  ]) {
    const rooms = new Rooms(1);
    const [ops] = rooms.all;
    const spot = { seq: rooms.push(ops, "first").seq, offset: -7 };
    keepPlace(rooms, ops, spot);
    rooms.push(ops, "chatter");
    assert.deepEqual(keptPlace(rooms, ops), spot);
    end(rooms, ops);
    assert.equal(keptPlace(rooms, ops), undefined, String(end));
  }
});
