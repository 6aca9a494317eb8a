// Rooms with changes, pins and retention as a server has them, and a tab that keeps a saved copy of
// them on a virtual clock. Import this before the page's modules.

import { clock } from "./fake-browser.js";

import { setImmediate } from "node:timers/promises";
import * as storage from "../../../assets/web/app/client/storage.js";
import { SavedCopy } from "../../../assets/web/app/model/copy/saved-copy.js";
import { Model } from "../../../assets/web/app/model/model.js";
import { toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Refusal, disconnected } from "../../../assets/web/app/protocol/codes.js";
import { Feature, Kind, PLACEHOLDER_DEVICE, Role } from "../generated.js";

const ID = new Uint8Array(1);
const [ALICE, BOB, LOST] = [1n, 2n, 2n ** 64n - 1n].map((number) => ({ cluster: ID, number }));
export const DEVICE = {
  id: ID,
  token: ID,
  account: { user: ALICE, name: "alice" },
  cluster: { id: ID, generation: 1n },
};
const STEP_MS = 250;
const TURNS_PER_STEP = 8;

const idOf = (seq) => ({ origin: ID, device: ID, group: 0, number: BigInt(seq) });

export class Room {
  /** The message with the seq n has the index n - 1. */
  log = [];
  pins = [];
  removedTo = 0;
  isMember = true;
  isUnavailable = false;

  constructor(id) {
    this.id = BigInt(id);
  }

  /** Returns the frame that is pushed. */
  add(text, kind = Kind.TEXT, subject = undefined) {
    const isGone = (one) => one.kind !== Kind.DELETION && [one.seq, one.subject].includes(subject);
    for (const one of kind === Kind.DELETION ? this.log.filter(isGone) : [])
      Object.assign(one, { kind: Kind.DELETED, text: "" });
    this.log.push({ seq: this.log.length + 1, text, kind, subject });
    return { push: { runs: [this.#runOf(this.log.at(-1))] } };
  }

  changesOf(seq, kind) {
    return this.log.filter((one) => one.subject === seq && one.kind === kind);
  }

  get description() {
    const { id, log } = this;
    const room = { role: this.isMember ? Role.MEMBER : Role.NONE, read: 0n, unread: 0n };
    const lastSeq = BigInt(log.length);
    const info = { id, title: `room${id}`, members: [], lastSeq, lastAtMs: id, room };
    const pins = this.pins.map((seq) => ({ message: idOf(seq), seq: BigInt(seq) }));
    const details = { conversation: id, mentions: [], pins };
    return { conversations: { conversations: [info] }, details };
  }

  answer({ fetch, fetchMessage }) {
    if (this.isUnavailable || !this.isMember) return new Refusal(Code.HISTORY_UNAVAILABLE);
    const from = Number(fetch?.from ?? fetchMessage.message.number);
    const isRemoved = from <= this.removedTo;
    if (isRemoved && fetchMessage) return new Refusal(Code.NO_SUCH_MESSAGE);
    const to = Math.min(Number(fetch?.to ?? from), isRemoved ? this.removedTo : this.log.length);
    const page = this.log.slice(from - 1, to);
    const changes = (isRemoved || !(fetch ?? fetchMessage).withChanges ? [] : page)
      .flatMap(({ seq }) => [
        ...this.changesOf(seq, Kind.EDIT).slice(-1),
        ...this.changesOf(seq, Kind.REACTION),
      ])
      .filter(({ seq }) => seq > to);
    return {
      history: { to: BigInt(to), runs: [...page, ...changes].map((one) => this.#runOf(one)) },
    };
  }

  #runOf({ seq, text, kind, subject, isLost }) {
    const { number, ...id } = idOf(seq);
    const run = {
      ...id,
      conversation: this.id,
      firstSeq: number,
      firstNumber: number,
      atMs: number,
    };
    const body = { kind, data: toUtf8(text), refersTo: subject && idOf(subject) };
    if (isLost) return { ...run, sender: LOST, bodies: [{ kind: Kind.DELETED, data: toUtf8("") }] };
    if (seq > this.removedTo) return { ...run, sender: BOB, senderName: "bob", bodies: [body] };
    const device = ((this.id << 64n) | PLACEHOLDER_DEVICE).toString(16).padStart(32, "0");
    const bodies = [{ kind: Kind.DELETED, data: ID }];
    return { ...run, group: 1, device: Buffer.from(device, "hex"), bodies };
  }
}

/** Has the parts of a Chat that the saved copy uses. */
export class CopyTab {
  model = new Model(DEVICE, []);
  status = {};
  outbox = [];
  requests = 0;
  /** An answer is read at once and arrives after this time, so pushes can overtake it. */
  delayMs = () => 0;
  client = {
    isLeader: true,
    isIdle: true,
    request: (frame) => this.#request(frame),
    onCopyChanged: () => this.copy.onEvent({ type: "copy" }),
  };
  copy = new SavedCopy(this);
  #session;

  onChange() {}

  connect(rooms, { isReadOnly = false, generation = 1n } = {}) {
    this.disconnect();
    this.#session = { rooms };
    this.copy.onEvent({ type: "ready" });
    this.model.beginSession(
      { ...DEVICE, cluster: { id: ID, generation } },
      { cluster: ID, generation, features: isReadOnly ? Feature.READ_ONLY : 0n },
      rooms.filter(({ isMember }) => isMember).map(({ description }) => description),
    );
  }

  disconnect() {
    this.#session = undefined;
    this.copy.onEvent({ type: "status", status: { phase: "connecting" } });
  }

  close() {
    this.client.isLeader = false;
    this.#session = undefined;
  }

  receive(frame) {
    if (!this.#session) return;
    this.copy.onEvent({ type: "frame", frame });
    this.model.onFrame(frame);
  }

  async #request(frame) {
    this.requests++;
    const session = this.#session;
    const { conversation } = frame.fetch ?? frame.fetchMessage;
    const answer = session.rooms.find(({ id }) => id === conversation).answer(frame);
    const ms = this.delayMs();
    if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms));
    if (session !== this.#session) throw disconnected();
    if (answer instanceof Error) throw answer;
    return answer;
  }
}

/** Logs in with a saved copy, and returns a function that lets time pass. */
export async function beginVisit(t) {
  t.mock.timers.reset();
  t.mock.timers.enable({ apis: ["setTimeout"] });
  await storage.forgetUser(DEVICE);
  await storage.chooseCopy(true);
  return async (ms) => {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      clock.ms += STEP_MS;
      t.mock.timers.tick(STEP_MS);
      for (let turn = 0; turn < TURNS_PER_STEP; turn++) await setImmediate();
    }
  };
}
