// Threads and their counts agree with a plain reading of the whole history.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { emptyAt, merge } from "../../../assets/web/app/model/copy/excerpt.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { ReplyCounts } from "../../../assets/web/app/model/reply-counts.js";
import { Search } from "../../../assets/web/app/model/search.js";
import { Thread } from "../../../assets/web/app/model/thread.js";
import { Timeline } from "../../../assets/web/app/model/timeline.js";
import { toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Feature, Kind, Refusal } from "../../../assets/web/app/protocol/codes.js";
import { messageFragment, parseMessageLink } from "../../../assets/web/app/text/message-link.js";
import { snippet } from "../../../assets/web/app/text/snippet.js";
import { forSeeds } from "../support/seeds.js";

const ZEROS = new Uint8Array(16);
const idOf = (seq) => ({ origin: ZEROS, device: ZEROS, group: 0, number: BigInt(seq) });

/** A room on a server, whose answers take a turn of the event loop. */
class Room {
  conversation = Object.assign(new Conversation({ key: "room-1", id: 1n }), { room: {} });
  /** The index is the seq. */
  log = [{}];
  requests = 0;
  hasIndex = true;
  isIncomplete = false;
  source = { request: (frame) => this.#answer(frame), onChange() {} };
  chat = {
    read: this.source.request,
    onChange() {},
    status: { server: {} },
    model: { me: "nobody", supports: (feature) => feature === Feature.THREADS && this.hasIndex },
  };

  /** Each turn of `settle` takes a second of the test's time. */
  constructor(t) {
    this.timers = t?.mock.timers;
  }

  push(kind, target, isDelivered = true) {
    const isReply = kind === Kind.TEXT && target && this.hasIndex;
    const root = isReply ? (this.log[target].root ?? target) : undefined;
    const seq = this.log.push({ kind, target, root }) - 1;
    if (kind === Kind.DELETION)
      this.log[target] = { kind: Kind.DELETED, root: this.log[target].root };
    this.conversation.lastSeq = BigInt(seq);
    const messages = isDelivered ? messagesOf([this.run(seq)]) : [];
    this.conversation.timeline?.onPush(messages);
    this.thread?.watcher(this.conversation, messages);
    this.counts?.watcher(this.conversation, messages);
  }

  /** Adds a text, a reply, an edit or a deletion, whose push may be lost. */
  write(random) {
    const target = random(4) ? 1 + random(this.log.length - 1) : 1;
    const kind = [Kind.EDIT, Kind.DELETION][random(8)] ?? Kind.TEXT;
    const refers = random(2) && this.log[target].kind === Kind.TEXT;
    this.push(refers && target > 1 ? kind : Kind.TEXT, refers ? target : undefined, random(8) > 0);
  }

  async show(seq) {
    const timeline = (this.conversation.timeline = new Timeline(this.conversation, this.source));
    this.counts = new ReplyCounts(this.chat, this.conversation, timeline);
    timeline.show(seq);
    await this.settle();
    return timeline;
  }

  run(seq) {
    const { kind, target, root } = this.log[seq];
    const metadata = root && { thread: idOf(root) };
    const bodies = [
      { kind, data: toUtf8(`text ${seq}`), refersTo: target && idOf(target), metadata },
    ];
    return { ...idOf(seq), firstSeq: BigInt(seq), firstNumber: BigInt(seq), bodies };
  }

  #thread({ message, after }) {
    const root = this.log[message.number].root ?? Number(message.number);
    const all = [...this.log.keys()].filter(
      (seq) => seq > after && (seq === root || this.log[seq].root === root),
    );
    const page = all.slice(0, 200);
    const edits = page.map((seq) => this.#lastEdit(seq)).filter((seq) => seq > 0);
    const runs = [...page, ...edits].map((seq) => this.run(seq));
    return {
      root: idOf(root),
      runs,
      moreAfter: BigInt(all.length > page.length ? page.at(-1) : 0),
    };
  }

  #counts({ from, to }) {
    assert(to - from < 512n);
    const threads = [...this.log.keys()]
      .filter((seq) => from <= seq && seq <= to)
      .map((seq) => ({ seq: BigInt(seq), replies: this.repliesTo(seq).length, writers: [] }));
    return { threads: threads.filter(({ replies }) => replies > 0) };
  }

