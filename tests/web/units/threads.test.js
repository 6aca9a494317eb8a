// Threads and their counts agree with a plain reading of the whole history.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { repliesByRoot, rootOf } from "../../../assets/web/app/model/replies.js";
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
    const messages = isDelivered ? messagesOf([this.#run(seq)]) : [];
    this.conversation.timeline?.onPush(messages);
    this.thread?.watcher(this.conversation, messages);
  }

  #run(seq) {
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
      isIn(seq) || (kind === Kind.EDIT && isIn(target)) ? this.#run(seq) : [],
    );
    return setImmediate({ history: { to, runs } });
  }

  open(seq) {
    return (this.thread = new Thread(this.conversation, this.source, idOf(seq)));
  }

  async settle(session = 1) {
    for (let turn = 0; turn < 60; turn++) await setImmediate(void this.thread?.advance(session));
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
    const write = () => {
      const target = random(4) ? 1 + random(room.log.length - 1) : 1;
      const kind = [Kind.EDIT, Kind.DELETION][random(8)] ?? Kind.TEXT;
      const refers = random(2) && room.log[target].kind === Kind.TEXT;
      room.push(
        refers && target > 1 ? kind : Kind.TEXT,
        refers ? target : undefined,
        random(8) > 0,
      );
    };
    room.push(Kind.TEXT);
    for (let left = random(random(2) ? 40 : 1000); left > 0; left--) write();
    const timeline = (room.conversation.timeline = new Timeline(room.conversation, room.source));
    timeline.show(random(2) ? 1n : undefined);
    await room.settle();
    const thread = room.open(1);
    for (let step = 0; step < 80; step++) {
      void thread.advance(step >> 4);
      if (random(6)) write();
      else await setImmediate();
    }
    await room.settle();
    assert.equal(thread.state, "complete");
    assert.deepEqual(
      thread.messages.map(({ text }) => text),
      [1, ...room.repliesTo(1)].map((seq) => room.textOf(seq)),
    );
    for (const [key, replies] of timeline.hasNewer ? [] : repliesByRoot(timeline.messages))
      assert.equal(replies.length, room.repliesTo(Number(key.split("-")[3])).length);
  }));

test("a loaded thread needs no request, also for new replies", async () => {
  const room = new Room();
  for (const target of [undefined, 1, 2]) room.push(Kind.TEXT, target);
  (room.conversation.timeline = new Timeline(room.conversation, room.source)).show();
  await room.settle();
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

test("a thread asks before it reads very far, and its memory is bounded", async () => {
  const room = new Room();
  for (let seq = 1; seq < 12_000; seq++) room.push(Kind.TEXT, seq > 11_000 ? 1 : undefined, false);
  const thread = room.open(1);
  await room.settle();
  assert.equal(thread.state, "paused");
  thread.readOn();
  await room.settle();
  assert.deepEqual([thread.state, thread.messages.length], ["full", MOST_IN_THREAD]);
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
  assert.match(`${before}[${match}]${after}`, /^…a{60}\[\.\*\]b{198}…$/);
});
