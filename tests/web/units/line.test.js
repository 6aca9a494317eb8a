// The page's client and model on long and thin lines. All times are those of a virtual clock.

import { ALICE, FakeSites, ID, urlOf } from "../support/fake-sites.js";

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { test } from "node:test";
import { storeContent } from "../../../assets/web/app/client/contents.js";
import { loadCopy, ownerOf } from "../../../assets/web/app/client/copy-store.js";
import { near } from "../../../assets/web/app/client/nearer.js";
import * as storage from "../../../assets/web/app/client/storage.js";
import { FileWindow } from "../../../assets/web/app/client/window.js";
import { download } from "../../../assets/web/app/files/transfer.js";
import { Chat } from "../../../assets/web/app/model/chat.js";
import { SavedCopy } from "../../../assets/web/app/model/copy/saved-copy.js";
import { sha256 } from "../../../assets/web/app/protocol/bytes.js";
import { Feature, Kind } from "../generated.js";

const DEVICE = { id: ID, nextNumber: 1n, token: ID, account: { user: ALICE, name: "alice" } };
const ROOM = { key: "room-1", title: "#ops", id: 1n, read: 200n };

const casesOf = (name) =>
  JSON.parse(fs.readFileSync(new URL(`../../shared/${name}.json`, import.meta.url)));

/** Opens the room of an earlier visit, and waits for its messages. */
async function visit(t, sites, knownUrls = []) {
  await storage.forgetUser(DEVICE);
  await storage.save("conversations", [ROOM]);
  await storage.save("urls", knownUrls);
  const chat = new Chat();
  chat.show(ROOM.key);
  await chat.start();
  t.after(async () => {
    await chat.client.forgetUser();
    await sites.wait(10_000);
  });
  const timeline = chat.timelineOf(chat.open);
  return { chat, timeline, tookMs: await sites.until(() => timeline.isLoaded) };
}

/** Begins to upload a file, and to download it several times. The fake and the hash check it. */
async function transfer(chat, sites, size, downloads = 1) {
  sites.file = new Uint8Array(randomBytes(size));
  const info = { name: "log", size: BigInt(size), sha256: await sha256(sites.file) };
  const file = await storeContent(info, sites.file);
  await chat.write(chat.open, [{ kind: Kind.TEXT, text: "", file }]);
  const reader = { signal: new AbortController().signal, onDelay: () => {} };
  const fractions = Array(downloads).fill(0);
  const hashed = fractions.map((_, index) =>
    download(
      chat.client,
      { info },
      { ...reader, onProgress: (received, total) => (fractions[index] = received / total) },
    ),
  );
  const isDone = () => sites.stored === size && fractions.every((fraction) => fraction === 1);
  return { isDone, checked: Promise.all(hashed) };
}

test("the shared cases of the near servers", () => {
  for (const [times, expected] of casesOf("near").near)
    assert.deepEqual(near(times.map((ms) => ms ?? Infinity)), expected);
});

test("the shared cases of the window", () => {
  for (const { name, base, answers } of casesOf("window")) {
    const window = new FileWindow();
    window.startOver(base);
    for (const answer of answers) {
      window.onAnswer(answer, answer.took);
      assert.deepEqual([window.size, window.partBytes], [answer.size, answer.part], name);
    }
  }
});

for (const [name, { isOld, ...room }, roundTrips, seq] of [
  ["with nothing new", {}, 4, 200n],
  ["with a few unread messages", { lastSeq: 230n }, 4, 230n],
  ["with many unread messages", { lastSeq: 900n }, 4, 201n],
  ["after much was read elsewhere", { lastSeq: 900n, read: 900n }, 5, 900n],
  ["after a restore", { lastSeq: 20n, read: 20n }, 5, 20n],
  ["to a server of version 0.3.0", { isOld: true }, 7, 200n],
]) {
  test(`a later visit ${name} takes ${roundTrips} round trips`, async (t) => {
    const sites = Object.assign(new FakeSites(t, [600]), room);
    sites.servers[0].isOld = isOld;
    const { chat, timeline, tookMs } = await visit(t, sites);
    assert.equal(Math.round(tookMs / 600), roundTrips);
    assert(timeline.messages.some(({ text }) => text === `line ${seq}`));
    chat.markRead(chat.open, sites.lastSeq);
    assert.equal((await storage.load("conversations"))[0].read, sites.lastSeq);
  });
}

for (const [kbit, roundTripMs, size] of [
  [64, 300, 150_000],
  [400, 100, 400_000],
  [8000, 160, 4_000_000],
]) {
  test(`files fill a line of ${kbit} kbit/s, and texts pass them`, async (t) => {
    const sites = new FakeSites(t, Array(3).fill(roundTripMs));
    const { chat } = await visit(t, sites);
    sites.kbit = kbit;
    const { isDone, checked } = await transfer(chat, sites, size, 2);
    let totalMs = await sites.wait(2000);
    while (!isDone()) {
      const { lastSeq } = chat.open;
      await chat.write(chat.open, [{ kind: Kind.TEXT, text: "stop" }]);
      const tookMs = await sites.until(() => chat.open.lastSeq > lastSeq);
      assert(tookMs < 2000, `a text and its acknowledgement took ${tookMs} ms`);
      totalMs += tookMs;
    }
    await checked;
    assert(totalMs < (1.3 * 2 * 8 * size) / kbit, `the files took ${totalMs} ms`);
    assert.deepEqual(sites.seats, [1]);
  });
}

