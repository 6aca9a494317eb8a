// The servers' side of sending, by the rules in proto/client.proto, for one device.

import assert from "node:assert/strict";
import { fromUtf8, hex } from "../../../assets/web/app/protocol/bytes.js";
import { Code, Feature, Kind, disconnected } from "../../../assets/web/app/protocol/codes.js";

export const ID = new Uint8Array(16);
export const ROOM = 1n;
/** A room whose messages another cluster orders. */
export const LINKED_ROOM = 2n;
const QUOTA_USED_UP = 46;

/** Frames wait in both directions until the test moves them. */
class FakeConnection {
  isClosed = false;
  roundTripMs = 0;
  toServer = [];
  toPage = [];
  #reader;

  send(frame) {
    if (!this.isClosed) this.toServer.push(frame);
  }

  next() {
    if (this.isClosed) return Promise.reject(disconnected());
    return new Promise((resolve, reject) => (this.#reader = { resolve, reject }));
  }

  deliver() {
    if (!this.#reader || this.toPage.length === 0) return;
    this.#reader.resolve(this.toPage.shift());
    this.#reader = undefined;
  }

  close() {
    this.isClosed = true;
    this.#reader?.reject(disconnected());
  }
}

export class FakeCluster {
  /** The accepted messages in order, each with the content of its file. */
  messages = [];
  refusedTexts = new Set();
  connections = [];
  #lastNumber = 0n;
  #confirmed = 0n;
  #outcomes = new Map();
  #textsByNumber = new Map();
  #uploads = new Map();
  #unplaced = [];
  #resumed;
  #features = 0n;
  #isFaulty;

  /** `isFaulty` decides whether a message meets a fault. */
  constructor(isFaulty) {
    this.#isFaulty = isFaulty;
  }

  connect() {
    this.connections = this.connections.filter(({ toServer }) => toServer.length > 0);
    const connection = new FakeConnection();
    this.connections.push(connection);
    // Every other server is of version 0.3.0.
    this.#features ^= Feature.FILE_PIECES;
    return { connection, welcome: { cluster: ID, generation: 1n, features: this.#features } };
  }

  /** Answers the next frame. That of a closed connection still has its effect. */
  serve(connection) {
    const { resume, send, upload } = connection.toServer.shift() ?? {};
    if (send) connection.toPage.push(...this.#onSend(send));
    if (upload) connection.toPage.push(this.#onUpload(upload));
    if (resume && !connection.isClosed) {
      this.#resumed = connection;
      const sends = [{ group: 0, lastNumber: this.#lastNumber }];
      connection.toPage.push({ ack: { outcomes: [...this.#unplaced] } }, { ready: { sends } });
    }
  }

  /** The linked cluster orders the next message. */
  place() {
    const accepted = this.#unplaced.shift();
    if (!accepted) return;
    const placed = { ...accepted, firstSeq: accepted.firstNumber };
    this.#outcomes.set(placed.firstNumber, placed);
    const run = { ...placed, device: ID, group: 0, bodies: [{}] };
    this.#resumed.toPage.push({ push: { runs: [run] } });
  }

  #onUpload({ request, id, offset, data }) {
    let content = this.#uploads.get(hex(id)) ?? "";
    if (Number(offset) === content.length) content += fromUtf8(data);
    this.#uploads.set(hex(id), content);
    return { uploaded: { request, stored: BigInt(content.length) } };
  }

  #onSend({ runs: [run], confirmed }) {
    const { firstNumber: number, conversation } = run;
    const [{ kind, data }] = run.bodies;
    const fileId = data.slice(0, kind === Kind.FILE ? ID.length : 0);
    const text = fromUtf8(data.slice(fileId.length));
    assert.equal(this.#textsByNumber.get(number) ?? text, text, `number ${number} is used twice`);
    assert(confirmed <= this.#lastNumber, "the page confirms a number that has no outcome");
    this.#textsByNumber.set(number, text);
    if (confirmed > this.#confirmed) this.#confirmed = confirmed;

    const outcome = { firstNumber: number, count: 1, conversation, firstSeq: 0n, refusal: 0 };
    if (number <= this.#confirmed || this.#isFaulty()) return [];
    if (this.#isFaulty()) return [{ busy: { retryAfterMs: 100 } }];
    if (this.#isFaulty())
      return [{ ack: { outcomes: [{ ...outcome, refusal: Code.OVERLOADED }] } }];
    const expected = this.#lastNumber + 1n;
    if (number > expected) return [{ ack: { outcomes: [], expected } }];
    if (number === expected) {
      this.#lastNumber = number;
      this.#outcomes.set(number, outcome);
      if (this.#isFaulty()) {
        outcome.refusal = QUOTA_USED_UP;
        this.refusedTexts.add(text);
      } else {
        this.messages.push({ text, conversation, content: this.#uploads.get(hex(fileId)) });
        if (conversation === LINKED_ROOM) this.#unplaced.push(outcome);
        else outcome.firstSeq = number;
      }
    }
    return [{ ack: { outcomes: [this.#outcomes.get(number)] } }];
  }
}
