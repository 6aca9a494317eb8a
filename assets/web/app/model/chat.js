// The state of one tab, and what its user can do. Views read it, and are told when it has changed.

import { LIMITS } from "../generated.js";
import { Client } from "../client/client.js";
import * as storage from "../client/storage.js";
import { messageKey } from "../protocol/bytes.js";
import { Code, Kind, Refusal, Role, explain } from "../protocol/codes.js";
import { roomKey } from "./conversation.js";
import { DraftStore } from "./draft-store.js";
import { RETENTION_CHECK_MS, fetchPage } from "./history.js";
import { reactionKey } from "./message.js";
import { Model } from "./model.js";
import { READ_STEP, Timeline } from "./timeline.js";

/** @import { Attribute, MessageId, RoomAction } from "../generated.js" */
/** @import { ClientEvent, Status } from "../client/events.js" */
/** @import { Unsent } from "../client/storage.js" */
/** @import { Partly, Request } from "../protocol/codec.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */

/** Conversations whose messages stay in memory after they were open. */
const KEPT_TIMELINES = 8;
/** A failover is shorter than this, and needs neither a banner nor the saved copy. */
export const QUIET_MS = 1500;
/** The body of a deletion, which must not be empty. */
const DELETED = "deleted";

export class Chat {
  onChange = () => {};
  /** @type {(text: string) => void} */
  onWarning = () => {};
  /** @type {Model["onNews"]} */
  onNews = () => {};
  client = new Client((event) => this.#onEvent(event));
  /** Missing while nobody is logged in. @type {Model | undefined} */
  model;
  drafts = new DraftStore("");
  /** @type {Status} */
  status = { phase: "connecting" };
  /** Since when nothing can be committed, by `performance.now()`. @type {number | undefined} */
  troubleSince = performance.now();
  /** @type {Unsent[]} */
  outbox = [];
  /** The stored part of each upload, by the key of its entry. @type {Map<number | undefined, number>} */
  uploads = new Map();
  openKey = "";
  /** Missing until its part has loaded. @type {import("./copy/saved-copy.js").SavedCopy | undefined} */
  copy;
  /** Missing until its part has loaded. @type {import("./push.js").Push | undefined} */
  push;
  /** @type {storage.Bookmarks | undefined} */
  bookmarks;
  /** @type {Conversation[]} */
  #recent = [];
  /** Entries that were sent after the outbox was last read. @type {Set<number | undefined>} */
  #sent = new Set();
  #savedList = "";
  #savedMarkers = "";
  #isOutboxStale = false;
  #isLoadingOutbox = false;

  async start() {
    const [device, listed] = await Promise.all([
      storage.load("device"),
      storage.load("conversations"),
      storage.load("bookmarks").then((stored) => (this.bookmarks = stored)),
    ]);
    if (device?.token) this.model = this.#newModel(device, listed ?? []);
    else this.status = { phase: "logged-out" };
    await Promise.all([this.#loadOutbox(), this.#followUser()]);
    this.client.askEarly = (ask) => this.open && this.timelineOf(this.open).readEarly(ask);
    this.client.start();
    setInterval(() => this.#rereadTimelines(), RETENTION_CHECK_MS);
  }

  /** A server or the saved copy answers `read`. */
  get canRead() {
    return Boolean(this.status.server ?? this.copy?.isShown);
  }

  get open() {
    return this.model?.find(this.openKey);
  }

  /** @param {string} key */
  show(key) {
    this.openKey = key;
    this.onChange();
  }

  /** Shows a draft that was begun in another tab. */
  async resumeDraft() {
    await this.drafts.load();
    this.drafts.of(this.openKey).resume();
    this.onChange();
  }

  /** Requests or searches messages. @type {Client["request"]} */
  read = (frame, onPart) =>
    this.copy?.isShown ? this.copy.answer(frame, onPart) : this.client.request(frame, onPart);

  /** @param {Conversation} conversation */
  timelineOf(conversation) {
    if (conversation.timeline) return conversation.timeline;
    const source = {
      request: this.read,
      onChange: () => this.onChange(),
      savedPage: (/** @type {bigint | undefined} */ seq) => this.copy?.page(conversation, seq),
    };
    conversation.timeline = new Timeline(conversation, source);
    this.#recent = [conversation, ...this.#recent.filter((other) => other !== conversation)];
    for (const old of this.#recent.splice(KEPT_TIMELINES)) old.timeline = undefined;
    return conversation.timeline;
  }

  /**
   * @param {Conversation} conversation
   * @param {Pick<Unsent, "kind" | "text" | "refersTo" | "isUnquoted" | "file" | "mustPage">[]} bodies
   * @param {storage.DraftChange} [drafts] Removes the draft that they were.
   */
  async write(conversation, bodies, drafts) {
    const { model } = this;
    if (model?.conversations.get(conversation.key) !== conversation)
      throw new Error("you have left this conversation, or were logged out");
    // A server would end each session in which such a message is sent.
    const hasChange = bodies.some(({ kind }) => kind !== Kind.TEXT);
    if (hasChange && !model.acceptsChanges) throw new Refusal(Code.NO_EDITS_YET);
    const { key: place, title, target: to } = conversation;
    return this.client.write(
      model.me,
      bodies.map((body) => ({ ...body, place, title, to })),
      drafts,
    );
  }

  /**
   * @param {Conversation} conversation
   * @param {MessageId[]} messages
   */
  delete(conversation, messages) {
    return this.write(
      conversation,
      messages.map((refersTo) => ({ kind: Kind.DELETION, text: DELETED, refersTo })),
    );
  }

  /**
   * @param {Conversation} conversation
   * @param {Message} message
   * @param {string} text
   */
  async toggleReaction(conversation, message, text) {
    const same = message.reactions.get(reactionKey(text)) ?? [];
    const own = same.filter(({ senderKey }) => senderKey === this.model?.me);
    const keys = [message, ...own].map(({ key }) => key);
    const isOnItsWay = (/** @type {Unsent} */ { kind, text: other, refersTo, failure }) =>
      !failure &&
      refersTo &&
      keys.includes(messageKey(refersTo)) &&
      (kind === Kind.DELETION || other === text);
    if (this.outbox.some(isOnItsWay)) return;
    if (own.length > 0)
      await this.delete(
        conversation,
        own.map(({ id }) => id),
      );
    else await this.write(conversation, [{ kind: Kind.REACTION, text, refersTo: message.id }]);
  }

  /**
   * @param {Conversation} conversation
   * @param {bigint} seq
   */
  markRead(conversation, seq) {
    if (seq <= conversation.read) return;
    conversation.markRead(seq);
    this.#sendMarker(conversation);
    this.onChange();
  }

  /** @param {Conversation} conversation */
  async markAllRead(conversation, lastSeq = conversation.lastSeq) {
    const { id, details, mustJoin } = conversation;
    conversation.isKeptUnread = false;
    if (!mustJoin) this.markRead(conversation, lastSeq);
    if (details?.unreadMark) await this.setAttribute({ unreadMark: { conversation: id } });
  }

  /** @param {Conversation} conversation Leaves the list until its next message. */
  async close(conversation, lastSeq = conversation.lastSeq) {
    if (this.outbox.some(({ place }) => place === conversation.key))
      throw new Error(`messages to ${conversation.title} are not sent yet: wait, or discard them`);
    await this.markAllRead(conversation, lastSeq);
    conversation.closedAt = lastSeq;
    this.onChange();
    await storage.save("conversations", this.model?.listed ?? []);
  }

  /**
   * @param {bigint | undefined} room
   * @param {Partly<RoomAction>} action
   */
  changeRoom(room, action) {
    return this.commit({ changeRoom: { room, action } });
  }

  /** @param {bigint} room */
  async join(room) {
    await this.changeRoom(room, { role: { role: Role.MEMBER } });
    return roomKey(room);
  }

  /** @param {Partly<Attribute>} attribute */
  setAttribute(attribute) {
    return this.commit({ setAttribute: { attribute } });
  }

  /** @param {Request} change A read-only session would let it time out. */
  async commit(change) {
    if (this.status.phase === "read-only")
      throw new Error("this needs a majority of the servers: try again when they are back");
    return this.client.request(change);
  }

  async #followUser() {
    const user = this.model?.me ?? "";
    if (user === this.drafts.user) return;
    this.drafts.close();
    this.drafts = new DraftStore(user);
    await this.resumeDraft();
  }

  /**
   * @param {Model["device"]} device
   * @param {storage.Listed[]} listed
   */
  #newModel(device, listed) {
    const model = new Model(device, listed);
    model.onNews = (conversation, message) => this.onNews(conversation, message);
    model.onSkippedMention = (conversation, seq) => void this.#announce(model, conversation, seq);
    model.onUnsentMarker = (conversation) => this.#sendMarker(conversation);
    return model;
  }

  /**
   * Fetches a message for its notification. If that fails, the list still counts it.
   * @param {Model} model
   * @param {Conversation} conversation
   * @param {bigint} seq
   */
  async #announce(model, conversation, seq) {
    const page = await fetchPage(this.read, conversation, seq, seq).catch(() => undefined);
    const [message, ...changes] = page?.messages ?? [];
    if (!message) return;
    for (const change of changes) message.apply(change, true);
    conversation.onMessage(message, model.me);
    this.onNews(conversation, message);
  }

  /** @param {Conversation} conversation */
  #sendMarker({ id: conversation, read }) {
    this.client.send({ mark: { marks: [{ conversation, read, delivered: read }] } });
  }

  /** @param {ClientEvent} event */
  #onEvent(event) {
    this.copy?.onEvent(event);
    switch (event.type) {
      case "status":
        this.#onStatus(event.status);
        break;
      case "ready":
        this.model ??= this.#newModel(event.device, []);
        this.model.beginSession(event.device, event.welcome, event.frames);
        void this.#followUser();
        this.#saveList();
        break;
      case "frame":
        this.model?.onFrame(event.frame);
        if (event.frame.conversations) this.#saveList();
        if (event.frame.marked) this.#saveMarkers();
        if (event.frame.presence?.writing.length)
          setTimeout(() => this.onChange(), LIMITS.writingMs);
        break;
      case "outbox":
        for (const key of event.sent ?? []) this.#sent.add(key);
        this.outbox = this.outbox.filter(({ key }) => !this.#sent.has(key));
        this.model?.onRuns(event.runs ?? []);
        this.#loadOutbox().catch((/** @type {unknown} */ error) => this.onWarning(explain(error)));
        break;
      case "upload":
        this.uploads.set(event.key, event.fraction);
        break;
      case "warning":
        this.onWarning(explain(event.text));
        // The servers also warn when they have ended this browser's subscription.
        if (this.push?.isWanted) this.push.renewSoon();
    }
    this.onChange();
  }

  /** @param {Status} status */
  #onStatus(status) {
    this.status = status;
    const isWell = status.phase === "live" && status.server?.cluster?.leaderSeat;
    this.troubleSince = isWell ? undefined : (this.troubleSince ?? performance.now());
    if (status.phase !== "logged-out") return;
    this.model = undefined;
    void this.#followUser();
    this.#recent = [];
    this.#savedList = "";
  }

