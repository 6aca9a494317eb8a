// The page's access to the cluster. A device has one session, so one tab holds a lock and the
// connection, and serves the others over a channel. A tab that becomes visible takes the lock from
// a hidden one, which the browser may freeze at any time.

import { RELEASE } from "../generated.js";
import { randomId } from "../protocol/bytes.js";
import { Code, Feature, Refusal, disconnected, explain, hasCode } from "../protocol/codes.js";
import { setEarlySocket } from "../protocol/early-socket.js";
import { sweepContents } from "./contents.js";
import { storageEvents } from "./database.js";
import { Driver } from "./driver.js";
import { dialAhead } from "./servers.js";
import * as storage from "./storage.js";
import { backoffMs, pause } from "./time.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { ClientEvent } from "./events.js" */
/** @import { Credentials } from "./login.js" */
/** @import { OnPart, Pending } from "./requests.js" */
/** @import { AskEarly } from "./session.js" */
/** @typedef {{signal: AbortSignal, onDelay: (why: unknown) => void}} Reader */
/**
 * @typedef {{type: "hello" | "newer" | "written" | "forgotten"}
 *   | {type: "leader", isVisible: boolean}
 *   | {type: "event", event: ClientEvent}
 *   | {type: "send", frame: Request}
 *   | {type: "request", id: string, frame: Request}
 *   | {type: "part" | "answer", id: string, frame: ServerFrame}
 *   | {type: "error", id: string, code: number, text: string}} TabMessage
 */

/** The path of this module differs between any two versions of the page. */
const BUILD = import.meta.url;
const LONGEST_RETRY_MS = 15_000;
const LOCK_RETRY_MS = 250;

export class Client {
  /** A newer version runs in another tab, and this one has stopped. */
  onOutdated = () => {};
  /** The user has logged out, in this tab or in another. */
  onForgotten = () => {};
  /** @type {AskEarly} */
  askEarly = () => {};
  /** The last server sends any range of a file, not only whole chunks. */
  hasFilePieces = false;
  #onEvent;
  #channel = new BroadcastChannel("rustchat");
  /** @type {Driver | undefined} */
  #driver;
  /** Ends this tab's claim to the lock, whether it has it or waits for it. */
  #claim = new AbortController();
  #isLeaderVisible = false;
  #isRetired = false;
  /** Requests that another tab is to answer. @type {Map<string, Pending>} */
  #forwarded = new Map();
  #sessions = new EventTarget();

  /** @param {(event: ClientEvent) => void} onEvent */
  constructor(onEvent) {
    this.#onEvent = onEvent;
  }

  get isLeader() {
    return this.#driver !== undefined;
  }

  /** This tab has a session, and nobody waits for an answer in it. */
  get isIdle() {
    return this.#driver?.session?.isIdle ?? false;
  }

