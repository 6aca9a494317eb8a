// The messages of all rooms that mention the user, answer them, or are in a thread that they follow.
// The servers name only their seqs, so they are read in rounds, from each room's newest on, until the
// first ones are certain.

import { LIMITS } from "../generated.js";
import { messageKey } from "../protocol/bytes.js";
import { Kind, explain } from "../protocol/codes.js";
import { fetchPage } from "./history.js";

/** @import { Conversation } from "./conversation.js" */
/** @import { Source } from "./history.js" */
/** @import { Message } from "./message.js" */
/** @import { Model } from "./model.js" */
/**
 * @typedef {object} Entry
 * @property {Conversation} conversation
 * @property {bigint} seq
 * @property {boolean} isUnread
 * @property {number} atMs Without a message, the latest time that it can have.
 * @property {Message} [message]
 */
/** @typedef {{conversation: Conversation, from: bigint, to: bigint, depth: number}} Range */

/** Mentions that are this close share a request. */
const SPAN = 12n;
/** One request stays free for the room that the user opens. */
const AT_ONCE = LIMITS.requests - 1;

/** @type {(a: Entry, b: Entry) => number} */
const unreadFirst = (a, b) => Number(b.isUnread) - Number(a.isUnread) || b.atMs - a.atMs;

/** Each room has its turn before any has another. @param {Entry[]} entries In order. */
function rangesOf(entries) {
  /** @type {Range[]} */
  const ranges = [];
  /** @type {Map<Conversation, Range>} */
  const lastOf = new Map();
  for (const { conversation, seq } of entries) {
    const last = lastOf.get(conversation);
    if (last && last.to - seq < SPAN) {
      last.from = seq;
    } else {
      const range = { conversation, from: seq, to: seq, depth: last ? last.depth + 1 : 0 };
      lastOf.set(conversation, range);
      ranges.push(range);
    }
  }
  return ranges.sort((a, b) => a.depth - b.depth);
}

export class Mentions {
  #model;
  #source;
  /** A string says why the message could not be read. @type {WeakMap<Conversation, Map<bigint, Message | string>>} */
  #known = new WeakMap();
  /** @type {WeakMap<Conversation, number>} */
  #skips = new WeakMap();
  /** The ranges of the running round. @type {Range[]} */
  #reading = [];
  /** These ranges have changed while they were read, so the answer may be older. @type {WeakSet<Range>} */
  #overtaken = new WeakSet();

  /**
   * @param {Model} model
   * @param {Source} source
   */
  constructor(model, source) {
    this.#model = model;
    this.#source = source;
  }

  /**
   * Returns the first mentions as far as they are read, and requests the missing ones.
   * @param {number} count
   */
  first(count) {
    const rooms = [...this.#model.conversations.values()].filter(({ isRoom }) => isRoom);
    const all = rooms.flatMap((room) => this.#entriesOf(room)).sort(unreadFirst);
    const found = all.filter(({ message }) => message).slice(0, count);
    const end = found.length < count ? all.length : all.indexOf(found[count - 1]) + 1;
    const missing = all.slice(0, end).filter(({ message }) => !message);
    if (missing.length > 0 && this.#reading.length === 0) void this.#readRound(missing);
    const known = rooms.flatMap((room) => [...this.#knownIn(room).values()]);
    return {
      entries: /** @type {Required<Entry>[]} */ (found),
      isLoading: missing.length > 0,
      hasMore: end < all.length,
      problem: known.find((one) => typeof one === "string"),
    };
  }

  /** @type {(conversation: Conversation, messages: Message[]) => void} */
  onPush = (conversation, messages) => {
    this.#add(conversation, messages);
    if (!messages.some(({ kind }) => kind === Kind.EDIT || kind === Kind.DELETION)) return;
    for (const range of this.#reading)
      if (range.conversation === conversation) this.#overtaken.add(range);
  };

  /** @param {Conversation} conversation */
  #knownIn(conversation) {
    // Skipped messages may have edited or deleted the known ones.
    if (this.#skips.get(conversation) !== conversation.skips) this.#known.delete(conversation);
    this.#skips.set(conversation, conversation.skips);
    /** @type {Map<bigint, Message | string>} */
    const known = this.#known.get(conversation) ?? new Map();
    this.#known.set(conversation, known);
    for (const seq of known.keys())
      if (!conversation.details?.mentions.includes(seq)) known.delete(seq);
    return known;
  }

  /**
   * @param {Conversation} conversation
   * @returns {Entry[]}
   */
  #entriesOf(conversation) {
    const { details, firstSeq, lastSeq, read, unseenMentions } = conversation;
    const known = this.#knownIn(conversation);
    const markedFrom = details?.unreadMark?.first ?? Infinity;
    let atMs = conversation.lastAtMs || Number.MAX_SAFE_INTEGER;
    return (details?.mentions.toReversed() ?? []).flatMap((seq) => {
      const message = known.get(seq);
      if (seq < firstSeq || seq > lastSeq || typeof message === "string") return [];
      if (message && (message.kind !== Kind.TEXT || message.isPlaceholder)) return [];
      atMs = Math.min(atMs, message?.atMs ?? atMs);
      // The servers also list the user's own @all.
      if (message?.senderKey === this.#model.me) return [];
      const isUnread = unseenMentions.includes(seq) || (markedFrom <= seq && seq <= read);
      return { conversation, seq, isUnread, atMs, message };
    });
  }

  /** @type {(conversation: Conversation, messages: Message[]) => void} */
  #add(conversation, messages) {
    const known = this.#knownIn(conversation);
    for (const message of messages) {
      const { seq, kind, refersTo, isChange } = message;
      if (message.isPlaceholder) conversation.onRemoved(seq);
      if (conversation.details?.mentions.includes(seq) && !known.has(seq)) known.set(seq, message);
      if (!isChange || !refersTo || kind === Kind.REACTION) continue;
      for (const target of known.values()) {
        if (typeof target === "string") continue;
        // Only the last edit was read, so the text before it is unknown.
        if (target.lastEdit?.key === messageKey(refersTo)) known.delete(target.seq);
        else target.apply(message, true);
      }
    }
  }

  /** @param {Entry[]} missing */
  async #readRound(missing) {
    const unread = missing.filter(({ isUnread }) => isUnread);
    const ranges = [...rangesOf(unread), ...rangesOf(missing.slice(unread.length))];
    this.#reading = ranges.slice(0, AT_ONCE);
    await Promise.all(this.#reading.map((range) => this.#read(range)));
    this.#reading = [];
    this.#source.onChange();
  }

  /** @param {Range} range */
  async #read(range) {
    const { conversation, from, to } = range;
    let problem = "This server does not have them yet.";
    try {
      const { messages } = await fetchPage(this.#source.request, conversation, from, to);
      if (this.#overtaken.has(range)) return;
      this.#add(conversation, messages);
    } catch (error) {
      problem = explain(error);
    }
    const known = this.#knownIn(conversation);
    for (let seq = from; seq <= to; seq++) if (!known.has(seq)) known.set(seq, problem);
    this.#source.onChange();
  }
}
