// The last messages and the pins of each conversation, which stand in while no server answers.

import { checkCopy, loadCopy, ownerOf } from "../../client/copy-store.js";
import * as storage from "../../client/storage.js";
import { pause } from "../../client/time.js";
import { disconnected } from "../../protocol/codes.js";
import { QUIET_MS } from "../chat.js";
import { historyOf, matchesOf, pageOf } from "./answers.js";
import { messageOf } from "./excerpt.js";
import { Keeper } from "./keeper.js";

/** @import { CopyRecord, StoredCopy } from "../../client/copy-store.js" */
/** @import { ClientEvent } from "../../client/events.js" */
/** @import { Chat } from "../chat.js" */
/** @import { Conversation } from "../conversation.js" */
/** @import { Model } from "../model.js" */

/** A copy that had to make room, or could not be written, is begun again after this time. */
const REFILL_MS = 10 * 60_000;
/** A copy that still exists must follow deletions. A tab that was frozen may have claimed it late. */
const RECLAIM_MS = 5000;
const MOST_MATCHES = 1000;

export class SavedCopy {
  /** A login under version 0.3.0 is "unasked". @type {"on" | "off" | "unasked" | undefined} */
  choice;
  #chat;
  #hasSession;
  /** Ends when a session begins or ends. */
  #period = new AbortController();
  /** @type {Keeper | undefined} */
  #keeper;
  /** @type {Map<bigint, number>} */
  #retentionCheckedAt = new Map();
  /** @type {{atMs: number, records: Map<bigint | undefined, CopyRecord>} | undefined} */
  #shown;

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    this.#hasSession = chat.status.server !== undefined;
    this.#begin(chat.troubleSince);
  }

  get isShown() {
    return this.#shown !== undefined;
  }

  /** The time up to which the shown copy has the open conversation. */
  get atMs() {
    const record = this.#shown?.records.get(this.#chat.open?.id);
    return record?.description.behindSinceMs ?? this.#shown?.atMs;
  }

  /** @param {boolean} keepsCopy */
  async choose(keepsCopy) {
    this.choice = keepsCopy ? "on" : "off";
    await storage.chooseCopy(keepsCopy).finally(() => this.#chat.client.onCopyChanged());
  }

  /** @param {ClientEvent} event The model gets it afterwards. */
  onEvent(event) {
    if (event.type === "ready") {
      this.#hasSession = true;
      this.#shown = undefined;
      this.#begin();
    } else if (event.type === "status" && !event.status.server) {
      const isLoggedOut = event.status.phase === "logged-out";
      if (!this.#hasSession && !isLoggedOut) return;
      this.#hasSession = false;
      this.#shown = undefined;
      if (isLoggedOut) this.#keeper?.stop();
      else this.#keeper?.onDisconnect();
      this.#begin();
    } else if (event.type === "copy") {
      this.#begin(-Infinity);
    } else if (event.type === "frame" && !event.frame.presence && !event.frame.pong) {
      this.#keeper?.onChange(event.frame.push?.runs ?? []);
    } else if (event.type === "outbox" && event.runs) {
      this.#keeper?.onChange(event.runs);
    }
  }

  /**
   * @param {Conversation} conversation
   * @param {bigint} [seq]
   */
  page({ id }, seq) {
    const record = this.#shown?.records.get(id);
    return record && pageOf(record.kept, seq);
  }

  /** @type {Chat["read"]} */
  answer = async (frame, onPart) => {
    const { model } = this.#chat;
    const records = this.#shown?.records;
    const { search, fetch, fetchMessage } = frame;
    if (model && records && search) {
      const all = matchesOf(model, records.values(), search);
      const runs = all.slice(0, search.limit || MOST_MATCHES);
      const progress = { request: 0, searched: BigInt(all.length) };
      onPart?.({ matches: { ...progress, runs, rooms: [], backToMs: 0n } });
      return { searched: { ...progress, more: all.length > runs.length } };
    }
    const record = records?.get((fetch ?? fetchMessage)?.conversation);
    const history = record && historyOf(record.kept, frame);
    if (!history) throw disconnected();
    return { history: { ...history, request: 0, conversation: record.description.info.id } };
  };

  /** @param {number} since When the last session ended. */
  #begin(since = performance.now()) {
    this.#period.abort();
    const { signal } = (this.#period = new AbortController());
    void this.#readChoice();
    void (this.#hasSession ? this.#keep(signal) : this.#show(since, signal));
  }

  async #readChoice() {
    const found = await checkCopy().catch(() => undefined);
    if (!found) return;
    // Without a user, the login form asks.
    const unanswered = this.#chat.model && "unasked";
    this.choice = found.keepsCopy === undefined ? unanswered : found.keepsCopy ? "on" : "off";
    this.#chat.onChange();
  }

  /** @param {AbortSignal} signal */
  async #keep(signal) {
    const chat = this.#chat;
    this.#keeper?.stop();
    // The model begins its session first.
    await Promise.resolve();
    while (!signal.aborted && chat.model && chat.client.isLeader) {
      this.#keeper = new Keeper(chat, chat.model, this.#retentionCheckedAt);
      await this.#keeper.run();
      const isGone = await checkCopy().then(
        ({ head }) => !head,
        () => false,
      );
      await pause(isGone ? REFILL_MS : RECLAIM_MS, signal);
    }
  }

  /**
   * @param {number} since
   * @param {AbortSignal} signal
   */
  async #show(since, signal) {
    await pause(Math.max(since + QUIET_MS - performance.now(), 0), signal);
    const { model } = this.#chat;
    if (signal.aborted || !model) return;
    try {
      const stored = await loadCopy(ownerOf(model.device));
      if (signal.aborted) return;
      if (stored?.records.length) this.#standIn(model, stored);
      else if (this.#shown) this.#withdraw(model);
      this.#chat.onChange();
    } catch {
      // The banner reports a failing storage already.
      void this.#show(performance.now(), signal);
    }
  }

  /**
   * @param {Model} model
   * @param {StoredCopy} stored
   */
  #standIn(model, { head, records, directory = [] }) {
    const byId = new Map(records.map((one) => [one.description.info.id, one]));
    this.#shown = { atMs: head.atMs, records: byId };
    const isOnlySource = model.beginSaved(head.features);
    if (isOnlySource) model.people.onPeople(directory);
    for (const { description, kept } of isOnlySource ? records : []) {
      const { info, details, people } = description;
      model.onFrame({ conversations: { conversations: [info] }, details, people: { people } });
      const conversation = model.byId(info.id);
      if (!conversation) continue;
      conversation.announced = info.lastSeq;
      for (const run of kept.runs)
        if (run.firstSeq > conversation.read) conversation.onMessage(messageOf(run), model.me);
    }
    for (const { timeline } of model.conversations.values()) timeline?.onCopyShown();
  }

  /** @param {Model} model */
  #withdraw(model) {
    this.#shown = undefined;
    for (const conversation of model.conversations.values()) conversation.timeline = undefined;
  }
}
