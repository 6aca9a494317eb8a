// The messages of an open thread. It is read from the servers' index, and then follows the pushes.
// Without a server, or with one that has no index, it has only what the timeline has loaded.

import { pause } from "../client/time.js";
import { messageKey } from "../protocol/bytes.js";
import { Code, Feature, explain, hasCode } from "../protocol/codes.js";
import { RETENTION_CHECK_MS, inOrder } from "./history.js";
import { rootOf, threadKeyOf } from "./replies.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */

const RETRY_MS = 3000;

/**
 * The timeline applies each change to its own messages.
 * @type {(message: Message) => Message}
 */
const copyOf = (message) =>
  Object.assign(Object.create(Object.getPrototypeOf(message)), message, {
    changes: new Map(message.changes),
  });

export class Thread {
  problem = "";
  /** The ID of the first message, as far as it is known. That may be hidden or removed. */
  root;
  /** Whether replies notify the user. Missing until the thread is read. @type {boolean | undefined} */
  isFollowing;
  /** Needs all pushes. @type {(conversation: Conversation, messages: Message[]) => void} */
  watcher = (conversation, messages) => {
    if (conversation !== this.#conversation) return;
    this.#overtaking?.push(...messages);
    for (const message of messages) this.#onPush(message);
  };
  #chat;
  #conversation;
  /** @type {Map<string, Message>} */
  #found = new Map();
  /** The outcome of the last read. @type {"complete" | "incomplete" | undefined} */
  #outcome;
  /** No message of the conversation up to this seq has been missed. */
  #upto = 0n;
  #isStale = true;
  #readAt = 0;
  /** @type {unknown} */
  #session;
  /** The pushes during a read, whose answer may be older. @type {Message[] | undefined} */
  #overtaking;
  #isBusy = false;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {MessageId} anchor Any message of the thread.
   */
  constructor(chat, conversation, anchor) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.root = anchor;
  }

  get rootKey() {
    return messageKey(this.root);
  }

  /** In order. Those that the timeline has appear before the server has answered. */
  get messages() {
    const { timeline, firstSeq } = this.#conversation;
    const root = this.#hasIndex || this.#outcome ? undefined : timeline?.find(this.root);
    const loaded = [...(root ? [root] : []), ...(timeline?.messages ?? [])];
    const all = new Map([...loaded, ...this.#found.values()].map((one) => [one.key, one]));
    const keys = new Set([this.rootKey, ...this.#found.keys()]);
    const sorted = [...all.values()].sort((a, b) => Number(a.seq - b.seq));
    return sorted.filter((message) => {
      if (keys.has(threadKeyOf(message))) keys.add(message.key);
      return keys.has(message.key) && message.seq >= firstSeq;
    });
  }

  get state() {
    const { timeline, lastSeq } = this.#conversation;
    if (this.#outcome) return this.#outcome;
    const hasRoot = timeline?.messages.some(({ key, thread }) => key === this.rootKey && !thread);
    if (timeline && hasRoot && timeline.to >= lastSeq) return "complete";
    if (this.#hasIndex) return "reading";
    return this.#chat.status.server ? "unindexed" : "offline";
  }

  get #hasIndex() {
    return Boolean(this.#chat.status.server && this.#chat.model?.supports(Feature.THREADS));
  }

  /** @param {boolean} on */
  async follow(on) {
    const followThread = { conversation: this.#conversation.id, root: this.root, on };
    await this.#chat.setAttribute({ followThread });
    this.isFollowing = on;
    this.#chat.onChange();
  }

  /** Begins the read that is due. Call this after each change. */
  update() {
    const { timeline, lastSeq } = this.#conversation;
    const session = this.#chat.status.server;
    // Changes are pushed only while there is a session.
    if (session && session !== this.#session) {
      this.#session = session;
      this.#isStale = true;
      if (!this.#hasIndex) this.#replace([], undefined);
    }
    if (this.#hasIndex) {
      const isOld = performance.now() - this.#readAt > RETENTION_CHECK_MS;
      if (!this.#isBusy && (this.#isStale || isOld || this.#upto < lastSeq)) void this.#refresh();
    } else if (!this.#outcome) {
      const first = timeline?.find(this.root);
      if (first) this.root = rootOf(first, (id) => timeline?.find(id));
    }
  }

  async #refresh() {
    this.#isBusy = true;
    this.#isStale = false;
    this.#readAt = performance.now();
    const overtaking = (this.#overtaking = /** @type {Message[]} */ ([]));
    this.problem = await this.#read().then(
      () => "",
      (error) => (hasCode(error, Code.DISCONNECTED) ? "No server answers." : explain(error)),
    );
    this.#overtaking = undefined;
    for (const message of overtaking) this.#onPush(message);
    this.#chat.onChange();
    const isBehind = this.#upto < this.#conversation.lastSeq;
    if (this.problem || isBehind || this.#outcome === "incomplete") {
      await pause(RETRY_MS);
      this.#isStale = true;
      this.#chat.onChange();
    }
    this.#isBusy = false;
  }

  async #read() {
    let page = await this.#fetch(0n);
    if (!page) {
      this.#upto = this.#conversation.lastSeq;
      return this.#replace([], "complete");
    }
    const { root = this.root, upto, isFollowing, runs } = page;
    let { isIncomplete } = page;
    while (page?.moreAfter) {
      page = await this.#fetch(page.moreAfter);
      runs.push(...(page?.runs ?? []));
      isIncomplete ||= page?.isIncomplete ?? true;
    }
    this.#replace(inOrder(runs), isIncomplete ? "incomplete" : "complete");
    this.root = root;
    this.isFollowing = isFollowing;
    this.#upto = upto;
  }

  /** Returns nothing if the user can read no message of the thread. @param {bigint} after */
  async #fetch(after) {
    const fetchThread = { conversation: this.#conversation.id, message: this.root, after };
    try {
      return (await this.#chat.read({ fetchThread })).thread;
    } catch (error) {
      if (!hasCode(error, Code.NO_SUCH_MESSAGE)) throw error;
    }
  }

  /**
   * @param {Message[]} messages With their changes, in order.
   * @param {"complete" | "incomplete" | undefined} outcome
   */
  #replace(messages, outcome) {
    this.#found = new Map();
    this.#outcome = outcome;
    this.isFollowing = undefined;
    for (const message of messages) {
      if (message.isPlaceholder) this.#conversation.onRemoved(message.seq);
      else if (message.isChange) message.applyTo(this.#found.values(), this.#conversation.isRoom);
      else this.#found.set(message.key, message);
    }
  }

  /** @param {Message} message */
  #onPush(message) {
    if (message.seq === this.#upto + 1n) this.#upto = message.seq;
    if (message.isChange && message.applyTo(this.#found.values(), this.#conversation.isRoom))
      this.#isStale = true;
    if (!message.thread || this.#found.has(message.key)) return;
    const parent = threadKeyOf(message);
    if (parent !== this.rootKey && !this.messages.some(({ key }) => key === parent)) return;
    this.#found.set(message.key, copyOf(message));
    // The user's reply may have made them a follower.
    if (message.senderKey === this.#chat.model?.me && !this.isFollowing) this.#isStale = true;
  }
}
