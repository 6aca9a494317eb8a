// The saved copy follows the servers, stays within its bounds, and goes when it must.

import { CopyTab, DEVICE, Room, beginVisit } from "../support/fake-rooms.js";

import assert from "node:assert/strict";
import { test } from "node:test";
import { transact } from "../../../assets/web/app/client/database.js";
import { claimCopy, ownerOf } from "../../../assets/web/app/client/copy-store.js";
import { logIn } from "../../../assets/web/app/client/login.js";
import { SentAway, Session } from "../../../assets/web/app/client/session.js";
import * as storage from "../../../assets/web/app/client/storage.js";
import { MOST_BYTES_EACH, MOST_CONVERSATIONS } from "../../../assets/web/app/model/copy/keeper.js";
import { Timeline } from "../../../assets/web/app/model/timeline.js";
import { fromUtf8, userKey } from "../../../assets/web/app/protocol/bytes.js";
import { parseSearch } from "../../../assets/web/app/text/search.js";
import { Feature, Kind } from "../generated.js";
import { disk } from "../support/fake-browser.js";
import { forSeeds } from "../support/seeds.js";
import { numbered } from "../support/wait.js";

const SETTLE_MS = 40_000;
const WRITE_MS = 3000;

const records = async () =>
  (await transact("readonly", ({ copy }) => copy.getAll())).filter(({ kept }) => kept);
const storedTexts = async () =>
  (await records()).flatMap(({ kept }) => kept.runs.map(({ bodies }) => fromUtf8(bodies[0].data)));

/** A tab that has saved one room for each list of texts. Their first messages are pinned. */
async function saved(t, ...lists) {
  const wait = await beginVisit(t);
  const rooms = lists.map((texts, index) => {
    const room = new Room(index + 1);
    for (const text of texts) room.add(text);
    room.pins = texts.length > 0 ? [1] : [];
    return room;
  });
  const tab = new CopyTab();
  tab.connect(rooms);
  await wait(SETTLE_MS);
  return { wait, tab, rooms, room: rooms[0] };
}

/** Compares what a reader without a server sees with what the server has. */
function assertShows(tab, room) {
  const conversation = tab.model.byId(room.id);
  assert.equal(Boolean(conversation), room.isMember);
  if (!conversation) return;
  const shownAt = (seq) => {
    const savedPage = (seq) => tab.copy.page(conversation, seq);
    const timeline = new Timeline(conversation, {
      savedPage,
      request: () => new Promise(() => {}),
    });
    timeline.show(seq);
    return timeline.messages.map(({ text, reactions }) => [text, ...reactions.keys()]);
  };
  const expected = ({ seq, text }) => [
    room.changesOf(seq, Kind.EDIT).at(-1)?.text ?? text,
    ...room.changesOf(seq, Kind.REACTION).map(({ text }) => text),
  ];
  const last = room.log
    .slice(room.removedTo)
    .filter(({ subject }) => !subject)
    .slice(-100);
  assert.deepEqual(shownAt(), last.map(expected));
  for (const seq of room.pins.filter((seq) => room.removedTo < seq && seq < last[0].seq))
    assert.deepEqual(shownAt(BigInt(seq)), [expected(room.log[seq - 1])]);
}