  #rereadTimelines() {
    if (!this.status.server) return;
    for (const conversation of this.#recent) {
      if (conversation === this.open) conversation.timeline?.refresh();
      else conversation.timeline = undefined;
    }
  }

  async #loadOutbox() {
    this.#isOutboxStale = true;
    if (this.#isLoadingOutbox) return;
    this.#isLoadingOutbox = true;
    try {
      while (this.#isOutboxStale) {
        this.#isOutboxStale = false;
        this.#setOutbox(await storage.loadOutbox());
      }
    } finally {
      this.#isLoadingOutbox = false;
    }
  }

  /** @param {Unsent[]} stored */
  #setOutbox(stored) {
    this.outbox = stored.filter(({ key }) => !this.#sent.has(key));
    const keys = new Set(stored.map(({ key }) => key));
    for (const byKey of [this.#sent, this.uploads]) {
      for (const key of byKey.keys()) if (!keys.has(key)) byKey.delete(key);
    }
    this.onChange();
  }

  /** With them, the next visit requests its first messages together with its login. */
  #saveMarkers() {
    const listed = this.model?.listed ?? [];
    const summary = listed.map(({ read = 0n }) => read / READ_STEP).join();
    if (summary === this.#savedMarkers || !this.client.isLeader) return;
    this.#savedMarkers = summary;
    storage.saveMarkers(listed).catch(() => (this.#savedMarkers = ""));
  }

  /** With the names of the conversations, the user can write while no server answers. */
  #saveList() {
    const listed = this.model?.listed ?? [];
    const summary = listed.map(({ key, title }) => key + title).join();
    if (summary === this.#savedList || !this.client.isLeader) return;
    this.#savedList = summary;
    storage.save("conversations", listed).catch(() => (this.#savedList = ""));
  }
}