test("the saved copy is filled at 64 kbit/s, and texts pass it", async (t) => {
  const sites = new FakeSites(t, [300]);
  const { chat } = await visit(t, sites);
  sites.kbit = 64;
  await storage.chooseCopy(true);
  chat.copy = new SavedCopy(chat);
  for (let count = 0; count < 8; count++) {
    await sites.wait(1500);
    const { lastSeq } = chat.open;
    await chat.write(chat.open, [{ kind: Kind.TEXT, text: "stop" }]);
    const tookMs = await sites.until(() => chat.open.lastSeq > lastSeq);
    assert(tookMs < 750, `a text and its acknowledgement took ${tookMs} ms`);
  }
  const { records } = await loadCopy(ownerOf(chat.model.device));
  assert.equal(records[0].kept.runs.length, 100);
});

test("a saved copy that is shown during a slow login costs no round trip", async (t) => {
  const sites = new FakeSites(t, [600]);
  const { chat: earlier } = await visit(t, sites);
  await storage.chooseCopy(true);
  earlier.copy = new SavedCopy(earlier);
  await sites.wait(5000);
  sites.lastSeq = 230n;
  const chat = new Chat();
  t.after(() => chat.client.forgetUser());
  chat.show(ROOM.key);
  await chat.start();
  chat.copy = new SavedCopy(chat);
  const timeline = chat.timelineOf(chat.open);
  const savedMs = await sites.until(() => timeline.to === 200n);
  const liveMs = await sites.until(() => timeline.to === 230n);
  assert.equal(Math.round((savedMs + liveMs) / 600), 4);
});

test("files continue at 64 kbit/s on a server of version 0.3.0 when theirs dies", async (t) => {
  const sites = new FakeSites(t, [100, 100, 100]);
  const { chat } = await visit(t, sites);
  sites.kbit = 64;
  const { isDone, checked } = await transfer(chat, sites, 140_000);
  await sites.wait(3000);
  sites.servers[0].isDead = true;
  sites.servers[1].isOld = true;
  assert((await sites.until(() => sites.seats.length > 1)) < 5000);
  await sites.until(isDone);
  await checked;
  assert.deepEqual(sites.seats, [1, 2]);
});

test("a file whose cluster does not answer leaves the window to others", async (t) => {
  const sites = new FakeSites(t, [100]);
  const { chat } = await visit(t, sites);
  sites.unreachable = [];
  const { isDone, checked } = await transfer(chat, sites, 100_000);
  await sites.wait(1000);
  sites.unreachable = [];
  await sites.wait(5000);
  assert.deepEqual(new Set(sites.unreachable), new Set([0]));
  sites.unreachable = undefined;
  await sites.until(isDone);
  await checked;
});

test("a line that stalls under a file is not taken for a dead server", async (t) => {
  const sites = new FakeSites(t, [100, 100, 100]);
  const { chat } = await visit(t, sites);
  sites.servers[0].roundTripMs = 6000;
  await sites.until((await transfer(chat, sites, 10_000)).isDone);
  assert.deepEqual(sites.seats, [1]);
});

for (const [name, roundTripsMs, features, dials] of [
  ["at one site are not measured", [200, 20, 20], 0n, 3],
  ["that are about as near are measured ever more rarely", [240, 200, 200], Feature.FAR_APART, 9],
]) {
  test(`servers ${name}, and the page stays`, async (t) => {
    const sites = new FakeSites(t, roundTripsMs);
    sites.features |= features;
    await visit(t, sites);
    await sites.wait(30_000);
    assert.deepEqual([sites.seats, sites.dials], [[1], dials]);
  });
}

test("a near server is found although the line was busy at first", async (t) => {
  const sites = new FakeSites(t, [600, 520, 600]);
  sites.features |= Feature.FAR_APART;
  await visit(t, sites);
  await sites.wait(10_000);
  for (const server of sites.servers) server.roundTripMs -= 500;
  await sites.wait(20_000);
  assert.deepEqual(sites.seats, [1, 2]);
});

test("the page moves to the near server, leaves it when it dies, and returns", async (t) => {
  const sites = new FakeSites(t, [100, 100, 20]);
  sites.features |= Feature.FAR_APART;
  await visit(t, sites);
  await sites.wait(10_000);
  assert.deepEqual(sites.seats, [1, 3]);
  sites.servers[2].isDead = true;
  assert((await sites.until(() => sites.seats.length > 2)) < 2000);
  await sites.wait(10_000);
  sites.servers[2].isDead = false;
  sites.sessions.at(-1).reply({ cluster: sites.state });
  await sites.wait(10_000);
  assert.deepEqual(sites.seats, [1, 3, 2, 3]);
});

test("a server that falls silent during the login is left", async (t) => {
  const sites = new FakeSites(t, [20, 20, 20]);
  sites.dropsFirstLogin = true;
  const { tookMs } = await visit(t, sites, [2, 3].map(urlOf));
  assert.equal(new Set(sites.seats).size, 2);
  assert(tookMs < 3000, `${tookMs} ms`);
});

test("a silent server is left although the others still hear it", async (t) => {
  const sites = new FakeSites(t, [20, 20, 20]);
  await visit(t, sites);
  await sites.wait(1000);
  sites.servers[0].isCutOff = true;
  const tookMs = await sites.until(() => sites.seats.length > 1);
  assert(tookMs < 3000, `${tookMs} ms`);
});

test("a server without a leader is left for a follower while the leader is silent", async (t) => {
  const sites = new FakeSites(t, [20, 20, 20]);
  await visit(t, sites);
  await sites.wait(1000);
  sites.servers[sites.state.leaderSeat - 1].isCutOff = true;
  sites.sessions[0].reply({ cluster: { ...sites.state, leaderSeat: 0 } });
  const tookMs = await sites.until(() => sites.seats.length > 1);
  assert.deepEqual(sites.seats, [1, 2]);
  assert(tookMs < 3000, `${tookMs} ms`);
});
