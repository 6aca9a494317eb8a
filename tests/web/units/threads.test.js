// Threads and their counts agree with a plain reading of the whole history.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { rootOf } from "../../../assets/web/app/model/replies.js";
import { REACH, ReplyCounts } from "../../../assets/web/app/model/reply-counts.js";
import { Search } from "../../../assets/web/app/model/search.js";
import { MOST_IN_THREAD, Thread } from "../../../assets/web/app/model/thread.js";
import { Timeline } from "../../../assets/web/app/model/timeline.js";
import { toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Kind, Refusal } from "../../../assets/web/app/protocol/codes.js";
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
  source = { request: (frame) => this.#answer(frame), onChange() {} };

  push(kind, target, isDelivered = true) {
    const seq = this.log.push({ kind, target }) - 1;
    if (kind === Kind.DELETION) this.log[target] = { kind: Kind.DELETED };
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
    this.counts = new ReplyCounts(this.conversation, timeline, this.source);
    timeline.show(seq);
    await this.settle();
    return timeline;
  }

  run(seq) {
    const { kind, target } = this.log[seq];
    const bodies = [{ kind, data: toUtf8(`text ${seq}`), refersTo: target && idOf(target) }];
    return { ...idOf(seq), firstSeq: BigInt(seq), firstNumber: BigInt(seq), bodies };
  }

  async #answer({ fetch, fetchMessage }) {
    this.requests++;
    const { from, to = from } = fetch ?? { from: fetchMessage.message.number };
    if (from < this.conversation.firstSeq) throw new Refusal(Code.NO_SUCH_MESSAGE);
    const isIn = (seq) => from <= seq && seq <= to;
    const runs = this.log.flatMap(({ kind, target }, seq) =>
      isIn(seq) || (kind === Kind.EDIT && isIn(target)) ? this.run(seq) : [],
    );
    return setImmediate({ history: { to, runs } });
  }

  open(seq) {
    return (this.thread = new Thread(this.conversation, this.source, idOf(seq)));
  }

  async settle(session = 1) {
    for (let turn = 0; turn < 60; turn++) {
      this.counts?.update();
      await setImmediate(void this.thread?.advance(session));
    }
  }

  repliesTo(root) {
    const isBelow = ({ kind, target }) =>
      kind === Kind.TEXT && target && (target === root || isBelow(this.log[target]));
    return [...this.log.keys()].filter((seq) => isBelow(this.log[seq]));
  }

  textOf(seq) {
    const edit = this.log.findLastIndex(({ kind, target }) => kind === Kind.EDIT && target === seq);
    return `text ${Math.max(seq, edit)}`;
  }
}

test("a thread has all replies in their last form, whatever happens while it reads", () =>
  forSeeds(20, async (random) => {
    const room = new Room();
    room.push(Kind.TEXT);
    for (let left = random(random(2) ? 40 : 1000); left > 0; left--) room.write(random);
    await room.show(random(2) ? 1n : undefined);
    const thread = room.open(1);
    for (let step = 0; step < 80; step++) {
      void thread.advance(step >> 4);
      if (random(6)) room.write(random);
      else await setImmediate();
    }
    await room.settle();
    assert.equal(thread.state, "complete");
    assert.deepEqual(
      thread.messages.map(({ text }) => text),
      [1, ...room.repliesTo(1)].map((seq) => room.textOf(seq)),
    );
  }));

test("the counts of replies are exact wherever the reader scrolls or jumps", () =>
  forSeeds(10, async (random) => {
    const room = new Room();
    room.push(Kind.TEXT);
    for (let left = random(700); left > 0; left--) room.write(random);
    const timeline = await room.show();
    timeline.isReaderAtEnd = false;
    for (let step = 1; step <= 200; step++) {
      const choice = random(24);
      if (choice < 12) room.write(random);
      else if (choice < 18) await setImmediate();
      else if (choice < 22) timeline.loadOlder();
      else if (choice < 23) timeline.loadNewer();
      else timeline.show(BigInt(1 + random(room.log.length - 1)));
      if (random(2)) room.counts.update();
      if (step % 40 > 0) continue;
      // Pushes are lost only between sessions, and a new session refreshes the timeline.
      timeline.refresh();
      await room.settle();
      assert.equal(room.counts.mayBeMore, false);
      for (const root of timeline.messages.filter(({ refersTo }) => !refersTo)) {
        const seqs = room.counts.repliesTo(root).map(({ seq }) => Number(seq));
        assert.deepEqual(seqs, room.repliesTo(Number(root.seq)));
      }
    }
  }));

test("counting needs no request while the reader scrolls back, and has a bounded reach", async () => {
  const room = new Room();
  for (let seq = 1; seq < 3000; seq++) room.push(Kind.TEXT, seq > 1 ? 1 : undefined, false);
  const timeline = await room.show();
  for (let page = 0; page < 5; page++) {
    timeline.loadOlder();
    await room.settle();
  }
  assert.deepEqual([timeline.hasNewer, room.counts.mayBeMore, room.requests], [true, false, 6]);
  timeline.show(1n);
  await room.settle();
  assert.equal(room.counts.repliesTo(timeline.messages[0]).at(-1).seq, timeline.to + REACH);
  assert.deepEqual([room.counts.mayBeMore, room.requests], [true, 17]);
});

test("a loaded thread needs no request, also for new replies", async () => {
  const room = new Room();
  for (const target of [undefined, 1, 2]) room.push(Kind.TEXT, target);
  await room.show();
  const thread = room.open(3);
  await room.settle();
  room.push(Kind.TEXT, 1);
  await room.settle();
  assert.deepEqual([thread.messages.length, thread.state, room.requests], [4, "complete", 1]);
});

test("the replies to a hidden message belong together, and a circle has a root", async () => {
  const room = new Room();
  for (const target of [undefined, 1, 1, 5, 4]) room.push(Kind.TEXT, target);
  room.conversation.room.visibleFrom = 2n;
  for (const last of [3n, 5n]) {
    const thread = room.open(last);
    await room.settle();
    const { messages } = thread;
    assert.deepEqual(
      messages.map(({ seq }) => seq),
      [last - 1n, last],
    );
    const root = rootOf(messages[1], ({ number }) => messages.find(({ seq }) => seq === number));
    assert.deepEqual(root, idOf(last === 3n ? 1 : 4));
  }
});

test("a thread asks before it reads very far, and its memory is bounded", async (t) => {
  const room = new Room();
  for (let seq = 1; seq < 12_000; seq++) room.push(Kind.TEXT, seq > 11_000 ? 1 : undefined, false);
  const thread = room.open(1);
  await room.settle();
  assert.equal(thread.state, "paused");
  room.push(Kind.TEXT, 1);
  assert.equal(thread.messages.at(-1).seq, 12_000n, "a new reply appears at once");
  thread.readOn();
  await room.settle();
  assert.deepEqual([thread.state, thread.messages.length], ["full", MOST_IN_THREAD]);
  const later = performance.now() + 120_000;
  t.mock.method(performance, "now", () => later);
  room.requests = 0;
  await room.settle();
  assert.equal(room.requests, 1, "retention removes the first message first");
});

test("a search of the saved copy is repeated in full once a server answers", async () => {
  const room = new Room();
  room.push(Kind.TEXT);
  const chat = {
    status: {},
    model: { byId: () => room.conversation, find: () => room.conversation, deleted: new Set() },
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
