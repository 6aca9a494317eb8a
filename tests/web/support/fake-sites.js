// Servers at a distance, behind one line with a limited rate and an unlimited queue, on a virtual
// clock. They have one room and one file. Import this before the page's modules.

import { clock } from "./fake-browser.js";

import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import { storageEvents } from "../../../assets/web/app/client/database.js";
import { concat, toUtf8 } from "../../../assets/web/app/protocol/bytes.js";
import { decode, encode } from "../../../assets/web/app/protocol/codec.js";
import { CODES, Feature, LIMITS, MESSAGES, Role } from "../generated.js";

export const ID = new Uint8Array(16);
export const ALICE = { cluster: ID, number: 1n };
const BOB = { cluster: ID, number: 2n };
const STEP_MS = 10;
/** The storage handles about one request in a turn of the event loop. */
const TURNS_PER_STEP = 12;
/** Those of TCP, TLS and the upgrade. */
const HANDSHAKES = 3;
const MESSAGE_BYTES = 4096;

export const urlOf = (seat) => `https://server-${seat}.invalid`;

// The client of each test listens for as long as the page lives.
setMaxListeners(Infinity, document, storageEvents);
globalThis.location = { origin: urlOf(1) };
Object.defineProperty(globalThis, "navigator", {
  value: { userAgent: "", locks: { request: (_name, _options, hold) => hold() } },
});

/** Uses the page's codec in the other direction. */
function asServer(convert, value) {
  const { ClientFrame, ServerFrame } = MESSAGES;
  Object.assign(MESSAGES, { ClientFrame: ServerFrame, ServerFrame: ClientFrame });
  const converted = convert(value);
  Object.assign(MESSAGES, { ClientFrame, ServerFrame });
  return converted;
}

const runOf = (seq) => ({
  conversation: 1n,
  firstSeq: seq,
  firstNumber: seq,
  sender: BOB,
  origin: ID,
  device: ID.map(() => 1),
  bodies: [{ data: toUtf8(`line ${seq}`) }],
});

/** The page's WebSocket, and the session at its other end. */
class FakeSocket {
  static OPEN = 1;
  readyState = 0;
  #received = Buffer.alloc(0);
  #isWelcomed = false;
  #uploaded = 0;

  constructor(sites, address) {
    this.sites = sites;
    this.server = sites.servers.find(({ seat }) => address.includes(`server-${seat}.`));
    const { roundTripMs, isOld, isDead } = this.server;
    sites.dials++;
    if (isDead) return;
    const hello = new URL(address).searchParams.get("hello");
    const onUpgrade = () => {
      sites.carry("down", this.server, 0, () => this.#open());
      if (hello && !isOld) this.#receive(Buffer.from(hello, "base64url"));
    };
    setTimeout(onUpgrade, (HANDSHAKES - 0.5) * roundTripMs);
  }

  #open() {
    if (this.readyState !== 0) return;
    this.readyState = FakeSocket.OPEN;
    this.onopen();
  }

  close() {
    this.readyState = 3;
  }

