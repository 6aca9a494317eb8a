// The sizes of the threads that begin in a timeline. The servers count them. Until they have, and
// where they cannot, the loaded replies are counted.

import { pause } from "../client/time.js";
import { userKey } from "../protocol/bytes.js";
import { Feature, Kind } from "../protocol/codes.js";
import { repliesByRoot } from "./replies.js";

/** @import { ReplyCount } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/** @import { Timeline } from "./timeline.js" */

/** The most seqs in one request. */
const SPAN = 512n;
/** The replies that arrive within this time share a request. */
const COALESCE_MS = 300;
const RETRY_MS = 5000;

export class ReplyCounts {
  /** Needs all pushes. @type {(conversation: Conversation, messages: Message[]) => void} */
  watcher = (conversation, messages) => {
    const counted = conversation === this.#conversation && this.#counted;
    for (const { seq, kind, thread } of messages) {
      if (counted && seq === counted.upto + 1n && !thread && kind !== Kind.DELETION)
        counted.upto = seq;
    }
  };
  #chat;
  #conversation;
  #timeline;
  #loaded = repliesByRoot([]);
  /** @type {Map<bigint, ReplyCount & {isIncomplete: boolean}>} */
  #bySeq = new Map();
  /**
   * `#bySeq` is exact for the roots in a range, as of the seq `upto`. A missing `to` is the end.
   * @type {{session: unknown, from: bigint, to?: bigint, upto: bigint} | undefined}
   */
  #counted;
  #isReading = false;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Timeline} timeline
   */
  constructor(chat, conversation, timeline) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.#timeline = timeline;
  }

  /**
   * Returns nothing for a message without replies. The latest writer comes first.
   * @param {Message} root
   */
  of({ key, seq }) {
    const loaded = this.#loaded.get(key) ?? [];
    const isOffline = !this.#chat.status.server;
    const hasAllLoaded = this.#timeline.to >= this.#conversation.lastSeq;
    // Without a server, nothing updates the last count that a server has sent.
    const known = isOffline && hasAllLoaded ? undefined : this.#bySeq.get(seq);
    if (!known && loaded.length === 0) return undefined;
    const names = new Map(loaded.toReversed().map((one) => [one.senderKey, one.senderName]));
    const writers = known?.writers.map(userKey) ?? [...names.keys()];
    return {
      count: Number(known?.replies ?? loaded.length),
      mayBeMore: known && !isOffline ? known.isIncomplete : !hasAllLoaded,
      lastAtMs: Number(known?.lastAtMs ?? loaded.at(-1)?.atMs),
      writers: writers.map((senderKey) => ({ senderKey, senderName: names.get(senderKey) ?? "" })),
    };
  }

  /** Follows the timeline, and begins the request that is due. Call this after each change. */
  update() {
    const { messages, from, to, isMoving } = this.#timeline;
    const { model, status } = this.#chat;
    this.#loaded = repliesByRoot(messages);
    if (!model?.supports(Feature.THREADS)) return this.#bySeq.clear();
    const counted = this.#counted;
    const isCurrent =
      counted &&
      counted.session === status.server &&
      counted.upto >= this.#conversation.lastSeq &&
      counted.from <= from &&
      to <= (counted.to ?? to);
    if (!isCurrent && status.server && !isMoving && !this.#isReading) void this.#read();
  }

  async #read() {
    this.#isReading = true;
    const isExact = await this.#count().catch(() => false);
    this.#chat.onChange();
    await pause(isExact ? COALESCE_MS : RETRY_MS);
    if (!isExact) this.#counted = undefined;
    this.#isReading = false;
    this.#chat.onChange();
  }

  /** Returns whether the counts are exact. */
  async #count() {
    const { id: conversation, lastSeq } = this.#conversation;
    const { messages, from, to } = this.#timeline;
    const session = this.#chat.status.server;
    const counted = { session, from, to: to < lastSeq ? to : undefined, upto: lastSeq };
    // Pushes during the requests advance `upto`.
    this.#counted = counted;
    const bySeq = new Map();
    let isExact = true;
    let next = 0n;
    for (const { seq } of messages.filter(({ thread }) => !thread)) {
      if (seq < next) continue;
      next = seq + SPAN;
      const countReplies = { conversation, from: seq, to: next <= to ? next - 1n : to };
      const { replyCounts } = await this.#chat.read({ countReplies });
      const { threads = [], isIncomplete = true, upto = 0n } = replyCounts ?? {};
      for (const thread of threads) bySeq.set(thread.seq, { ...thread, isIncomplete });
      isExact &&= !isIncomplete && upto >= lastSeq;
    }
    this.#bySeq = bySeq;
    return isExact;
  }
}
