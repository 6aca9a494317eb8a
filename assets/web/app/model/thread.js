// The messages of an open thread. Servers have no index of replies, so it reads the conversation
// from the first message on, as far as the timeline does not have it, and then follows the pushes.

import { pause } from "../client/time.js";
import { messageKey } from "../protocol/bytes.js";
import { Code, explain, hasCode } from "../protocol/codes.js";
import { RETRY_MS, fetchMessage, fetchPage } from "./history.js";
import { parentKeyOf, parentOf } from "./replies.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Source } from "./history.js" */
/** @import { Message } from "./message.js" */

/** A larger answer would delay new messages on a thin line. */
const PAGE = 400n;
/** The user is asked before more of the conversation is read. */
const PAGES_UNASKED = 25;
export const MOST_IN_THREAD = 500;
const RETENTION_CHECK_MS = 60_000;
const MOST_ANCESTORS = 100;

/** @type {(a: Message, b: Message) => number} */
const bySeq = (a, b) => Number(a.seq - b.seq);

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
  /** Needs all pushes. @type {(conversation: Conversation, messages: Message[]) => void} */
  watcher = (conversation, messages) => {
    if (conversation === this.#conversation) this.#onPush(messages);
  };
  /** @type {unknown} */
  #session;
  #refreshedAt = performance.now();
  #conversation;
  #source;
  #anchor;
  /** @type {Map<string, Message>} */
  #found = new Map();
  /** It has read up to this seq, once the first message is known. @type {bigint | undefined} */
  #to;
  #pagesLeft = PAGES_UNASKED;
  #isReading = false;
  /** These changes may be newer than the answer that is on its way. @type {Message[]} */
  #pushedChanges = [];
  /** Says which of the found messages must be read again. @type {Set<Message>} */
  #stale = new Set();

  /**
   * @param {Conversation} conversation
   * @param {Source} source
   * @param {MessageId} anchor Any message of the thread.
   */
  constructor(conversation, source, anchor) {
    this.#conversation = conversation;
    this.#source = source;
    this.#anchor = anchor;
    this.root = anchor;
  }

  get rootKey() {
    return messageKey(this.root);
  }

  /** In order. Those that the timeline has appear before the reading gets to them. */
  get messages() {
    const { timeline, firstSeq } = this.#conversation;
    const ahead = timeline?.messages.filter(({ key }) => !this.#found.has(key)) ?? [];
    const keys = new Set([this.rootKey, messageKey(this.#anchor)]);
    return [...this.#found.values(), ...ahead].sort(bySeq).filter((message) => {
      if (keys.has(parentKeyOf(message))) keys.add(message.key);
      return keys.has(message.key) && message.seq >= firstSeq;
    });
  }

  get state() {
    if (this.#found.size >= MOST_IN_THREAD) return "full";
    if (this.#to !== undefined && this.#to >= this.#conversation.lastSeq) return "complete";
    return this.#pagesLeft > 0 ? "reading" : "paused";
  }

  readOn() {
    this.#pagesLeft = PAGES_UNASKED;
    this.#source.onChange();
  }

  /**
   * Retention is not reported, and neither are changes while there is no session.
   * @param {boolean} isNewSession
   */
  #refresh(isNewSession) {
    this.#refreshedAt = performance.now();
    const found = [...this.#found.values()].sort(bySeq);
    const missesChanges = isNewSession && (this.state === "full" || this.state === "paused");
    this.#stale = new Set([...this.#stale, ...(missesChanges ? found : found.slice(0, 1))]);
  }

  /** @param {Message[]} messages */
  #onPush(messages) {
    for (const message of messages) {
      // A new reply, such as the user's own, appears even if the reading never gets to it.
      if (message.seq > (this.#to ?? 0n) && !this.#found.has(message.key)) this.#offer(message);
      this.#add(message);
      if (this.#isReading && message.isChange) this.#pushedChanges.push(message);
    }
  }

  /**
   * Takes the step that is due, and reports a change after it. Call this after each change.
   * @param {unknown} session Is another value in each session, and missing without one.
   */
  async advance(session) {
    const isOld = performance.now() - this.#refreshedAt > RETENTION_CHECK_MS;
    const isNewSession = session !== this.#session;
    if (session && (isNewSession || isOld)) this.#refresh(isNewSession);
    this.#session = session;
    const [stale] = this.#stale;
    if (this.#isReading || (!stale && this.state !== "reading")) return;
    this.#isReading = true;
    try {
      if (stale) await this.#reread(stale);
      else if (this.#to === undefined) await this.#findRoot();
      else await this.#readPage(this.#to + 1n);
      this.problem = "";
    } catch (error) {
      this.problem = hasCode(error, Code.DISCONNECTED) ? "No server answers." : explain(error);
      await pause(RETRY_MS);
    }
    this.#isReading = false;
    this.#onPush(this.#pushedChanges.splice(0));
    this.#source.onChange();
  }

  /** @param {MessageId} id */
  #fetch(id) {
    return fetchMessage(this.#source.request, this.#conversation, id).catch((error) => {
      if (!hasCode(error, Code.NO_SUCH_MESSAGE)) throw error;
      return undefined;
    });
  }

  async #findRoot() {
    const { timeline } = this.#conversation;
    /** @type {Message | undefined} */
    let first;
    /** @type {MessageId | undefined} */
    let id = this.#anchor;
    for (let depth = 0; id && depth < MOST_ANCESTORS; depth++) {
      const key = messageKey(id);
      const message = timeline?.messages.find((one) => one.key === key) ?? (await this.#fetch(id));
      if (first && message && message.seq >= first.seq) break;
      this.root = id;
      first = message;
      if (!first) break;
      this.#found.set(key, copyOf(first));
      id = parentOf(first);
    }
    // The replies to a message that is hidden or removed can be anywhere.
    this.#to = first?.seq ?? this.#conversation.firstSeq - 1n;
    if (!first || !timeline?.messages.includes(first)) return;
    for (const message of timeline.messages) this.#offer(message);
    this.#to = timeline.to;
  }

  /** @param {bigint} from */
  async #readPage(from) {
    const page = await fetchPage(this.#source.request, this.#conversation, from, from + PAGE - 1n);
    const { lastSeq, firstSeq } = this.#conversation;
    if (from < firstSeq) this.#to = firstSeq - 1n;
    for (const message of page.messages) this.#add(message);
    if (page.to - page.from + 1n === PAGE && page.to < lastSeq) this.#pagesLeft--;
  }

  /** @param {Message} stale */
  async #reread(stale) {
    const message = await this.#fetch(stale.id);
    this.#stale.delete(stale);
    if (message) {
      this.#found.set(stale.key, message);
    } else {
      this.#found.clear();
      this.#stale.clear();
      this.#to = undefined;
      this.#pagesLeft = PAGES_UNASKED;
    }
  }

  /** @param {Message} message */
  #add(message) {
    if (message.isPlaceholder) this.#conversation.onRemoved(message.seq);
    const { isRoom } = this.#conversation;
    const stale = message.isChange && message.applyTo(this.#found.values(), isRoom);
    if (stale) this.#stale.add(stale);
    if (message.seq - 1n !== this.#to) return;
    this.#to = message.seq;
    this.#offer(message);
  }

  /** @param {Message} message */
  #offer(message) {
    const parent = parentKeyOf(message);
    const belongs = parent === this.rootKey || this.#found.has(parent);
    if (belongs && this.#found.size < MOST_IN_THREAD) this.#found.set(message.key, copyOf(message));
  }
}