  send(bytes) {
    this.sites.carry("up", this.server, bytes.length, () => this.#receive(bytes));
  }

  reply(frame) {
    const bytes = Buffer.concat([Buffer.alloc(4), asServer(encode, frame)]);
    bytes.writeUInt32BE(bytes.length - 4);
    for (let at = 0; at < bytes.length; at += MESSAGE_BYTES) {
      const data = bytes.subarray(at, at + MESSAGE_BYTES);
      this.sites.carry("down", this.server, data.length, () => this.onmessage?.({ data }));
    }
  }

  #receive(bytes) {
    this.#received = Buffer.concat([this.#received, bytes]);
    if (this.#received.length < 4 + this.#received.readUInt32BE()) return;
    const [[name, content]] = Object.entries(asServer(decode, this.#received.subarray(4)));
    this.#received = Buffer.alloc(0);
    this.#handlers[name]?.(content);
  }

  #handlers = {
    hello: () => {
      if (this.#isWelcomed) return;
      this.#isWelcomed = true;
      const { seat, isOld } = this.server;
      const { state, features } = this.sites;
      this.reply({ welcome: { seat, state, cluster: ID, features: isOld ? 0n : features } });
    },
    ping: (pong) => this.reply({ pong }),
    token: () => {
      this.sites.sessions.push(this);
      if (this.sites.dropsFirstLogin && this.sites.sessions.length === 1)
        this.server.isCutOff = true;
      this.reply({ authenticated: {} });
    },
    resume: () => {
      const { lastSeq, read, lastNumber } = this.sites;
      const room = { role: Role.MEMBER, read, unread: lastSeq - read };
      this.reply({ conversations: { conversations: [{ id: 1n, title: "ops", lastSeq, room }] } });
      this.reply({ ready: { sends: [{ lastNumber }] } });
    },
    askWebUrls: ({ request }) => {
      const urls = this.sites.servers.map(({ seat }) => urlOf(seat));
      this.reply({ webUrls: { request, urls, complete: true } });
    },
    fetch: (fetch) => {
      const to = fetch.to < this.sites.lastSeq ? fetch.to : this.sites.lastSeq;
      const runs = [];
      for (let seq = fetch.from; seq <= to; seq++) runs.push(runOf(seq));
      this.reply({ history: { ...fetch, to, runs } });
    },
    send: ({ runs: [run] }) => {
      this.sites.lastNumber = run.firstNumber;
      this.reply({ ack: { outcomes: [{ ...run, count: 1, firstSeq: ++this.sites.lastSeq }] } });
    },
    fetchFile: ({ request, range }) => {
      if (this.sites.unreachable) {
        this.sites.unreachable.push(range.length);
        return this.reply({ refused: { request, code: CODES.UNREACHABLE } });
      }
      const offset = Number(range.offset);
      const unit = this.server.isOld ? LIMITS.fileChunk : 1;
      assert.equal(offset % unit, 0);
      const data = this.sites.file.subarray(offset, offset + Math.ceil(range.length / unit) * unit);
      this.reply({ fetchedFile: { request, part: { data } } });
    },
    upload: ({ request, info, offset, data, pipelined }) => {
      const { sites } = this;
      if (data.length === 0) this.#uploaded = sites.stored;
      else assert(Number(offset) === this.#uploaded && pipelined === !this.server.isOld);
      const end = this.#uploaded + data.length;
      assert(data.equals(sites.file.subarray(this.#uploaded, end)));
      this.#uploaded = end;
      sites.stored = end === Number(info.size) ? end : end - (end % LIMITS.fileChunk);
      this.reply({ uploaded: { request, stored: sites.stored } });
    },
  };
}

export class FakeSites {
  features = Feature.EARLY_RESUME | Feature.FILE_PIECES;
  kbit = Infinity;
  lastSeq = 200n;
  read = 200n;
  lastNumber = 0n;
  file = concat([]);
  /** The bytes of the file that an upload has stored. */
  stored = 0;
  /** While this is a list, requests for the file are refused, and it gets their lengths. */
  unreachable;
  /** The server of the first login falls silent at that moment. */
  dropsFirstLogin = false;
  dials = 0;
  sessions = [];
  #freeAt = { up: 0, down: 0 };
  #packets = [];
  #timers;

  constructor(t, roundTripsMs) {
    const sites = this;
    this.servers = roundTripsMs.map((roundTripMs, index) => ({ seat: index + 1, roundTripMs }));
    this.#timers = t.mock.timers;
    this.#timers.enable({ apis: ["setTimeout", "setInterval"] });
    globalThis.WebSocket = class extends FakeSocket {
      constructor(address) {
        super(sites, address);
      }
    };
  }

  get state() {
    const live = this.servers.filter(({ isDead }) => !isDead);
    return { leaderSeat: live.at(-1).seat, live: live.length, voters: this.servers.length };
  }

  /** The server of each login so far. */
  get seats() {
    return this.sessions.map(({ server }) => server.seat);
  }

  carry(direction, server, bytes, deliver) {
    const leavesAt = Math.max(this.#freeAt[direction], clock.ms) + (8 * bytes) / this.kbit;
    this.#freeAt[direction] = leavesAt;
    // The other servers still count one that is only cut off from the page.
    if (server.isDead || server.isCutOff) return;
    this.#packets.push({ at: leavesAt + server.roundTripMs / 2, deliver });
  }

  /** Returns the milliseconds that it took. */
  async until(isDone) {
    const begin = clock.ms;
    while (!isDone()) {
      assert(clock.ms - begin < 120_000, `never: ${isDone}`);
      clock.ms += STEP_MS;
      this.#timers.tick(STEP_MS);
      for (const packet of this.#packets.splice(0).sort((a, b) => a.at - b.at)) {
        if (packet.at <= clock.ms) packet.deliver();
        else this.#packets.push(packet);
      }
      for (let turn = 0; turn < TURNS_PER_STEP; turn++) await setImmediate();
    }
    return clock.ms - begin;
  }

  wait(ms) {
    const end = clock.ms + ms;
    return this.until(() => clock.ms >= end);
  }
}
