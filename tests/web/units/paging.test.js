// Metadata, the targets of typed responses, storms, long lists of recipients, mute and "away until".

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { offduty } from "../../../assets/web/app/commands/duty.js";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { matchesOf } from "../../../assets/web/app/model/copy/answers.js";
import { messagesOf } from "../../../assets/web/app/model/message.js";
import { Model } from "../../../assets/web/app/model/model.js";
import { MUTES_CHANNEL, mute } from "../../../assets/web/app/model/mutes.js";
import { RingSchedule } from "../../../assets/web/app/model/ring-schedule.js";
import {
  TargetChanged,
  onShown,
  shownNow,
  targetOfText,
} from "../../../assets/web/app/model/urgent-target.js";
import { answersTo, awaitingMe, callsIn } from "../../../assets/web/app/model/urgent.js";
import { toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Feature, Kind, disconnected } from "../../../assets/web/app/protocol/codes.js";
import { headsFor, labelsIn } from "../../../assets/web/app/text/alert-labels.js";
import { parse } from "../../../assets/web/app/text/markdown.js";
import { endOfPeriod } from "../../../assets/web/app/text/time.js";
import { splitUrgency } from "../../../assets/web/app/text/urgency.js";
import { Reach } from "../generated.js";

process.env.TZ = "Europe/Berlin";
const ZEROS = new Uint8Array(16);
const ANN = { user: { cluster: ZEROS, number: 1n }, name: "ann" };
const BOB = { user: { cluster: ZEROS, number: 2n }, name: "bob" };
const BAD = 1;
const GOOD = 3;

const runOf = (seq, body) => ({
  conversation: 7n,
  firstSeq: seq,
  firstNumber: seq,
  atMs: 1n,
  sender: BOB.user,
  origin: ZEROS,
  device: ZEROS,
  group: 0,
  bodies: [body],
});

/** A body whose metadata gives these parts of its text a state. */
function labelled(text, states) {
  const labels = Object.entries(states ?? {}).map(([part, state]) => {
    const start = Buffer.from(text).lastIndexOf(part);
    return { start, end: start + Buffer.byteLength(part), state };
  });
  return { kind: Kind.TEXT, data: toUtf8(text), metadata: states && { labels, urgency: 0 } };
}

const statesOf = (message) =>
  headsFor(parse(splitUrgency(message.text).rest, ""), labelsIn(message)).flatMap((head) =>
    head ? `${head.label} ${head.state}` : [],
  );

function setUp(features = Feature.PAGING) {
  const model = Object.assign(new Model({ account: ANN }, []), { features });
  const here = new Conversation({ key: "room-7", title: "#ops", id: 7n });
  model.conversations.set(here.key, here);
  const sent = [];
  const chat = {
    model,
    open: here,
    status: { phase: "live", server: {} },
    setAttribute: async (attribute) => sent.push(attribute),
  };
  return { chat, model, here, sent };
}

const waiting = (person) => ({ ...person, isAwaited: true, acknowledgedMs: 0n });
const page = (seq, sender = "pager") => ({
  seq,
  sender,
  message: `message ${seq}`,
  isOpen: true,
  recipients: [waiting(ANN)],
});

test("metadata decides the states of alerts, and words only where there is none", () => {
  for (const [text, states, expected] of [
    ["[FIRING] db1", undefined, ["[FIRING] bad"]],
    ["[FIRING] db1", {}, []],
    ["[!urgent] @ann\r\n(größe) [OK] \x1b[31mdb1 ä\r\nx", { "[OK]": BAD }, ["[OK] bad"]],
    ["[!urgent] [KAPUTT] db1", { "[!urgent] [KAPUTT]": BAD }, ["[KAPUTT] bad"]],
    ["```\n[X] a\n```\n- firing: b", { firing: BAD }, ["- firing bad"]],
    ["🟢 all fine", { "🟢 all fine": GOOD }, ["🟢 good"]],
    ["[NEW] a\nb", { "[NEW]": 9 }, ["[NEW] neutral"]],
    ["[FIRING] a\nb", { "a\nb": BAD }, []],
  ])
    assert.deepEqual(statesOf(messagesOf([runOf(1n, labelled(text, states))])[0]), expected, text);
});

test("an edit replaces the labels and keeps the urgency, also in an offline search", () => {
  const first = runOf(1n, labelled("[KAPUTT] db1", { "[KAPUTT]": BAD }));
  const [message] = messagesOf([first]);
  const edit = {
    ...labelled("\x1b[1m(ä) [HEIL] db1", { "[HEIL]": GOOD }),
    kind: Kind.EDIT,
    refersTo: message.id,
  };
  delete edit.metadata.urgency;
  const runs = [first, runOf(2n, edit)];
  message.apply(messagesOf(runs)[1], true);
  assert.deepEqual(statesOf(message), ["[HEIL] good"]);
  const records = [{ description: { info: {} }, kept: { runs } }];
  const [found] = messagesOf(
    matchesOf({ nameOf: () => "bob", byId: () => setUp().here }, records, { words: ["db1"] }),
  );
  assert.deepEqual([statesOf(found), found.metadata.urgency], [["[HEIL] good"], 0]);
});

