// Sends the outbox during one session. Each step is stored before its effect leaves the browser.

import { ONLY_GROUP } from "../generated.js";
import { concat, hex, toUtf8 } from "../protocol/bytes.js";
import { metadataWith } from "../protocol/codec.js";
import { Code, Kind, disconnected, explain, hasCode } from "../protocol/codes.js";
import { textWithFile } from "../text/file-line.js";
import {
  assignNumbers,
  confirmed,
  held,
  holdOverdue,
  keepUnplaced,
  isUndecided,
  sendWindow,
  settle,
  toSend,
} from "./outbox.js";
import * as storage from "./storage.js";
import { pause } from "./time.js";

/** @import { Ack, Outcome, Run } from "../generated.js" */
/** @import { Connection } from "../protocol/connection.js" */
/** @import { ClientEvent } from "./events.js" */
/** @import { Invitations } from "./invitations.js" */
/** @import { Committed, Outbox } from "./outbox.js" */
/** @import { Device, Unsent } from "./storage.js" */

/** Messages without an outcome are sent again after this time. */
const RESEND_MS = 4000;
/** Pause after a temporary refusal. */
const UNDECIDED_MS = 500;

export class Sender {
  #connection;
  #device;
  #invitations;
  #emit;
  #upload;
  /** The steps run one after the other, in the order of the frames that cause them. */
  #steps = Promise.resolve();
  /** Those that are not stored yet. @type {Outcome[]} */
  #outcomes = [];
  #isPumpDue = false;
  #isUploading = false;
  #isJoining = false;
  #sentNumber = 0n;
  /** @type {number | undefined} */
  #resendAt;
  #isPaused = false;

  /**
   * @param {Connection} connection
   * @param {Device} device
   * @param {Invitations} invitations
   * @param {(event: ClientEvent) => void} emit
   * @param {(entry: Unsent) => Promise<void>} upload
   */
  constructor(connection, device, invitations, emit, upload) {
    this.#connection = connection;
    this.#device = device;
    this.#invitations = invitations;
    this.#emit = emit;
    this.#upload = upload;
  }

  /** Call this whenever the outbox may have changed. */
  pump() {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    this.#step(async () => {
      this.#isPumpDue = false;
      const { stored, isChanged } = await this.#change((stored) => {
        const before = stored.device;
        const hasHeld = holdOverdue(stored, Date.now());
        assignNumbers(stored, this.#awaitsJoin);
        return { stored, isChanged: hasHeld || stored.device !== before };
      });
      if (isChanged) this.#emit({ type: "outbox" });
      if (!this.#isPaused) this.#send(stored);
      const file = stored.outbox.find(
        (entry) => entry.file?.isUploaded === false && !entry.failure && !this.#awaitsJoin(entry),
      );
      if (file && !this.#isUploading) void this.#uploadFile(file);
      const blocked = stored.outbox.find(this.#awaitsJoin);
      if (blocked && !this.#isJoining) void this.#join(blocked.to.conversation);
    });
  }

  /** @param {Ack} ack */
  onAck({ outcomes, expected }) {
    if (expected || outcomes.some(isUndecided)) this.resendAfter(UNDECIDED_MS);
    this.#outcomes.push(...outcomes);
    this.#step(async () => {
      // All that have arrived meanwhile share one sync of the disk.
      const all = this.#outcomes.splice(0);
      if (all.length === 0) return;
      const committed = await this.#change((stored) => settle(stored, all));
      if (!this.#isPaused) this.#resendAt = undefined;
      // A server pushes a device's own message only if it has added metadata. That push comes first.
      const runs = committed.map((one) => this.#runOf(one));
      this.#emit({ type: "outbox", sent: committed.map(({ entry }) => entry.key), runs });
      this.pump();
    });
  }

  /**
   * The push of an own message is its outcome. The server has added metadata, or another cluster has
   * ordered it.
   * @param {Run[]} runs
   */
  onPush(runs) {
    const own = runs.filter(
      (run) => run.group === ONLY_GROUP && hex(run.device) === hex(this.#device.id),
    );
    if (own.length === 0) return;
    this.#step(async () => {
      const outcomes = own.map((run) => ({ ...run, count: run.bodies.length, refusal: 0 }));
      const committed = await this.#change((stored) => settle(stored, outcomes));
      if (committed.length === 0) return;
      this.#emit({ type: "outbox", sent: committed.map(({ entry }) => entry.key) });
      this.pump();
    });
  }

