// One tab's view of the cluster. It is built from the frames of the session.

import { historyKey, messageKey, userKey } from "../protocol/bytes.js";
import { Feature, Kind, Role } from "../protocol/codes.js";
import { Conversation, DIRECT, directKey, isMember, roomKey } from "./conversation.js";
import { messagesOf } from "./message.js";
import { People } from "./people.js";

/** @import { Conversation as Info, Details, Run, ServerFrame } from "../generated.js" */
/** @import { UserId, Welcome } from "../generated.js" */
/** @import { Device, Listed } from "../client/storage.js" */
/** @import { Message } from "./message.js" */

const MOST_DELETED = 1000;

export class Model {
  /** @type {Map<string, Conversation>} */
  conversations = new Map();
  /** The open room, if the user reads it without joining. @type {Conversation | undefined} */
  preview;
  people = new People();
  /** Gets each pushed message once. @type {(conversation: Conversation, message: Message) => void} */
  onNews = () => {};
  /** @type {(conversation: Conversation, seq: bigint) => void} */
  onSkippedMention = () => {};
  /** A marker that the server lacks, as after reading without a majority. @type {(conversation: Conversation) => void} */
  onUnsentMarker = () => {};
  /** They get all pushes, also repeated ones. @type {Set<(conversation: Conversation, messages: Message[]) => void>} */
  watchers = new Set();
  /** @type {Map<bigint, Conversation>} */
  #byId = new Map();
  /** They come before their conversation. @type {Map<bigint, Details>} */
  #earlyDetails = new Map();
  #history = "";
  features = 0n;
  /** The keys of the last messages that were deleted. @type {Set<string>} */
  deleted = new Set();
  /** Warnings about mentions that no view has shown yet. @type {import("../generated.js").Unnotified[]} */
  unnotified = [];
  /** Missing until a server has sent it in this session. @type {import("../generated.js").Security | undefined} */
  security;
  /** New recovery codes, until the user has saved them. Never stored. @type {string[] | undefined} */
  unsavedRecoveryCodes;

  /**
   * @param {Omit<Device, "keys" | "token">} device
   * @param {Listed[]} listed What the last visit has stored, until a server answers.
   */
  constructor(device, listed) {
    this.device = device;
    for (const one of listed) this.conversations.set(one.key, new Conversation(one));
  }

  get me() {
    return userKey(this.device.account?.user);
  }

  /** @param {bigint} feature */
  supports(feature) {
    return Boolean(this.features & feature);
  }

  get acceptsChanges() {
    return this.supports(Feature.EDITS);
  }

  get myName() {
    return this.device.account?.name ?? "";
  }

  /** @returns {Listed[]} */
  get listed() {
    const existing = [...this.conversations.values()].filter(({ id }) => id !== undefined);
    return existing.map(({ key, title, id, other, closedAt, read }) => ({
      key,
      title,
      id,
      other,
      closedAt,
      read,
    }));
  }

  /** @param {string} key That of a direct conversation may be from before its first message. */
  find(key) {
    const existing =
      this.conversations.get(key) ?? (this.preview?.key === key ? this.preview : undefined);
    const person = existing ? undefined : this.people.byKey.get(key.replace(DIRECT, ""));
    return person?.user && person.name ? this.direct(person.user, person.name) : existing;
  }

  /** @param {bigint} id */
  byId(id) {
    return this.#byId.get(id);
  }

  /**
   * The conversation with a user, which need not exist yet.
   * @param {UserId} other
   * @param {string} name
   */
  direct(other, name) {
    const key = directKey(other);
    const conversation =
      this.conversations.get(key) ?? new Conversation({ key, title: name, other });
    this.conversations.set(key, conversation);
    return conversation;
  }

  /**
   * @param {Conversation | undefined} conversation
   * @param {string} user
   * @param {string} [nameThen]
   */
  nameOf(conversation, user, nameThen = "") {
    const name =
      this.people.byKey.get(user)?.name ?? conversation?.memberNames.get(user) ?? nameThen;
    return name || (user.endsWith("-0") ? "an administrator" : "(deleted)");
  }