test("the copy follows changes, retention and removals through reconnects and reloads", (t) =>
  forSeeds(12, async (random) => {
    const { wait, tab: first, rooms } = await saved(t, numbered("a", 130), numbered("b", 20));
    let tab = first;
    let count = 0;
    const pick = (list) => list[random(list.length)];
    const add = (room, ...change) => tab.receive(room.add(`text ${++count}`, ...change));
    /** Half of all changes concern pins, which are the hardest to follow. */
    const target = (room, ...kinds) => {
      const all = room.log.slice(room.removedTo).filter(({ kind }) => kinds.includes(kind));
      const ofPins = all.filter(({ seq, subject }) => room.pins.includes(subject ?? seq));
      return ((random(2) && pick(ofPins)) || pick(all))?.seq;
    };
    const change =
      (kind, ...targets) =>
      (room) => {
        const seq = target(room, ...targets);
        if (seq) add(room, kind, seq);
      };
    const describe = (room, changes) => tab.receive(Object.assign(room, changes).description);
    const reload = () => {
      tab.close();
      tab = new CopyTab();
      tab.connect(rooms);
    };
    const actions = [
      (room) => numbered("", pick([1, 3, 40, 120])).forEach(() => add(room)),
      change(Kind.EDIT, Kind.TEXT),
      change(Kind.EDIT, Kind.TEXT),
      change(Kind.REACTION, Kind.TEXT),
      change(Kind.DELETION, Kind.TEXT),
      change(Kind.DELETION, Kind.EDIT, Kind.REACTION),
      (room) =>
        describe(room, {
          pins: [...new Set([...room.pins, target(room, Kind.TEXT) ?? 1])].slice(-3),
        }),
      (room) => describe(room, { isMember: random(4) > 0 }),
      (room) => random(4) || (room.removedTo += random(room.log.length - room.removedTo)),
      () => tab.disconnect(),
      () => pick([reload, () => tab.connect(rooms)])(),
    ];
    for (let step = 0; step < 120; step++) {
      tab.delayMs = () => 400 * random(2);
      pick(actions)(pick(rooms));
      await wait(pick([0, 250, 1000]));
    }
    reload();
    await wait(SETTLE_MS);
    const readable = rooms.flatMap((room) => (room.isMember ? room.log.slice(room.removedTo) : []));
    const texts = new Set(readable.map(({ text }) => text));
    assert.deepEqual(
      (await storedTexts()).filter((text) => !texts.has(text)),
      [],
    );
    const reader = new CopyTab();
    await wait(WRITE_MS);
    for (const room of rooms) assertShows(reader, room);
  }));

test("a deletion that overtakes an answer holds, also while the room cannot be read", async (t) => {
  const { wait, tab, room } = await saved(t, ["first", "secret", ...numbered("line", 120)]);
  tab.delayMs = () => 10_000;
  room.pins.push(2);
  tab.receive(room.description);
  await wait(WRITE_MS);
  room.isUnavailable = true;
  room.add("never pushed");
  tab.receive(room.add("deleted", Kind.DELETION, 2));
  await wait(SETTLE_MS);
  assert.deepEqual((await storedTexts()).slice(0, 2), ["first", ""]);
});

for (const isLost of [false, true]) {
  const end = isLost ? "are lost with it" : "are back";
  test(`a deletion that was missed takes effect once its replicas ${end}`, async (t) => {
    const { wait, tab, room } = await saved(t, ["secret", "kept"]);
    room.add("deleted", Kind.DELETION, 1);
    room.isUnavailable = true;
    tab.connect([room]);
    await wait(SETTLE_MS);
    assert("behindSinceMs" in (await records())[0].description);
    room.log.at(-1).isLost = isLost;
    room.isUnavailable = false;
    await wait(SETTLE_MS);
    assert.deepEqual((await storedTexts()).slice(0, 2), ["", "kept"]);
  });
}

test("edits and reactions go with their message, also if that is too old to be saved", async (t) => {
  const { wait, tab, room } = await saved(t, numbered("line", 120));
  tab.receive(room.add("secret", Kind.EDIT, 2));
  tab.receive(room.add("👍", Kind.REACTION, 2));
  await wait(WRITE_MS);
  tab.receive(room.add("deleted", Kind.DELETION, 2));
  await wait(WRITE_MS);
  assert.deepEqual((await storedTexts()).slice(-4), ["line 120", "", "", "deleted"]);
});

test("an old pin whose last edit is deleted has the edit before that", async (t) => {
  const { wait, tab, room } = await saved(t, ["written"]);
  for (const text of ["edited", "undone"]) room.add(text, Kind.EDIT, 1);
  for (const text of numbered("line", 120)) room.add(text);
  tab.connect([room]);
  await wait(SETTLE_MS);
  tab.receive(room.add("deleted", Kind.DELETION, 3));
  await wait(SETTLE_MS);
  assert.deepEqual((await storedTexts()).slice(0, 3), ["written", "edited", "line 21"]);
});

test("a reconnect requests nothing, and a room without holders stops no other", async (t) => {
  const { wait, tab, rooms } = await saved(t, numbered("a", 150), numbered("b", 150));
  tab.requests = 0;
  tab.connect(rooms);
  await wait(SETTLE_MS);
  assert.equal(tab.requests, 0);
  for (const room of rooms) room.add(`new in ${room.id}`);
  rooms[1].isUnavailable = true;
  tab.connect(rooms);
  await wait(WRITE_MS);
  assert.deepEqual(
    (await storedTexts()).filter((text) => text.startsWith("new")),
    ["new in 1"],
  );
  assert.deepEqual(
    (await records()).map(({ description }) => "behindSinceMs" in description),
    [false, true],
  );
});

