// Keeps the saved copy up to date from one session, in the tab that has the connection.

import { claimCopy, ownerOf, writeCopy } from "../../client/copy-store.js";
import { dropCopy } from "../../client/database.js";
import { pause } from "../../client/time.js";
import { Feature, Kind, disconnected } from "../../protocol/codes.js";
import { Entry } from "./entry.js";
import { STEPS } from "./steps.js";

/** @import { Run } from "../../generated.js" */
/** @import { CopyRecord, Head } from "../../client/copy-store.js" */
/** @import { Chat } from "../chat.js" */
/** @import { Source } from "../history.js" */
/** @import { Model } from "../model.js" */

export const MOST_CONVERSATIONS = 200;
/** The conversations have equal shares of this. */
export const MOST_BYTES = 16 << 20;
export const MOST_BYTES_EACH = 512 << 10;
/** The changes within this time are written together, except for deletions. */
const WRITE_MS = 1000;
/** The time of a copy in which nothing changes is written at this interval. */
const STAMP_MS = 60_000;
const MOST_PUSHED = 1000;
const LOOK_MS = 250;
/** A request waits at most this long for a free line, since it may bring deletions. */
const YIELD_MS = 10_000;
/** After each request, the line is left alone for this many times as long as it took. */
const REST_FACTOR = 2;
const RETRY_MS = 15_000;
/** Retention is checked at the first interval, and by a new session after the second. */
const RETENTION_MS = 60 * 60_000;
const SESSION_RETENTION_MS = 5 * 60_000;

export class Keeper {
  #chat;
  #model;
  #checkedAt;
  #beganAt = performance.now();
  #isReadOnly;
  /** Missing until the copy is claimed. @type {Head | undefined} */
  #head;
  /** As they are stored. @type {Map<bigint, CopyRecord>} */
  #records = new Map();
  /** The revision of the user directory that this keeper last stored. @type {object | undefined} */
  #directoryRevision;
  /** The most recently used first. @type {Map<bigint, Entry>} */
  #entries = new Map();
  /** @type {Run[]} */
  #pushed = [];
  #isChanged = true;
  /** @type {number | undefined} */
  #disconnectedAtMs;
  #stop = new AbortController();
  /** Ends the pause between two writes. */
  #hurry = new AbortController();

  /**
   * @param {Chat} chat
   * @param {Model} model
   * @param {Map<bigint, number>} checkedAt When each conversation's retention was last checked.
   */
  constructor(chat, model, checkedAt) {
    this.#chat = chat;
    this.#model = model;
    this.#checkedAt = checkedAt;
    this.#isReadOnly = model.supports(Feature.READ_ONLY);
  }