  async #answer({ fetch, fetchMessage, fetchThread, countReplies }) {
    this.requests++;
    const state = { upto: this.conversation.lastSeq, isIncomplete: this.isIncomplete };
    assert(this.hasIndex || fetch || fetchMessage, "an old server would end the session");
    if (fetchThread) return setImmediate({ thread: { ...this.#thread(fetchThread), ...state } });
    if (countReplies)
      return setImmediate({ replyCounts: { ...this.#counts(countReplies), ...state } });
    const { from, to = from } = fetch ?? { from: fetchMessage.message.number };
    if (from < this.conversation.firstSeq) throw new Refusal(Code.NO_SUCH_MESSAGE);
    const isIn = (seq) => from <= seq && seq <= to;
    const runs = this.log.flatMap(({ kind, target }, seq) =>
      isIn(seq) || (kind === Kind.EDIT && isIn(target)) ? this.run(seq) : [],
    );
    return setImmediate({ history: { to, runs } });
  }

  open(seq) {
    return (this.thread = new Thread(this.chat, this.conversation, idOf(seq)));
  }

  async settle() {
    for (let turn = 0; turn < 30; turn++) await this.turn();
  }

  async turn() {
    this.counts?.update();
    this.thread?.update();
    await setImmediate();
    this.timers.tick(1000);
  }

  repliesTo(root) {
    return [...this.log.keys()].filter(
      (seq) => this.log[seq].root === root && this.log[seq].kind === Kind.TEXT,
    );
  }

  #lastEdit(seq) {
    return this.log.findLastIndex(({ kind, target }) => kind === Kind.EDIT && target === seq);
  }

  textOf(seq) {
    return `text ${Math.max(seq, this.#lastEdit(seq))}`;
  }
}

/** A test with simulated time. Its body gets a function that makes a room. */
const inRooms = (name, body) =>
  test(name, (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    return body(() => new Room(t));
  });

const seqsOf = ({ messages }) => messages.map(({ seq }) => Number(seq));

inRooms("a thread has all replies in their last form, whatever happens while it reads", (newRoom) =>
  forSeeds(20, async (random) => {
    const room = newRoom();
    room.push(Kind.TEXT);
    for (let left = random(random(2) ? 40 : 1000); left > 0; left--) room.write(random);
    await room.show(random(2) ? 1n : undefined);
    const thread = room.open(1);
    for (let step = 0; step < 80; step++) {
      if (step % 32 === 0) room.chat.status.server = {};
      thread.update();
      if (random(4)) room.write(random);
      else await room.turn();
    }
    await room.settle();
    assert.equal(thread.state, "complete");
    assert.deepEqual(
      thread.messages.filter(({ isDeleted }) => !isDeleted).map(({ text }) => text),
      [1, ...room.repliesTo(1)].map((seq) => room.textOf(seq)),
    );
  }),
);

inRooms("the counts of replies are exact wherever the reader scrolls or jumps", (newRoom) =>
  forSeeds(10, async (random) => {
    const room = newRoom();
    room.push(Kind.TEXT);
    for (let left = random(700); left > 0; left--) room.write(random);
    const timeline = await room.show();
    timeline.isReaderAtEnd = false;
    for (let step = 1; step <= 200; step++) {
      const choice = random(24);
      if (choice < 12) room.write(random);
      else if (choice < 18) await room.turn();
      else if (choice < 22) timeline.loadOlder();
      else if (choice < 23) timeline.loadNewer();
      else timeline.show(BigInt(1 + random(room.log.length - 1)));
      if (random(2)) room.counts.update();
      if (step % 40 > 0) continue;
      // Pushes are lost only between sessions, and a new session refreshes the timeline.
      timeline.refresh();
      await room.settle();
      for (const root of timeline.messages.filter(({ thread }) => !thread)) {
        const { count = 0, mayBeMore = false } = room.counts.of(root) ?? {};
        assert.deepEqual([count, mayBeMore], [room.repliesTo(Number(root.seq)).length, false]);
      }
    }
  }),
);

inRooms("far replies take one request, and other messages none", async (newRoom) => {
  const room = newRoom();
  for (let seq = 1; seq <= 12_000; seq++) room.push(Kind.TEXT, seq > 11_998 ? 1 : undefined, false);
  const timeline = await room.show(1n);
  room.requests = 0;
  const thread = room.open(12_000);
  await room.settle();
  room.push(Kind.TEXT);
  await room.settle();
  assert.deepEqual([seqsOf(thread), room.requests], [[1, 11_999, 12_000], 1]);
  for (const target of [1, 12_000]) room.push(Kind.TEXT, target);
  await room.settle();
  assert.deepEqual([thread.messages.length, room.counts.of(timeline.messages[0]).count], [5, 4]);
  assert.equal(room.requests, 2, "both replies share one request for the counts");
});

inRooms("an incomplete answer says so, and is requested again", async (newRoom) => {
  const room = newRoom();
  for (const target of [undefined, 1]) room.push(Kind.TEXT, target);
  room.isIncomplete = true;
  const thread = room.open(1);
  const [root] = (await room.show()).messages;
  assert.deepEqual([thread.state, room.counts.of(root).mayBeMore], ["incomplete", true]);
  room.isIncomplete = false;
  await room.settle();
  assert.deepEqual([thread.state, room.counts.of(root).mayBeMore], ["complete", false]);
});

inRooms("without a server, a count is exact or says that it is not", async (newRoom) => {
  for (const [others, expected] of [
    [0, [2, false]],
    [200, [1, true]],
  ]) {
    const room = newRoom();
    for (const target of [undefined, 1, ...Array(others)]) room.push(Kind.TEXT, target);
    const [root] = (await room.show(1n)).messages;
    // The server fails before it has counted this reply.
    room.chat.status = {};
    room.push(Kind.TEXT, 1);
    await room.settle();
    const { count, mayBeMore } = room.counts.of(root);
    assert.deepEqual([count, mayBeMore], expected);
  }
});

inRooms("without an index, a thread has the loaded replies, and says so", async (newRoom) => {
  const room = newRoom();
  room.hasIndex = false;
  for (const target of [undefined, 1, 2]) room.push(Kind.TEXT, target);
  const thread = room.open(3);
  const [root] = (await room.show()).messages;
  assert.deepEqual(
    [seqsOf(thread), thread.state, room.counts.of(root).count],
    [[1, 2, 3], "complete", 2],
  );
  for (let left = 200; left > 0; left--) room.push(Kind.TEXT);
  room.push(Kind.TEXT, 1);
  await room.settle();
  assert.deepEqual([seqsOf(thread), thread.state], [[1, 204], "unindexed"]);
});

inRooms(
  "without an index, replies to a hidden message or in a cycle have a root",
  async (newRoom) => {
    const room = newRoom();
    room.hasIndex = false;
    for (const target of [undefined, 1, 1, 5, 4]) room.push(Kind.TEXT, target);
    room.conversation.room.visibleFrom = 2n;
    await room.show();
    for (const last of [3, 5]) {
      const thread = room.open(last);
      await room.settle();
      assert.deepEqual([seqsOf(thread), thread.root], [[last - 1, last], idOf(last === 3 ? 1 : 4)]);
    }
  },
);

inRooms("a very long thread is read to its end", async (newRoom) => {
  const room = newRoom();
  const length = 1000;
  for (let seq = 1; seq < length; seq++) room.push(Kind.TEXT, seq > 1 ? 1 : undefined, false);
  const thread = room.open(1);
  await room.settle();
  room.push(Kind.TEXT, 1);
  assert.equal(seqsOf(thread).at(-1), length, "a new reply appears at once");
  await room.settle();
  assert.deepEqual([thread.state, thread.messages.length], ["complete", length]);
});

test("the offline cache keeps a deleted reply in its thread", () => {
  const room = new Room();
  for (const target of [undefined, 1]) room.push(Kind.TEXT, target);
  const texts = [room.run(1), room.run(2)];
  room.push(Kind.DELETION, 2);
  const rules = { isRoom: true, firstSeq: 1n, pins: [], bytes: 10_000 };
  const [, reply] = messagesOf(merge(emptyAt(0n), [...texts, room.run(3)], rules).runs);
  assert.deepEqual([reply.isDeleted, reply.thread], [true, idOf(1)]);
});

test("a search of the saved copy is repeated in full once a server answers", async () => {
  const room = new Room();
  room.push(Kind.TEXT);
  const chat = {
    status: {},
    copy: { isShown: true },
    model: {
      byId: () => room.conversation,
      conversations: new Map([[room.conversation.key, room.conversation]]),
      supports: () => true,
      deleted: new Set(),
    },
    onChange() {},
    async read(_, onPart) {
      if (chat.status.server) onPart({ matches: { runs: [room.run(1)] } });
      return { searched: {} };
    },
  };
  const search = new Search(chat);
  await search.run("text");
  assert.deepEqual([search.isLocal, search.results.length], [true, 0]);
  chat.status.server = {};
  chat.copy.isShown = false;
  await search.verify();
  assert.deepEqual([search.isLocal, search.results.length], [false, 1]);
});

test("a link is read as it was written, and a damaged one not at all", () => {
  const link = { id: { ...idOf(17), group: 0xffff }, conversation: 26n };
  const url = `https://chat.example/${messageFragment(link)}`;
  assert(url.endsWith("-ffff-17&in=1a"));
  assert.deepEqual(parseMessageLink(url), link);
  for (const damaged of [url.slice(0, -9), url.replace("#", "?"), `${url}&invite=a`])
    assert.equal(parseMessageLink(damaged), undefined, damaged);
});

test("a snippet begins near the first match, and marks all of them", () => {
  assert.deepEqual(snippet("Straße\nin Łódź, lodz", ["LODZ", "strasse"]), [
    "",
    "Straße",
    " in ",
    "Łódź",
    ", ",
    "lodz",
  ]);
  const [before, match, after] = snippet(`${"a".repeat(999)}.*${"b".repeat(999)}`, [".*"]);
  assert.match(`${before}[${match}]${after}`, /^…a{60}\[\.\*\]b{98}…$/);
});

test("a snippet shortens a link, unless that would hide the match", () => {
  const text = "pool https://prom.example/graph?expr=rate%28errors%29 is full";
  assert.deepEqual(snippet(text, ["pool"]), ["", "pool", " prom.example/graph… is full"]);
  assert.equal(snippet(text, ["errors"]).join(""), text);
});
