// Exports from unreliable servers, the rights in a room, and the life of a link for a phone.

import assert from "node:assert/strict";
import { test } from "node:test";
import { exportConversation } from "../../../assets/web/app/model/export/export.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { Pairing, addressForPhone } from "../../../assets/web/app/model/pairing.js";
import { memberChanges } from "../../../assets/web/app/model/room-rights.js";
import { fromUtf8, toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Kind, Refusal, Role } from "../../../assets/web/app/protocol/codes.js";
import { forSeeds } from "../support/seeds.js";

const ID = new Uint8Array(16);
/** Several messages share each time. */
const timeOf = (seq) => Math.ceil(seq / 3);
const runAt = (seq) => ({
  conversation: 1n,
  firstSeq: seq,
  firstNumber: seq,
  atMs: BigInt(timeOf(Number(seq))),
  origin: ID,
  device: ID,
  group: 0,
  senderName: "bob",
  bodies: [{ kind: Kind.TEXT, data: toUtf8("text") }],
});

/** `serve` may change each page on its way. */
async function exported(length, serve, request = {}) {
  const room = {
    key: "ops",
    name: "#ops",
    title: "#ops",
    isRoom: true,
    firstSeq: 1n,
    lastSeq: BigInt(length),
  };
  const stop = new AbortController();
  const read = async ({ fetch }) => {
    if (!fetch) throw new Refusal(Code.HISTORY_UNAVAILABLE);
    const runs = [];
    for (let seq = fetch.from; seq <= fetch.to; seq++) runs.push(runAt(seq));
    return { history: { runs: serve(runs, { model, stop }) ?? runs } };
  };
  const conversations = new Map([[room.key, room]]);
  const model = { conversations, find: (key) => conversations.get(key), deleted: new Set() };
  const { contents, ...result } = await exportConversation(
    { model, status: { server: {} }, client: { read } },
    room,
    { format: "json", fromMs: 0, toMs: Infinity, ...request },
    { signal: stop.signal, onDelay() {}, onProgress() {} },
  );
  return { ...result, lines: fromUtf8(contents()).split("\n").slice(0, -1) };
}

test("an export has each message of its time once, however the pages are cut", () =>
  forSeeds(20, async (below) => {
    const length = below(3000);
    const fromMs = below(timeOf(length) + 5);
    const toMs = fromMs + 1 + below(200);
    const cut = (runs) => runs.slice(0, 1 + below(200));
    const { lines } = await exported(length, cut, { fromMs, toMs });
    const seqs = Array.from({ length }, (_, at) => at + 1);
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).seq),
      seqs.filter((seq) => fromMs <= timeOf(seq) && timeOf(seq) < toMs),
    );
  }));

test("an acknowledgement quotes its message although that precedes the export", async () => {
  const acknowledgements = [{ seq: 2n, name: "ann", atMs: BigInt(timeOf(1000)), isTaken: false }];
  const acknowledge = (runs) => {
    const last = runs.find(({ firstSeq }) => firstSeq === 1000n);
    if (last) last.bodies[0].metadata = { acknowledgements };
  };
  const request = { fromMs: timeOf(1000) };
  const text = await exported(1000, acknowledge, { ...request, format: "text" });
  assert.match(text.lines[1], /ann acknowledged "text" \(bob, 1970-01-01T00:00:00.001Z\)$/);
  const json = await exported(1000, acknowledge, request);
  const [whole] = (await exported(2, () => {})).lines.slice(1);
  assert.equal(JSON.parse(json.lines[0]).acknowledgements[0].id, JSON.parse(whole).id);
});

test("an export waits for a server that is behind, and is never silently incomplete", async () => {
  let pages = 0;
  assert.equal((await exported(100, (runs) => (++pages === 2 ? [] : runs))).count, 100);
  await assert.rejects(
    exported(9, (runs) => runs.slice(1)),
    /export again/,
  );
  await assert.rejects(
    exported(9, (_, { model }) => model.conversations.clear()),
    /restored/,
  );
  await assert.rejects(
    exported(9, (_, { stop }) => stop.abort()),
    /abort/,
  );
  const lose = ([run]) => [{ ...run, sender: { cluster: ID, number: 2n ** 64n - 1n } }];
  assert.match((await exported(1, lose, { format: "text" })).lines[0], /were lost/);
  const bodies = [{ kind: Kind.TEXT, data: toUtf8("[file: a.log, 1 B]") }];
  assert.match((await exported(1, ([run]) => [{ ...run, bodies }])).caveats[0], /some files/);
});

test("an export keeps no text that is deleted while it runs", async () => {
  const [{ key }] = messagesOf([runAt(1n)]);
  const deleteFirst = ([{ firstSeq }], { model }) => {
    if (firstSeq > 1n) model.deleted.add(key);
  };
  await assert.rejects(exported(100, deleteFirst), /just been deleted/);
  assert.equal((await exported(100, deleteFirst, { fromMs: 2 })).count, 97);
});

test("a role is offered the changes that the servers allow it", () => {
  for (const [own, role, name, expected, facts] of [
    ["MEMBER", "INVITED", "bob", ""],
    ["MODERATOR", "INVITED", "bob", "withdraw ban"],
    ["MODERATOR", "BANNED", "bob", "unban"],
    ["MODERATOR", "MEMBER", "bob", "unvoice remove ban", { isVoiced: true }],
    ["MODERATOR", "MEMBER", "bob", "voice unvoice remove ban"],
    ["MODERATOR", "MODERATOR", "bob", ""],
    ["OWNER", "MODERATOR", "bob", "member owner remove ban"],
    ["OWNER", "OWNER", "bob", ""],
    ["OWNER", "MEMBER", "bob@east", "remove ban"],
    ["OWNER", "INVITED", "*@east", "remove"],
    ["OWNER", "OWNER", "me", "", { isSelf: true }],
    ["OWNER", "OWNER", "me", "moderator member", { isSelf: true, hasSuccessor: true }],
  ]) {
    const conversation = { name: "#ops", room: { role: Role[own], moderated: true } };
    const changes = memberChanges(conversation, { name, role: Role[role] }, facts ?? {});
    assert.equal(changes.join(" "), expected, `${own} ${role} ${name}`);
  }
});

test("a phone gets an address outside this machine, if there is one", () => {
  const urls = ["http://[::1]:80", "http://127.0.0.2", "https://127.example"];
  assert.equal(addressForPhone("http://localhost:8080", urls), "https://127.example");
  assert.equal(addressForPhone("https://chat.example", urls), "https://chat.example");
});

test("a link is withdrawn when it is closed or expires, unless it is used or copied", async () => {
  const revokes = async ({ seenAtMs = 0n, isCopied = false, validMs = 600_000n }) => {
    let isRevoked = false;
    const request = async ({ revoke }) => {
      isRevoked ||= Boolean(revoke);
      return { deviceList: { devices: [{ id: ID, seenAtMs }] } };
    };
    const pairing = Object.assign(new Pairing({ request }, { device: ID, validMs }), { isCopied });
    await pairing.watch(validMs ? AbortSignal.abort() : new AbortController().signal);
    return isRevoked;
  };
  const cases = [{}, { validMs: 0n }, { seenAtMs: 1n }, { isCopied: true }];
  assert.deepEqual(await Promise.all(cases.map(revokes)), [true, true, false, false]);
});