test("a server that is behind brings back no text and no room, and removes none", async (t) => {
  const { wait, tab, rooms, room } = await saved(t, ["secret"], ["private"], ["newer"]);
  const behind = rooms.slice(0, 2).map((one) => Object.assign(new Room(0), structuredClone(one)));
  tab.receive(room.add("deleted", Kind.DELETION, 1));
  rooms[1].isMember = false;
  tab.receive(rooms[1].description);
  await wait(WRITE_MS);
  tab.connect(behind, { isReadOnly: true });
  await wait(SETTLE_MS);
  assert.deepEqual(await storedTexts(), ["", "deleted", "newer"]);
});

test("a restore replaces the messages whose seqs are used again", async (t) => {
  const { wait, tab, room } = await saved(t, ["lost"]);
  room.log[0].text = "after the restore";
  const cluster = { ...DEVICE.cluster, generation: 2n };
  await storage.change((stored) => (stored.device = { ...DEVICE, cluster }));
  tab.connect([room], cluster);
  await wait(SETTLE_MS);
  assert.deepEqual(await storedTexts(), ["after the restore"]);
});

test("a restored server without a majority adds nothing to the copy of the lost history", async (t) => {
  const { wait, tab, room } = await saved(t, ["lost"]);
  room.add("of another room with this ID");
  const frames = [room.description, { ready: {} }, { goAway: {} }];
  const connection = { send() {}, next: async () => frames.shift() };
  const welcome = { cluster: DEVICE.cluster.id, generation: 2n, features: Feature.READ_ONLY };
  const onReady = ({ device }) => tab.connect([room], { ...device.cluster, isReadOnly: true });
  await assert.rejects(new Session({ connection, welcome }, DEVICE, onReady).run(), SentAway);
  await wait(WRITE_MS);
  assert.deepEqual(await storedTexts(), ["lost"]);
  tab.disconnect();
  await wait(WRITE_MS);
  assert(!tab.copy.isShown);
});

test("a half-filled copy waits for a server that lacks its messages", async (t) => {
  const { wait, tab } = await saved(t);
  const room = Object.assign(new Room(1), { isUnavailable: true });
  const texts = numbered("line", 10);
  for (const text of texts) room.add(text);
  tab.connect([room]);
  await wait(WRITE_MS);
  // Steps that request nothing would follow each other forever, and freeze the tab.
  tab.connect([new Room(1)]);
  await wait(WRITE_MS);
  room.isUnavailable = false;
  tab.connect([room]);
  await wait(WRITE_MS);
  assert.deepEqual(await storedTexts(), texts);
});

test("long texts and many rooms stay within the bounds", async (t) => {
  await saved(t, numbered("x".repeat(16_000), 100));
  const texts = await storedTexts();
  assert(texts.join("").length <= MOST_BYTES_EACH);
  assert(texts[0].endsWith(" 1") && texts.at(-1).endsWith(" 100") && texts.length > 30);
  await saved(t, ...Array(MOST_CONVERSATIONS + 5).fill([]));
  assert.equal((await records()).length, MOST_CONVERSATIONS);
});

test("the search finds last texts, by all conditions", async (t) => {
  const { wait, tab, room } = await saved(t, ["disk in Łódź", "disk is ful"], ["no disk"]);
  tab.receive(room.add("all is well", Kind.EDIT, 2));
  tab.disconnect();
  await wait(WRITE_MS);
  const cases = {
    "lodz DISK": ["disk in Łódź"],
    "disk in:#room2": ["no disk"],
    "well from:bob": ["all is well"],
    "well from:alice": [],
    "well after:2h": [],
    ful: [],
    lod: ["disk in Łódź"],
    "word:lod": [],
    'word:"IN lodz"': ["disk in Łódź"],
    "disk -in:#room2": ["disk in Łódź"],
    "disk -in:#room1 -in:#ROOM2": [],
    "well -from:Bob": [],
    "well -from:alice": ["all is well"],
  };
  const find = async (typed, options) => {
    let found;
    const onPart = ({ matches }) =>
      (found = matches.runs.map(({ bodies }) => fromUtf8(bodies[0].data)));
    await tab.copy.answer({ search: { ...parseSearch(typed, Date.now()), ...options } }, onPart);
    return found;
  };
  for (const [typed, expected] of Object.entries(cases))
    assert.deepEqual(await find(typed), expected, typed);

  assert.deepEqual(await find("well", { hideBots: true }), ["all is well"]);
  const bob = { ...DEVICE.account.user, number: 2n };
  tab.model.people.onPeople([{ user: bob, name: "bob", fullName: "", bot: true }]);
  assert.deepEqual(await find("well", { hideBots: true }), []);
  assert.deepEqual(await find("well"), ["all is well"]);
});

