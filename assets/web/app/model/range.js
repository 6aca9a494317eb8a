// The part of a conversation's history that is in memory: one range of seqs, of bounded length.

import { messageKey } from "../protocol/bytes.js";
import { Detached } from "./detached.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Page, Source } from "./history.js" */
/** @import { Message } from "./message.js" */
/** @typedef {"older" | "newer"} Side */

export const PAGE = 50n;
const MOST_MESSAGES = 150;

export class MessageRange {
  /** Without changes, in order. @type {Message[]} */
  messages = [];
  from = 1n;
  to = 0n;
  /** The range grows with each new message. @protected */
  isFollowing = true;
  /** Is called if a message must be read again. @protected */
  onStale = () => {};
  /** @protected */
  detached;
  #conversation;

  /**
   * @param {Conversation} conversation
   * @param {Source} source
   */
  constructor(conversation, source) {
    this.#conversation = conversation;
    this.detached = new Detached(conversation, source);
  }

  get hasOlder() {
    return this.from > this.#conversation.firstSeq;
  }

  /** Newer messages exist, and are read only on request. */
  get hasNewer() {
    return !this.isFollowing && this.to < this.#conversation.lastSeq;
  }

  /**
   * The nearest message at the other end that would make way for one more page.
   * @param {Side} side
   */
  displacedBy(side) {
    const kept = MOST_MESSAGES - Number(PAGE);
    return this.messages.at(side === "older" ? kept : -kept - 1);
  }

  /**
   * A message of this conversation. One that is not in memory is requested, and missing for now.
   * @param {MessageId} id
   */
  find(id) {
    const key = messageKey(id);
    const found = this.messages.find((message) => message.key === key) ?? this.detached.find(id);
    return found && found.seq >= this.#conversation.firstSeq ? found : undefined;
  }

  /**
   * @protected
   * @param {Message} message
   * @param {boolean} mayExtend Whether the range may grow by it.
   */
  add(message, mayExtend) {
    if (message.isPlaceholder) this.#conversation.onRemoved(message.seq);
    if (message.isChange && message.refersTo) {
      this.detached.onChanged(messageKey(message.refersTo));
      const all = [...this.messages, ...this.detached.messages];
      if (message.applyTo(all, this.#conversation.isRoom)) this.onStale();
    }
    if (!mayExtend || message.seq !== this.to + 1n) return;
    this.to = message.seq;
    if (!message.isChange) this.messages.push(message);
  }

  /** @protected @param {Page} page */
  replace(page) {
    this.messages = [];
    this.from = page.from;
    this.to = page.from - 1n;
    for (const message of page.messages) this.add(message, message.seq <= page.to);
  }

  /** @protected @param {Side} side */
  trim(side) {
    this.messages = this.messages.filter(({ seq }) => seq >= this.#conversation.firstSeq);
    const { firstSeq } = this.#conversation;
    if (this.from < firstSeq) this.from = firstSeq;
    if (this.to < firstSeq) this.to = firstSeq - 1n;
    const excess = this.messages.length - MOST_MESSAGES;
    if (excess <= 0) return;
    if (side === "older") {
      this.messages.splice(0, excess);
      this.from = this.messages[0].seq;
    } else {
      this.to = this.messages.splice(-excess)[0].seq - 1n;
      this.isFollowing = false;
    }
  }
}
