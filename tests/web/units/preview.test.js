// Whole words, searches on current and old servers, and the polling of rooms that are not joined.

import { DEVICE, Room } from "../support/fake-rooms.js";

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Model } from "../../../assets/web/app/model/model.js";
import { MOST_FETCHED, POLL_MS, Preview, roomIdOf } from "../../../assets/web/app/model/preview.js";
import { Search } from "../../../assets/web/app/model/search.js";
import { Timeline } from "../../../assets/web/app/model/timeline.js";
import { Code, Feature, Kind, Refusal } from "../../../assets/web/app/protocol/codes.js";
import { snippet } from "../../../assets/web/app/text/snippet.js";

const NO_SUCH_CONVERSATION = 4;

async function settle() {
  for (let turn = 0; turn < 10; turn++) await setImmediate();
}

/** Has the parts of a Chat that previews and searches use. Its server has one public room. */
class Visitor {
  room = new Room(1);
  model = new Model(DEVICE, []);
  status = { server: {} };
  isVisible = true;
  requests = [];
  /** The code with which the server rejects all requests. */
  refusal;
  client = { request: (frame, onPart) => this.#answer(frame, onPart) };
  read = this.client.request;

  constructor(t, features = Feature.FULL_SEARCH) {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    this.timers = t.mock.timers;
    this.model.features = features;
    this.room.add("one");
    this.room.add("two");
  }

  get texts() {
    return this.model.find("room-1")?.timeline.messages.map(({ text }) => text);
  }

  onChange() {
    this.preview?.update(this.isVisible);
  }

  async open() {
    this.preview = new Preview(this, this.model, 1n);
    this.onChange();
    await settle();
    const room = this.model.preview;
    if (!room) return;
    room.timeline = new Timeline(room, { request: this.read, onChange() {} });
    room.timeline.show();
    await settle();
  }

  poll() {
    this.timers.tick(POLL_MS);
    return settle();
  }

  async #answer(frame, onPart) {
    this.requests.push(frame);
    if (this.refusal) throw new Refusal(this.refusal);
    if (frame.previewRoom) {
      const { conversations, details } = this.room.description;
      return { roomPreview: { room: conversations.conversations[0], pins: details.pins } };
    }
    if (!frame.search) return this.room.answer(frame);
    const { runs } = this.room.answer({ fetch: { from: 1n, to: 1n } }).history;
    const rooms = [{ id: 1n, name: "room1", isArchived: false }];
    if (frame.search.publicRooms) onPart({ matches: { runs, rooms } });
    return { searched: {} };
  }
}

test("a whole word is highlighted only where it is no part of a longer one", () => {
  for (const [text, word, expected] of [
    ["INC-420 inc-42. XINC-42", "INC-42", "INC-420 [inc-42]. XINC-42"],
    ["db17 db1.example my_db1", "db1", "db17 [db1].example my_[db1]"],
    ["11.1.1", "1.1", "11.[1.1]"],
    ["диски диск", "ДИСК", "диски [диск]"],
    ["cafés café", "cafe", "cafés [café]"],
    ["db1障害です", "障害", "db1[障害]です"],
    ["db1障害 db1가", "db1", "[db1]障害 [db1]가"],
    ["𐐨db1 db1𐐨 🔥db1", "db1", "𐐨db1 db1𐐨 🔥[db1]"],
    ["a->b", "->", "a[->]b"],
  ]) {
    const pieces = snippet(text, [], [word]);
    assert.equal(pieces.map((piece, at) => (at % 2 ? `[${piece}]` : piece)).join(""), expected);
  }
});

test("only the key of a room with a valid ID is previewed", () => {
  const keys = ["room-7", "room-0", "room-07", "room-", "user-7", `room-${2n ** 64n}`];
  assert.deepEqual(keys.map(roomIdOf), [7n, ...Array(5).fill(undefined)]);
});

