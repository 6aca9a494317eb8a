// One connection, from the server's welcome to its end.

import { ONLY_GROUP, WARNING } from "../generated.js";
import { hex } from "../protocol/bytes.js";
import { Code, Feature, Refusal, disconnected } from "../protocol/codes.js";
import { FileParts } from "./file-parts.js";
import { Invitations } from "./invitations.js";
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
/** @import { OnPart } from "./requests.js" */
/** @import { Greeted } from "./servers.js" */
/** @import { Device, Unsent } from "./storage.js" */
/**
 * Makes the requests that leave together with the login.
 * @typedef {(ask: (frame: Request) => Promise<ServerFrame>) => void} AskEarly
 */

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
  /**
   * This page's position in the log. The server first catches up with it.
   * @type {Cursor | undefined}
   */
  cursor;
  /** Missing in a read-only session. @type {Sender | undefined} */
  sender;
  onChange = () => {};
  /** @type {AskEarly} */
  askEarly = () => {};
  #emit;
  #invitations;
  #hasResumed = false;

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
    this.fileParts = new FileParts({ connection, welcome }, this.requests);
    this.keepalive = new Keepalive(connection, this.fileParts);
    this.#invitations = new Invitations(this.requests);
    this.#emit = emit;
  }

  /** A change of the server would interrupt no request. */
  get isIdle() {
    return this.isReady && this.requests.isIdle;
  }

  /**
   * @param {Request} frame
   * @param {OnPart} [onPart]
   */
  request(frame, onPart) {
    const range = frame.fetchFile?.range;
    return range?.length ? this.fileParts.fetch(range) : this.requests.ask(frame, onPart);
  }

  /** @param {Credentials | undefined} credentials */
  async logIn(credentials) {
    // The windows of files need a round trip without load.
    void this.connection.ping();
    this.device = await logIn(this.device, credentials, this.welcome, async (attempt) => {
      this.connection.send(attempt);
      if (this.welcome.features & Feature.EARLY_RESUME) {
        this.#resume();
        if (!credentials) this.askEarly((frame) => this.request(frame));
      }
      for (;;) {
        const { authenticated, factorOffer } = await this.#next();
        if (factorOffer) credentials?.listener?.onNeeded(factorOffer);
        if (authenticated) return authenticated;
      }
    });
    if (credentials) this.#emit({ type: "outbox" });
  }

  /** Rejects with the reason for the session's end. */
  async run() {
    if (!this.#hasResumed) this.#resume();
    const frames = [];
    let frame;
    while (!(frame = await this.#next()).ready) {
      if (!this.requests.onFrame(frame)) frames.push(frame);
    }
    const { welcome } = this;
    // The stored device may name another history, since a read-only session does not update it.
    const cluster = {
      id: welcome.cluster,
      generation: welcome.generation,
      name: welcome.clusterName,
    };
    if (!this.isReadOnly) await this.#beginSending(frame.ready, frames, cluster);
    this.isReady = true;
    const { id, nextNumber, account } = this.device;
    this.#emit({ type: "ready", device: { id, nextNumber, account, cluster }, welcome, frames });
    this.onChange();
    for (;;) this.#onFrame(await this.#next());
  }

  close() {
    this.connection.close();
    this.requests.close();
  }

  #resume() {
    this.#hasResumed = true;
    this.connection.send({ resume: { cursor: this.cursor } });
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
   * @param {NonNullable<Device["cluster"]>} cluster
   */
  async #beginSending(ready, frames, cluster) {
    const lastNumber = ready.sends.find(({ group }) => group === ONLY_GROUP)?.lastNumber ?? 0n;
    const unplaced = frames.flatMap(({ ack }) => ack?.outcomes ?? []);
    const spare = await newDevice();
    const device = await storage.change((stored) => {
      if (!stored.device?.token) return undefined;
      // After a login in another tab, the outbox may be another user's.
      if (hex(stored.device.id) !== hex(this.device.id)) throw disconnected();
      const own = Object.assign(stored, { device: stored.device });
      if (resume(own, { lastNumber, unplaced, cluster })) return own.device;
      // With the same key, the new device takes the place of the old one and needs no code. Older
      // clusters would leave the old one valid, so the key would survive a revocation.
      const { keys } = this.welcome.features & Feature.SECOND_FACTOR ? own.device : spare;
      own.device = { ...spare, keys, account: own.device.account, cluster: own.device.cluster };
      return undefined;
    });
    this.#emit({ type: "outbox" });
    if (!device) throw new Renewed();
    this.device = device;
    this.cursor = ready.cursor;
    for (const frame of frames) this.#invitations.onFrame(frame);
    this.sender = new Sender(this.connection, device, this.#invitations, this.#emit, (entry) =>
      this.#upload(entry),
    );
    this.sender.pump();
  }

  /** @param {Unsent} entry */
  #upload(entry) {
    const { key } = entry;
    return upload(entry, this, (fraction) => this.#emit({ type: "upload", key, fraction }));
  }

  /** @param {ServerFrame} frame */
  #onFrame(frame) {
    const { ack, busy, push, refused, skipped } = frame;
    const index = push?.index ?? ack?.position?.index ?? 0n;
    for (const position of this.cursor?.positions ?? []) {
      if (!this.isReadOnly && index > position.index) position.index = index;
    }
    this.#invitations.onFrame(frame);
    if (push) this.sender?.onPush(push.runs);
    if (skipped?.unplaced) this.sender?.onSkipped(skipped.unplaced.outcomes);
    if (ack) this.sender?.onAck(ack);
    else if (busy) this.sender?.resendAfter(busy.retryAfterMs);
    else if (refused?.request === WARNING) this.#emit({ type: "warning", text: refused.text });
    else if (!this.requests.onFrame(frame)) this.#emit({ type: "frame", frame });
  }
}

/** The device was replaced by a new one, which needs the password. */
export class Renewed extends Refusal {
  constructor() {
    super(Code.UNKNOWN_DEVICE, "the cluster was restored to an earlier state: log in again");
  }
}