  /**
   * @param {Omit<Device, "keys" | "token">} device
   * @param {Welcome} welcome
   * @param {ServerFrame[]} frames
   */
  beginSession(device, welcome, frames) {
    const history = historyKey(welcome.cluster, welcome.generation, device.account?.user);
    const isFirst = history !== this.#history;
    if (isFirst && this.#history) {
      this.conversations.clear();
      this.preview = undefined;
      this.people = new People();
    }
    this.#history = history;
    this.features = welcome.features;
    this.device = device;
    this.security = undefined;
    this.#byId.clear();
    this.#earlyDetails.clear();
    this.people.online.clear();
    for (const conversation of this.conversations.values()) conversation.beginSession();
    for (const frame of frames) this.onFrame(frame);
    for (const conversation of this.conversations.values()) {
      if (isFirst) conversation.announced = conversation.lastSeq;
      if (conversation.id !== undefined && this.#byId.get(conversation.id) !== conversation)
        this.#remove(conversation);
      conversation.timeline?.refresh();
    }
  }

  /**
   * Returns whether the saved copy is to describe the conversations, since no server has.
   * @param {bigint} features
   */
  beginSaved(features) {
    const { cluster, account } = this.device;
    if (this.#history || !cluster) return false;
    this.#history = historyKey(cluster.id, cluster.generation, account?.user);
    this.features = features;
    return true;
  }

  /** @param {ServerFrame} frame */
  onFrame(frame) {
    const { conversations, details, push, marked, people, presence, features, unnotified } = frame;
    if (features) this.features = features.features;
    for (const info of conversations?.conversations ?? []) this.#describe(info);
    if (details) {
      const conversation = this.#byId.get(details.conversation);
      if (conversation) conversation.details = details;
      else this.#earlyDetails.set(details.conversation, details);
    }
    if (unnotified) this.unnotified.push(unnotified);
    if (frame.security) this.security = frame.security;
    if (frame.skipped) this.#onSkipped(frame.skipped);
    if (push) this.onRuns(push.runs);
    for (const { conversation: id, user, read } of marked?.marks ?? []) {
      const conversation = this.#byId.get(id);
      if (userKey(user) === this.me) conversation?.markRead(read);
      else if (conversation && !conversation.isRoom) conversation.readByOther = read;
    }
    if (people) this.people.onPeople(people.people);
    if (presence) this.people.onPresence(presence);
  }

  /** @param {Run[]} runs */
  onRuns(runs) {
    for (const run of runs) {
      const conversation = this.#byId.get(run.conversation);
      if (!conversation) continue;
      const messages = messagesOf([run]);
      this.people.stopWriting(run.conversation, userKey(run.sender));
      for (const message of messages) {
        conversation.onMessage(message, this.me);
        if (message.kind === Kind.DELETION && message.refersTo)
          this.onDeleted(messageKey(message.refersTo));
        if (message.seq <= conversation.announced) continue;
        conversation.announced = message.seq;
        this.onNews(conversation, message);
      }
      conversation.timeline?.onPush(messages);
      for (const watch of this.watchers) watch(conversation, messages);
    }
  }

  /** @param {import("../generated.js").Skipped} skipped */
  #onSkipped({ conversation: id, from, to }) {
    const conversation = this.#byId.get(id);
    if (!conversation) return;
    conversation.onSkipped(from, to);
    conversation.timeline?.onSkipped(to);
    // The newest skipped mention notifies like a pushed one.
    const mention = conversation.unseenMentions.findLast((seq) => from <= seq && seq <= to);
    if (mention && mention > conversation.announced) this.onSkippedMention(conversation, mention);
  }

  /** @param {string} key */
  onDeleted(key) {
    const [oldest] = this.deleted.add(key);
    if (this.deleted.size > MOST_DELETED) this.deleted.delete(oldest);
  }

  /** @param {Info} info */
  #describe(info) {
    const users = info.members.map(({ user }) => user);
    const other = info.room
      ? undefined
      : (users.find((user) => userKey(user) !== this.me) ?? users.at(0));
    const key = other ? directKey(other) : roomKey(info.id);
    const conversation = this.conversations.get(key) ?? new Conversation({ key, title: "", other });
    conversation.id = info.id;
    if (info.room && !isMember(info.room) && info.room.role !== Role.INVITED)
      return this.#remove(conversation);
    const { mustJoin } = conversation;
    this.conversations.set(key, conversation);
    this.#byId.set(info.id, conversation);
    conversation.details = this.#earlyDetails.get(info.id) ?? conversation.details;
    this.#earlyDetails.delete(info.id);
    if (conversation.describe(info, this.me) < conversation.read) this.onUnsentMarker(conversation);
    if (mustJoin !== conversation.mustJoin) conversation.timeline = undefined;
    conversation.timeline?.onPush([]);
  }

  /** @param {Conversation} conversation */
  #remove(conversation) {
    conversation.timeline = undefined;
    this.conversations.delete(conversation.key);
    if (conversation.id !== undefined) this.#byId.delete(conversation.id);
  }
}