test("a preview follows new messages, edits and deletions, and nothing is unread", async (t) => {
  const visitor = new Visitor(t);
  const { room, model } = visitor;
  await visitor.open();
  assert.deepEqual(visitor.texts, ["one", "two"]);
  room.add("three");
  room.add("uno", Kind.EDIT, 1);
  room.add("deleted", Kind.DELETION, 2);
  await visitor.poll();
  assert.deepEqual(visitor.texts, ["uno", "", "three"]);
  assert.equal(model.deleted.size, 1);
  assert.deepEqual([model.preview.read, model.preview.unread, model.listed], [5n, 0, []]);
});

test("a preview that is far behind fetches only the newest messages", async (t) => {
  const visitor = new Visitor(t);
  await visitor.open();
  for (let n = 0; n <= MOST_FETCHED; n++) visitor.room.add(`line ${n}`);
  visitor.requests = [];
  await visitor.poll();
  assert.equal(visitor.texts.at(-1), `line ${MOST_FETCHED}`);
  assert(visitor.requests.every(({ fetch }) => !fetch || fetch.from > 100n));
});

test("a hidden tab does not poll until it is visible, nor does a closed preview", async (t) => {
  const visitor = new Visitor(t);
  await visitor.open();
  visitor.room.add("three");
  visitor.requests = [];
  visitor.isVisible = false;
  await visitor.poll();
  visitor.isVisible = true;
  assert.deepEqual(visitor.requests, []);
  visitor.onChange();
  await settle();
  assert.equal(visitor.texts.at(-1), "three");

  visitor.requests = [];
  visitor.preview.close();
  await visitor.poll();
  assert.deepEqual([visitor.requests, visitor.model.preview], [[], undefined]);
});

test("a denial removes the messages and search results, but an overload does not", async (t) => {
  const visitor = new Visitor(t);
  const search = new Search(visitor);
  await search.run("one");
  await visitor.open();
  visitor.refusal = Code.OVERLOADED;
  await visitor.poll();
  assert.deepEqual([visitor.texts, search.results.length], [["one", "two"], 1]);
  assert.notEqual(visitor.model.preview.problem, "");
  for (const [code, denial] of [
    [Code.BANNED, "banned"],
    [Code.NOT_MEMBER, "no history"],
    [NO_SUCH_CONVERSATION, "private"],
  ]) {
    visitor.refusal = code;
    await visitor.poll();
    assert.deepEqual([visitor.preview.denial, visitor.texts], [denial, undefined]);
    assert.deepEqual(search.results, []);
  }
  visitor.refusal = undefined;
  await visitor.poll();
  assert.deepEqual([visitor.preview.denial, visitor.model.preview.title], [undefined, "#room1"]);
});

test("the results of a search in one room go when its repetition is denied", async (t) => {
  const visitor = new Visitor(t);
  const search = new Search(visitor);
  await search.run("one in:#room1");
  visitor.refusal = Code.OVERLOADED;
  await search.verify();
  assert.equal(search.results.length, 1);
  visitor.refusal = Code.BANNED;
  await search.verify();
  assert.equal(search.results.length, 0);
});

test("an old server gets no request and no field that it does not know", async (t) => {
  const visitor = new Visitor(t, Feature.THREADS);
  await visitor.open();
  assert.equal(visitor.preview.denial, "old server");
  for (const [typed, options] of [
    ["word:one"],
    ["one -from:bob"],
    ["one -in:#ops"],
    ["one", { wholeWords: true }],
    ["one", { hideBots: true }],
  ]) {
    const search = Object.assign(new Search(visitor), options);
    await assert.rejects(search.run(typed), /this server cannot search/);
  }
  assert.deepEqual(visitor.requests, []);

  const search = new Search(visitor);
  await search.run("one");
  const known = { words: ["one"], author: "", place: "", afterMs: 0n, beforeMs: 0n, limit: 100 };
  assert.deepEqual([visitor.requests, search.isJoinedOnly], [[{ search: known }], true]);
});
