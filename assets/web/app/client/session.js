// One connection, from the server's welcome to its end.

import { ONLY_GROUP, WARNING } from "../generated.js";
import { hex } from "../protocol/bytes.js";
import { Code, Feature, Refusal, disconnected } from "../protocol/codes.js";
import { Keepalive } from "./keepalive.js";
import { logIn, newDevice } from "./login.js";
import { resume } from "./outbox.js";
import { Requests } from "./requests.js";
import { Sender } from "./sender.js";
import { hasLeader } from "./servers.js";
import * as storage from "./storage.js";
import { upload } from "./upload.js";

/** @import { Cursor, Ready, ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { ClientEvent } from "./events.js" */
/** @import { Credentials } from "./login.js" */
/** @import { Greeted } from "./servers.js" */
/** @import { Device, Unsent } from "./storage.js" */

/** The server ends the session, or is too busy for the login. */
export class SentAway extends Error {
  /** @param {{text?: string, retryAfterMs: number}} reason */
  constructor({ text, retryAfterMs }) {
    super(text || "the server is busy, or there were too many attempts: try again in a moment");
    this.retryAfterMs = retryAfterMs;
  }
}

export class Session {
  isReady = false;
  /** When the server lost its leader, by `performance.now()`. @type {number | undefined} */
  leaderlessSince;
  /** This page's position in the log. @type {Cursor | undefined} */
  cursor;
  /** Missing in a read-only session. @type {Sender | undefined} */
  sender;
  onChange = () => {};
  #emit;

  /**
   * @param {Greeted} greeted
   * @param {Device} device
   * @param {(event: ClientEvent) => void} emit
   */
  constructor({ connection, welcome }, device, emit) {
    this.connection = connection;
    this.welcome = welcome;
    this.device = device;
    this.cluster = welcome.state;
    this.isReadOnly = Boolean(welcome.features & Feature.READ_ONLY);
    this.leaderlessSince = hasLeader(this.cluster) ? undefined : performance.now();
    this.requests = new Requests(connection);
    this.keepalive = new Keepalive(connection);
    this.#emit = emit;
  }

  /** @param {Credentials | undefined} credentials */
  async logIn(credentials) {
    this.device = await logIn(this.device, credentials, this.welcome, async (attempt) => {
      this.connection.send(attempt);
      for (;;) {
        const { authenticated } = await this.#next();
        if (authenticated) return authenticated;
      }
    });
    if (credentials) this.#emit({ type: "outbox" });
  }

  /**
   * Rejects with the reason for the session's end.
   * @param {Cursor | undefined} cursor The server first catches up with this.
   */
  async run(cursor) {
    this.cursor = cursor;
    this.connection.send({ resume: { cursor } });
    const frames = [];
    let frame;
    while (!(frame = await this.#next()).ready) frames.push(frame);
    if (!this.isReadOnly) await this.#beginSending(frame.ready, frames);
    this.isReady = true;
    const { id, nextNumber, account, cluster } = this.device;
    this.#emit({
      type: "ready",
      device: { id, nextNumber, account, cluster },
      welcome: this.welcome,
      frames,
    });
    this.onChange();
    for (;;) this.#onFrame(await this.#next());
  }

  close() {
    this.connection.close();
    this.requests.close();
  }

  /** The next frame that does not concern the connection as a whole. */
  async #next() {
    for (;;) {
      const frame = await this.connection.next();
      const { refused, goAway, busy, cluster } = frame;
      if (refused?.request === 0) throw new Refusal(refused.code, refused.text);
      if (goAway) throw new SentAway(goAway);
      if (busy && !this.isReady) throw new SentAway(busy);
      if (!cluster) return frame;
      this.cluster = cluster;
      this.leaderlessSince = hasLeader(cluster)
        ? undefined
        : (this.leaderlessSince ?? performance.now());
      this.onChange();
    }
  }

  /**
   * @param {Ready} ready
   * @param {ServerFrame[]} frames
   */
  async #beginSending(ready, frames) {
    const { cluster: id, generation, clusterName: name } = this.welcome;
    const lastNumber = ready.sends.find(({ group }) => group === ONLY_GROUP)?.lastNumber ?? 0n;
    const unplaced = frames.flatMap(({ ack }) => ack?.outcomes ?? []);
    const spare = await newDevice();
    const device = await storage.change((stored) => {
      if (!stored.device?.token) return undefined;
      // After a login in another tab, the outbox may be another user's.
      if (hex(stored.device.id) !== hex(this.device.id)) throw disconnected();
      const own = Object.assign(stored, { device: stored.device });
      if (resume(own, { lastNumber, unplaced, cluster: { id, generation, name } }))
        return own.device;
      own.device = { ...spare, account: own.device.account, cluster: own.device.cluster };
      return undefined;
    });
    this.#emit({ type: "outbox" });
    if (!device) throw new Renewed();
    this.device = device;
    this.cursor = ready.cursor;
    this.sender = new Sender(this.connection, device, this.#emit, (entry) => this.#upload(entry));
    this.sender.pump();
  }

  /** @param {Unsent} entry */
  async #upload(entry) {
    const ask = (/** @type {Request} */ frame) => this.requests.ask(frame);
    this.keepalive.isUploading = true;
    try {
      await upload(entry, ask, (fraction) =>
        this.#emit({ type: "upload", key: entry.key, fraction }),
      );
    } finally {
      this.keepalive.isUploading = false;
    }
  }

  /** @param {ServerFrame} frame */
  #onFrame(frame) {
    const { ack, busy, push, refused, pong } = frame;
    const index = push?.index ?? ack?.position?.index ?? 0n;
    for (const position of this.cursor?.positions ?? []) {
      if (!this.isReadOnly && index > position.index) position.index = index;
    }
    if (push) this.sender?.onPush(push.runs);
    if (ack) this.sender?.onAck(ack);
    else if (busy) this.sender?.resendAfter(busy.retryAfterMs);
    else if (refused?.request === WARNING) this.#emit({ type: "warning", text: refused.text });
    else if (!pong && !this.requests.onFrame(frame)) this.#emit({ type: "frame", frame });
  }
}

/** The device was replaced by a new one, which needs the password. */
export class Renewed extends Refusal {
  constructor() {
    super(Code.UNKNOWN_DEVICE, "the cluster was restored to an earlier state: log in again");
  }
}