  get #isActive() {
    return !this.#stop.signal.aborted && this.#chat.client.isLeader;
  }

  get #isConnected() {
    return this.#isActive && this.#disconnectedAtMs === undefined;
  }

  /** Ends when it is stopped, or the copy is declined, removed or taken by another tab. */
  async run() {
    await pause(LOOK_MS, this.#stop.signal);
    await this.#yield();
    try {
      const owner = ownerOf(this.#model.device);
      const stored = await this.#twice(() => claimCopy(owner));
      if (!stored || !this.#isActive) return;
      this.#head = stored.head;
      this.#records = new Map(stored.records.map((one) => [one.description.info.id, one]));
      void this.#fill();
      while (this.#isActive && (await this.#write(stored.head)))
        await pause(WRITE_MS, this.#hurry.signal);
    } catch {
      // A copy that cannot be written would keep deleted texts.
      await dropCopy().catch(() => {});
    } finally {
      this.stop();
    }
  }

  stop() {
    this.#stop.abort();
    this.#hurry.abort();
  }

  onDisconnect() {
    this.#disconnectedAtMs ??= Date.now();
    this.#isChanged = true;
    this.#hurry.abort();
  }

  /** @param {Run[]} runs Those that the model has got with this change. */
  onChange(runs) {
    if (!this.#isActive) return;
    this.#isChanged = true;
    this.#pushed.push(...runs);
    if (this.#pushed.length > MOST_PUSHED) this.#follow();
    if (runs.some(({ bodies }) => bodies.some(({ kind }) => kind === Kind.DELETION)))
      this.#hurry.abort();
  }

  /**
   * The first use of the storage fails after a phone has slept.
   * @template T
   * @param {() => Promise<T>} use
   */
  async #twice(use) {
    return this.#isActive ? use().catch(use) : undefined;
  }

  /**
   * A server without a leader may be behind. It could bring back a room that the user has left, or
   * a text whose deletion it lacks.
   * @param {import("../conversation.js").Conversation} conversation
   */
  #isReliable({ id, lastSeq }) {
    if (id === undefined) return false;
    const saved = this.#records.get(id)?.description.info;
    return !this.#isReadOnly || (saved !== undefined && saved.lastSeq <= lastSeq);
  }

  /** Takes over the model's conversations, and what was pushed to them. */
  #follow() {
    // Pushes that are dropped here leave a gap, which a step fills.
    const pushed = this.#pushed.splice(0);
    if (!this.#head) return;
    const chosen = [...this.#model.conversations.values()]
      .filter((one) => !one.mustJoin && this.#isReliable(one))
      .sort((a, b) => b.lastAtMs - a.lastAtMs)
      .slice(0, MOST_CONVERSATIONS);
    const count = this.#isReadOnly ? this.#records.size : chosen.length;
    const before = this.#entries;
    this.#entries = new Map();
    for (const conversation of chosen) {
      const { id = 0n } = conversation;
      let entry = before.get(id);
      if (entry?.conversation !== conversation)
        entry = new Entry(conversation, this.#records.get(id));
      entry.bytes = Math.min(MOST_BYTES / count, MOST_BYTES_EACH);
      entry.onPush(pushed.filter((run) => run.conversation === id));
      this.#entries.set(id, entry);
    }
  }

  /** @param {Head} head */
  async #write(head) {
    this.#hurry = new AbortController();
    const atMs = this.#disconnectedAtMs ?? Date.now();
    const isStampDue = Math.abs(atMs - head.atMs) >= STAMP_MS;
    if (!this.#isChanged && !isStampDue) return true;
    this.#isChanged = false;
    this.#follow();
    /** @type {Map<bigint, CopyRecord | undefined>} */
    const changes = new Map();
    for (const id of new Set([...this.#records.keys(), ...this.#entries.keys()])) {
      const stored = this.#records.get(id);
      const untouched = this.#isReadOnly ? stored : undefined;
      const record = this.#entries.get(id)?.record(this.#model, head.atMs) ?? untouched;
      if (record !== stored) changes.set(id, record);
      if (record) this.#records.set(id, record);
      else this.#records.delete(id);
    }
    const directory = this.#takeChangedDirectory();
    if (changes.size === 0 && !directory && (!isStampDue || this.#isReadOnly)) return true;
    // A server without a leader says nothing about the present.
    if (!this.#isReadOnly) Object.assign(head, { atMs, features: this.#model.features });
    return this.#twice(() => writeCopy(head, changes, directory));
  }

  /** Returns the user directory if it must be stored. The model's is empty until it has arrived. */
  #takeChangedDirectory() {
    const { byKey, revision } = this.#model.people;
    if (byKey.size === 0 || revision === this.#directoryRevision || this.#isReadOnly)
      return undefined;
    this.#directoryRevision = revision;
    return [...byKey.values()];
  }

  async #fill() {
    while (this.#isConnected) {
      if (this.#isChanged) this.#follow();
      const [step, entry] = this.#nextStep() ?? [];
      if (!step || !entry) {
        await pause(WRITE_MS, this.#stop.signal);
        continue;
      }
      try {
        if (await entry.take(step, this.#request))
          this.#checkedAt.set(entry.conversation.id ?? 0n, performance.now());
        entry.restsUntil = performance.now();
      } catch {
        // The servers that hold this conversation may be down, which must not stop the others.
        entry.restsUntil = performance.now() + RETRY_MS;
      }
      this.#isChanged = true;
    }
  }

  /** The conversations take turns, so that each soon has its last messages. */
  #nextStep() {
    const now = performance.now();
    const dueBefore = Math.max(now - RETENTION_MS, this.#beganAt - SESSION_RETENTION_MS);
    const waiting = [...this.#entries]
      .filter(([, entry]) => entry.restsUntil <= now)
      .sort(([, a], [, b]) => a.restsUntil - b.restsUntil);
    for (const step of STEPS) {
      for (const [id, entry] of waiting) {
        const isRetentionDue = (this.#checkedAt.get(id) ?? -Infinity) < dueBefore;
        if (step.isDue(entry, isRetentionDue)) return /** @type {const} */ ([step, entry]);
      }
    }
    return undefined;
  }

  /** @type {Source["request"]} */
  #request = async (frame) => {
    await this.#yield();
    if (!this.#isConnected) throw disconnected();
    const askedAt = performance.now();
    const answer = await this.#chat.client.request(frame);
    const restMs = Math.min(REST_FACTOR * (performance.now() - askedAt), YIELD_MS);
    await pause(restMs, this.#stop.signal);
    return answer;
  };

  /** Waits while the user waits for anything else. */
  async #yield() {
    const chat = this.#chat;
    const isSending = () =>
      !this.#isReadOnly && chat.outbox.some(({ failure, isAccepted }) => !failure && !isAccepted);
    const end = performance.now() + YIELD_MS;
    while (this.#isConnected && performance.now() < end && (!chat.client.isIdle || isSending()))
      await pause(LOOK_MS, this.#stop.signal);
  }
}