test("a typed response is for the message that was shown when typing began", () => {
  const { chat, here } = setUp();
  const show = (now, ...urgent) => {
    here.details = { urgent };
    onShown(awaitingMe(chat), now);
    return shownNow(now);
  };
  const target = (shown, text) => targetOfText(chat, here, shown, text);
  const empty = show(0);
  assert.equal(target(empty, "ack"), undefined);
  const first = show(5000, page(1n), page(2n, "bob"));
  assert.throws(() => target(empty, "ack"), TargetChanged);
  const replaced = show(9000, page(2n, "bob"));
  for (const text of ["ack", "Ack.", "take", "pager: ack"])
    assert.equal(target(first, text), "message 1");
  assert.equal(target(first, "@bob ack"), "message 2");
  for (const text of ["ack all", "ack 123456", "back", "take care"])
    assert.equal(target(first, text), undefined);
  assert.throws(() => target(replaced, "ack"), TargetChanged);
  assert.equal(target(shownNow(10_000), "ack"), "message 2");
  chat.troubleSince = 1;
  assert.throws(() => target(first, "ack all"), /cannot wait/);
  const done = { ...page(2n), isOpen: false, recipients: [{ ...ANN, acknowledgedMs: 1n }] };
  assert.equal(target(show(20_000, done), "ack"), "message 2");
});

test("a storm of 1,000 alerts notifies a few times, and its last alert is not dropped", () => {
  const schedule = new RingSchedule();
  const calls = [];
  const notified = [];
  for (let key = 0; key < 1000; key++) {
    calls.push({ key, own: { round: 1 } });
    const { call } = schedule.next(calls, key * 10);
    if (call) notified.push(call.key);
  }
  assert.deepEqual(notified, [0, 1, 2]);
  calls.push({ key: "drill", isDrill: true, own: { round: 1 } });
  const { waitMs } = schedule.next(calls, 10_000);
  assert.equal(schedule.next(calls, 10_000 + waitMs).call.key, 999);
  assert.deepEqual(schedule.next(calls, 120_000), {});
  calls[5].own.round++;
  assert.equal(schedule.next(calls, 120_000).call.key, 5);
});

test("the list of recipients counts those whom the server leaves out", () => {
  const lines = (features, info) => {
    const { model, here } = setUp(features);
    const recipients = [{ ...waiting(BOB), reach: Reach.NO_SUBSCRIPTION }];
    here.details = { urgent: [{ ...page(1n), recipients, ...info }] };
    return answersTo(model, callsIn(model, here)[0]).map(({ label, text }) => `${label}: ${text}`);
  };
  const unlisted = { acknowledged: 400, unacknowledged: 599, unreached: 7 };
  assert.deepEqual(
    lines(Feature.PAGING, {
      unlisted,
      merged: 12n,
      unreached: [{ name: "bob", reason: "no push" }],
    }),
    [
      "Cannot be paged: bob (no push) and 7 more",
      "Answered: 400 people",
      "Waiting for: bob and 599 more",
      "Earlier messages merged into this one: 12",
    ],
  );
  assert.deepEqual(lines(Feature.PUSH), ["Waiting for: bob (no push)"]);
});

test("a mute is local only if the servers cannot store it", async (t) => {
  const channel = new BroadcastChannel(MUTES_CHANNEL);
  t.after(() => channel.close());
  const { postMessage } = BroadcastChannel.prototype;
  t.mock.method(BroadcastChannel.prototype, "postMessage", function (data) {
    postMessage.call(this.unref(), data);
  });
  const outcome = async ({ chat, here, sent }) => {
    const [[{ data }], where] = await Promise.all([
      once(channel, "message"),
      mute(chat, here, Infinity),
    ]);
    return [where, sent.length, data.untilMs];
  };
  const local = ["in this browser only", 0, Infinity];
  assert.deepEqual(await outcome(setUp()), ["on all your devices", 1, 0]);
  assert.deepEqual(await outcome(setUp(Feature.PUSH)), local);
  const offline = setUp();
  offline.chat.setAttribute = () => Promise.reject(disconnected());
  assert.deepEqual(await outcome(offline), local);
  offline.here.details = { mutedUntilMs: BigInt(Date.now() + 3_600_000) };
  await assert.rejects(mute(offline.chat, offline.here, 0), /no connection/);
});

test("/offduty takes only a time in the future, and needs new servers", async () => {
  // The clocks go forward in the following night.
  const now = Date.parse("2027-03-27T13:00+01:00");
  for (const [typed, end] of [
    ["8h", "2027-03-27T21:00+01:00"],
    ["17:00", "2027-03-27T17:00+01:00"],
    ["9:00", "2027-03-28T09:00+02:00"],
    ["2027-04-10", "2027-04-10T00:00+02:00"],
  ])
    assert.equal(endOfPeriod(typed, now), Date.parse(end), typed);
  for (const typed of ["2", "0h", "25:00", "2020-01-01", "999999y", "soon"])
    await assert.rejects(offduty(setUp(), typed), /not a time in the future/, typed);
  await assert.rejects(offduty(setUp(Feature.PUSH), "8h"), /newer servers/);
});