const logInAs = (number, keepsCopy) =>
  logIn(DEVICE, { kind: "password", password: "", keepsCopy }, { features: 0n }, async () => ({
    name: "alice",
    user: { ...DEVICE.account.user, number },
    token: DEVICE.token,
  }));
const ENDS = {
  "a logout": () => storage.forgetUser(),
  "a revocation": () =>
    storage.change((stored) => (stored.device = { ...DEVICE, token: undefined })),
  "another user's login": () => logInAs(7n, true),
  "a login that declines it": () => logInAs(1n, false),
  "the switch": () => storage.chooseCopy(false),
};
for (const [name, end] of Object.entries(ENDS)) {
  test(`the copy goes with ${name}, and no tab that has missed that brings it back`, async (t) => {
    const { wait, tab, room } = await saved(t, ["secret"]);
    assert.deepEqual(await storedTexts(), ["secret"]);
    tab.receive(room.add("late"));
    await end();
    assert.deepEqual(await records(), []);
    await wait(WRITE_MS);
    assert.deepEqual(await records(), []);
    tab.connect([room]);
    await wait(WRITE_MS);
    assert.deepEqual(await records(), []);
  });
}

test("only a user who logged in without the choice is asked for it", async (t) => {
  const wait = await beginVisit(t);
  await storage.save("keepsCopy", undefined);
  const [loggedIn, atLogin] = [new CopyTab(), new CopyTab()];
  atLogin.model = undefined;
  await wait(WRITE_MS);
  assert.deepEqual([loggedIn.copy.choice, atLogin.copy.choice], ["unasked", undefined]);
});

test("a tab that has lost the connection to another writes nothing more", async (t) => {
  const { wait, tab, room } = await saved(t, ["secret"]);
  const late = room.add("late");
  room.add("deleted", Kind.DELETION, 1);
  new CopyTab().connect([room]);
  await wait(WRITE_MS);
  tab.receive(late);
  await wait(WRITE_MS);
  assert.deepEqual(await storedTexts(), ["", "late", "deleted"]);
});

test("deletions are followed after a late claim by a tab that was frozen", async (t) => {
  const { wait, tab, room } = await saved(t, ["secret"]);
  await claimCopy(ownerOf(DEVICE));
  tab.receive(room.add("deleted", Kind.DELETION, 1));
  await wait(SETTLE_MS);
  assert.deepEqual(await storedTexts(), ["", "deleted"]);
});

test("a message is stored if another tab has just made room for it", async (t) => {
  await beginVisit(t);
  let failures = 1;
  disk.isFull = () => failures-- > 0;
  await storage.addToOutbox(userKey(DEVICE.account.user), [{ text: "unsent" }]);
  assert.equal((await storage.loadOutbox()).length, 1);
});

test("in a full storage, the copy makes room for unsent messages and drafts", async (t) => {
  const { wait, tab, room } = await saved(t, ["saved"]);
  const user = userKey(DEVICE.account.user);
  let failures = 2;
  disk.isFull = () => failures-- > 0;
  await Promise.all([
    storage.addToOutbox(user, [{ text: "unsent" }]),
    storage.addToOutbox(user, [{ text: "next" }]),
  ]);
  await storage.changeDrafts(user, { put: [["ops", { text: "draft" }]] });
  tab.receive(room.add("late"));
  await wait(SETTLE_MS);
  assert.deepEqual(
    (await storage.loadOutbox()).map(({ text }) => text),
    ["unsent", "next"],
  );
  assert.deepEqual(await records(), []);
  tab.connect([room]);
  await wait(WRITE_MS);
  assert.deepEqual(await storedTexts(), ["saved", "late"]);
  assert.equal(await storage.countDrafts(), 1);
});

test("a copy that cannot follow a deletion is removed", async (t) => {
  const { wait, tab, room } = await saved(t, ["secret"]);
  t.mock.method(IDBObjectStore.prototype, "put", () => {
    throw new DOMException("", "UnknownError");
  });
  tab.receive(room.add("deleted", Kind.DELETION, 1));
  await wait(WRITE_MS);
  assert.deepEqual(await records(), []);
});