  start() {
    this.#channel.onmessage = ({ data }) => this.#onEnvelope(data);
    document.addEventListener("visibilitychange", () => this.#onWake());
    document.addEventListener("resume", () => this.#onWake());
    addEventListener("online", () => this.#onWake());
    // A page that the browser keeps for Back runs no more, so it must not keep the lock.
    addEventListener("pagehide", () => this.#release());
    addEventListener("pageshow", ({ persisted }) => persisted && this.#arrive());
    storageEvents.addEventListener("lost", () => this.isLeader && this.#lead());
    this.#arrive();
    // If this fails, the next visit removes them.
    sweepContents().catch(() => {});
  }

  /** Call this while the user types a login, so that it need not wait for the handshakes. */
  prepareLogin() {
    // The login itself reports a failure.
    storage
      .load("device")
      .then((device) => device && dialAhead(device))
      .catch(() => {});
  }

  /** @param {Credentials} credentials */
  logIn(credentials) {
    this.#lead(credentials);
  }

  onCopyChanged() {
    this.#emit({ type: "copy" });
  }

  /** Removes the user's data from this browser. */
  async forgetUser() {
    this.#release();
    setEarlySocket(undefined);
    await storage.forgetUser();
    this.#post({ type: "forgotten" });
    this.onForgotten();
  }

  /**
   * Resolves once the messages are on disk. They are then sent exactly once.
   * @param {string} user
   * @param {storage.Unsent[]} entries
   * @param {storage.DraftChange} [drafts]
   */
  async write(user, entries, drafts) {
    // The drafts of two tabs may share a file, but an upload serves one message.
    const unsent = entries.map(({ file, ...entry }) => ({
      ...entry,
      writtenAtMs: Date.now(),
      file: file && { ...file, id: randomId() },
    }));
    await storage.addToOutbox(user, unsent, drafts);
    this.#onWritten();
  }

  /**
   * Sends a failed message again, or discards it. One that has a number may be committed, and stays.
   * @param {storage.Unsent} entry
   * @param {"retry" | "discard"} action
   */
  async resolveUnsent({ key, file, text }, action) {
    await storage.change((stored) => {
      stored.outbox = stored.outbox.flatMap((entry) => {
        if (entry.key !== key || entry.number !== undefined) return [entry];
        if (action === "discard") return [];
        return [
          {
            ...entry,
            text,
            failure: undefined,
            isOverdue: false,
            retriedAtMs: Date.now(),
            file: entry.file && { ...entry.file, isUploaded: false },
          },
        ];
      });
    });
    if (file && action === "discard" && !file.isUploaded)
      this.send({ cancelUpload: { id: file.id } });
    this.#onWritten();
  }

  /**
   * Replaces a failed message with a draft.
   * @param {Parameters<typeof storage.moveToDrafts>} move
   */
  async moveToDrafts(...move) {
    await storage.moveToDrafts(...move);
    this.#onWritten();
  }

  /**
   * Sends a frame that has no answer, if there is a session.
   * @param {Request} frame
   */
  send(frame) {
    if (!this.#driver) return this.#post({ type: "send", frame });
    const session = this.#driver.session;
    session?.connection.send(frame);
    // The other tabs learn of a marker at once, and without a majority too.
    const marks = frame.mark?.marks?.map(({ conversation = 0n, delivered = 0n, read = 0n }) => {
      return { conversation, delivered, read, user: session?.device.account?.user };
    });
    if (marks) this.#emit({ type: "frame", frame: { marked: { marks } } });
  }

  /**
   * @param {Request} frame
   * @param {OnPart} [onPart]
   * @returns {Promise<ServerFrame>}
   */
  request(frame, onPart) {
    if (this.#driver)
      return this.#driver.session?.request(frame, onPart) ?? Promise.reject(disconnected());
    return new Promise((resolve, reject) => {
      const id = crypto.randomUUID();
      this.#forwarded.set(id, { frame, onPart, resolve, reject });
      this.#post({ type: "request", id, frame });
    });
  }

  /**
   * Repeats a request that changes nothing until it is answered: in each new session, and after
   * refusals that are temporary.
   * @param {Request} frame
   * @param {Reader} reader
   */
  async read(frame, { signal, onDelay }) {
    for (let failures = 0; ; failures++) {
      signal.throwIfAborted();
      try {
        return await this.request(frame);
      } catch (error) {
        signal.throwIfAborted();
        if (hasCode(error, Code.OVERLOADED, Code.HISTORY_UNAVAILABLE, Code.UNREACHABLE)) {
          onDelay(error);
          await pause(backoffMs(failures, LONGEST_RETRY_MS), signal);
          continue;
        }
        if (!hasCode(error, Code.DISCONNECTED)) throw error;
      }
      await this.nextSession(signal);
    }
  }

  /** @param {AbortSignal} [signal] */
  nextSession(signal) {
    return new Promise((resolve) =>
      this.#sessions.addEventListener("ready", resolve, { once: true, signal }),
    );
  }

  #arrive() {
    this.#post({ type: "hello" });
    this.#lead();
  }

  /** @param {Credentials} [credentials] */
  #lead(credentials) {
    this.#release();
    if (this.#isRetired) return;
    this.#claim = new AbortController();
    void this.#claimLock(this.#claim.signal, credentials);
  }

  /**
   * Takes the lock. Whenever another tab takes it away, waits until that is closed.
   * @param {AbortSignal} signal
   * @param {Credentials} [credentials]
   */
  async #claimLock(signal, credentials) {
    const released = new Promise((resolve) => signal.addEventListener("abort", resolve));
    let steal = true;
    const hold = async () => {
      if (signal.aborted) return;
      this.#driver = new Driver(
        (event) => this.#emit(event),
        steal ? credentials : undefined,
        this.askEarly,
      );
      this.#announce();
      void this.#driver.run();
      await released;
    };
    while (!signal.aborted) {
      try {
        await navigator.locks.request("connection", steal ? { steal } : { signal }, hold);
      } catch (error) {
        if (signal.aborted) return;
        this.#stopDriver();
        if (error instanceof DOMException && error.name === "AbortError") steal = false;
        else this.#onLockRefused(error);
        // WebKit rejects each request of a page that is being left, and at once.
        await pause(LOCK_RETRY_MS, signal);
      }
    }
  }

  /** @param {unknown} error */
  #onLockRefused(error) {
    const text = `${explain(error)} Allow this site to store data.`;
    this.#deliver({ type: "status", status: { phase: "connecting", problem: { text } } });
  }

  #release() {
    this.#stopDriver();
    this.#claim.abort();
  }

  #stopDriver() {
    this.#driver?.stop();
    this.#driver = undefined;
  }

  #announce() {
    this.#dropForwarded();
    this.#post({ type: "leader", isVisible: !document.hidden });
  }

  #dropForwarded() {
    for (const { reject } of this.#forwarded.values()) reject(disconnected());
    this.#forwarded.clear();
  }

  #onWake() {
    if (this.#driver) {
      this.#driver.wake();
      this.#post({ type: "leader", isVisible: !document.hidden });
    } else if (!document.hidden && !this.#isLeaderVisible) {
      this.#lead();
    }
  }