  /**
   * The pushes of own messages may have been skipped.
   * @param {Ack["outcomes"]} unplaced
   */
  onSkipped(unplaced) {
    this.#step(async () => {
      await this.#change((stored) => keepUnplaced(stored, unplaced));
      this.#emit({ type: "outbox" });
    });
  }

  /** @param {number} ms */
  resendAfter(ms) {
    this.#isPaused = true;
    this.#resendAt = performance.now() + ms;
  }

  tick() {
    if (this.#resendAt === undefined || performance.now() < this.#resendAt) return;
    this.#isPaused = false;
    this.#resendAt = undefined;
    this.#sentNumber = 0n;
    this.pump();
  }

  /** @param {Outbox} stored */
  #send(stored) {
    const window = sendWindow(stored);
    for (const entry of window) {
      const { number } = entry;
      if (number <= this.#sentNumber) continue;
      this.#sentNumber = number;
      const { to, kind, text, refersTo, isUnquoted, file, mustPage, writtenAtMs } = toSend(entry);
      const data = file ? concat([file.id, toUtf8(text)]) : toUtf8(text);
      // A duration, unlike a time, does not depend on the browser's clock being right.
      const waitedMs = BigInt(Math.max(Date.now() - (writtenAtMs ?? Infinity), 0));
      const metadata = kind === Kind.TEXT ? { isUnquoted, waitedMs } : undefined;
      const body = { kind: file ? Kind.FILE : kind, data, refersTo, mustPage, metadata };
      const runs = [{ ...to, firstNumber: number, bodies: [body] }];
      this.#connection.send({ send: { runs, confirmed: confirmed(stored) } });
    }
    if (window.length > 0) this.#resendAt ??= performance.now() + RESEND_MS;
  }

  /** @param {Unsent} entry */
  #awaitsJoin = ({ number, failure, to }) =>
    number === undefined && !failure && this.#invitations.has(to.conversation);

  /**
   * Accepts the invitation to a room. If the servers reject that, the messages to the room fail.
   * @param {bigint | undefined} room
   */
  async #join(room) {
    this.#isJoining = true;
    let failure = "";
    try {
      await this.#invitations.accept(room);
    } catch (error) {
      if (hasCode(error, Code.DISCONNECTED)) return;
      if (hasCode(error, Code.OVERLOADED)) await pause(UNDECIDED_MS);
      else failure = explain(error);
    }
    this.#step(async () => {
      if (failure) {
        await this.#change((stored) => {
          stored.outbox = stored.outbox.map((entry) =>
            entry.to.conversation === room && this.#awaitsJoin(entry)
              ? held(entry, failure)
              : entry,
          );
        });
        this.#emit({ type: "outbox" });
      }
      this.#isJoining = false;
      this.pump();
    });
  }

  /** @param {Unsent} entry */
  async #uploadFile(entry) {
    this.#isUploading = true;
    /** @type {(stored: Unsent) => Unsent} */
    let update = (stored) => ({
      ...stored,
      file: stored.file && { ...stored.file, isUploaded: true },
    });
    try {
      await this.#upload(entry);
    } catch (error) {
      if (hasCode(error, Code.DISCONNECTED)) return;
      update = (stored) => held(stored, error instanceof Error ? error.message : String(error));
    }
    this.#step(async () => {
      await this.#change((stored) => {
        stored.outbox = stored.outbox.map((other) =>
          other.key === entry.key ? update(other) : other,
        );
      });
      this.#isUploading = false;
      this.#emit({ type: "outbox" });
      this.pump();
    });
  }

  /**
   * @param {Committed} committed
   * @returns {Run}
   */
  #runOf({ entry, outcome, seq }) {
    const { account, cluster, id } = this.#device;
    const text = entry.file ? textWithFile(entry.text, entry.file.info) : entry.text;
    return {
      conversation: outcome.conversation,
      firstSeq: seq,
      atMs: outcome.atMs,
      sender: account?.user,
      senderName: account?.name ?? "",
      origin: cluster?.id ?? concat([]),
      device: id,
      group: ONLY_GROUP,
      firstNumber: entry.number,
      bodies: [
        {
          kind: entry.kind,
          data: toUtf8(text),
          refersTo: entry.refersTo,
          mustPage: entry.mustPage,
          metadata: entry.isUnquoted ? metadataWith({ isUnquoted: true }) : undefined,
        },
      ],
    };
  }

  /**
   * Fails if the stored device is not that of this session, as after a logout in another tab.
   * @template T
   * @param {(stored: Outbox) => T} edit
   */
  #change(edit) {
    return storage.change((stored) => {
      const { device } = stored;
      if (!device || hex(device.id) !== hex(this.#device.id)) throw disconnected();
      return edit(Object.assign(stored, { device }));
    });
  }

  /**
   * A step that fails ends the session. The next one begins with what is stored.
   * @param {() => Promise<void>} work
   */
  #step(work) {
    const unlessClosed = () => (this.#connection.isClosed ? undefined : work());
    this.#steps = this.#steps.then(unlessClosed).catch((/** @type {unknown} */ error) => {
      if (!hasCode(error, Code.DISCONNECTED)) this.#emit({ type: "warning", text: explain(error) });
      this.#connection.close();
    });
  }
}