  #onWritten() {
    this.#emit({ type: "outbox" });
    if (this.#driver) this.#driver.session?.sender?.pump();
    else this.#post({ type: "written" });
  }

  /** @param {ClientEvent} event */
  #emit(event) {
    this.#post({ type: "event", event });
    this.#deliver(event);
  }

  /** @param {ClientEvent} event */
  #deliver(event) {
    // The tab that was asked may have lost the lock, or was closed.
    if (event.type === "status" && !event.status.server) this.#dropForwarded();
    if (event.type === "ready")
      this.hasFilePieces = Boolean(event.welcome.features & Feature.FILE_PIECES);
    this.#onEvent(event);
    if (event.type === "ready") this.#sessions.dispatchEvent(new Event("ready"));
  }

  /** @param {TabMessage} message */
  #post(message) {
    if (!this.#isRetired) this.#channel.postMessage({ build: BUILD, release: RELEASE, message });
  }

  /**
   * Tabs of different versions never work together: the older one stops. This envelope, and the
   * types "hello" and "newer", must therefore stay as they are.
   * @param {{build: string, release: number, message: TabMessage}} envelope
   */
  #onEnvelope({ build, release, message }) {
    if (this.#isRetired) return;
    if (build === BUILD) return this.#onMessage(message);
    if (release > RELEASE || (release === RELEASE && message.type === "hello")) {
      this.#isRetired = true;
      this.#release();
      this.onOutdated();
    } else if (message.type === "hello") {
      this.#post({ type: "newer" });
    }
  }

  /** @param {TabMessage} message */
  #onMessage(message) {
    const pending = "id" in message ? this.#forwarded.get(message.id) : undefined;
    switch (message.type) {
      case "leader":
        this.#isLeaderVisible = message.isVisible;
        if (!message.isVisible && !document.hidden) this.#lead();
        return;
      case "forgotten":
        return this.onForgotten();
      case "event":
        return this.#deliver(message.event);
      case "written":
        return this.#driver?.session?.sender?.pump();
      case "send":
        return this.#driver && this.send(message.frame);
      case "request":
        return this.#driver && this.#answer(message.id, message.frame);
      case "part":
        return pending?.onPart?.(message.frame);
      case "answer":
        this.#forwarded.delete(message.id);
        return pending?.resolve(message.frame);
      case "error":
        this.#forwarded.delete(message.id);
        return pending?.reject(new Refusal(message.code, message.text));
    }
  }

  /**
   * @param {string} id
   * @param {Request} request
   */
  #answer(id, request) {
    this.request(request, (frame) => this.#post({ type: "part", id, frame })).then(
      (frame) => this.#post({ type: "answer", id, frame }),
      (/** @type {Error} */ error) => {
        const code = error instanceof Refusal ? error.code : Code.OVERLOADED;
        this.#post({ type: "error", id, code, text: error.message });
      },
    );
  }
}
