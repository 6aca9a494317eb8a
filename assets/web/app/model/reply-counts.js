// The replies to a timeline's messages. Servers have no index of replies, so while the reader is
// far back, this keeps those that the timeline has dropped, and reads on beyond them.

import { pause } from "../client/time.js";
import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { fetchPage } from "./history.js";
import { parentOf, repliesByRoot } from "./replies.js";

/** @import { Conversation } from "./conversation.js" */
/** @import { Source } from "./history.js" */
/** @import { Message } from "./message.js" */
/** @import { Timeline } from "./timeline.js" */

/** Replies are counted up to this many seqs beyond the timeline. */
export const REACH = 1000n;
/** Nobody has asked for these messages, so an answer must not delay new ones on a thin line. */
const PAGE = 100n;
const RETRY_MS = 5000;

export class ReplyCounts {
  /** Later messages have not been read. */
  mayBeMore = false;
  /** Needs all pushes. @type {(conversation: Conversation, messages: Message[]) => void} */
  watcher = (conversation, messages) => {
    if (conversation === this.#conversation) this.#add(messages);
  };
  #conversation;
  #timeline;
  #source;
  /** All replies from the seq `#from` to `#to`, in order. @type {Message[]} */
  #replies = [];
  #from = 0n;
  #to = 0n;
  #byRoot = repliesByRoot([]);
  #isReading = false;

  /**
   * @param {Conversation} conversation
   * @param {Timeline} timeline
   * @param {Source} source
   */
  constructor(conversation, timeline, source) {
    this.#conversation = conversation;
    this.#timeline = timeline;
    this.#source = source;
  }

  /** @param {Message} root */
  repliesTo({ key }) {
    return this.#byRoot.get(key) ?? [];
  }

  /** Follows the timeline, and begins the read that is due. Call this after each change. */
  update() {
    const { messages, from, to, hasNewer, isMoving } = this.#timeline;
    const { firstSeq, lastSeq } = this.#conversation;
    if (to + 1n < this.#from || this.#to < to) this.#to = to;
    if (this.#to > to + REACH) this.#to = to + REACH;
    this.#from = from;
    const later = this.#replies.filter(({ seq }) => to < seq && seq <= this.#to);
    const all = [...messages, ...later];
    this.#replies = all.filter(parentOf);
    this.#byRoot = repliesByRoot(all);
    this.mayBeMore = hasNewer && this.#to < lastSeq;
    const isDue = this.mayBeMore && firstSeq <= to && this.#to < to + REACH;
    if (isDue && !isMoving && !this.#isReading) void this.#read();
  }

  async #read() {
    const { request, onChange } = this.#source;
    this.#isReading = true;
    await fetchPage(request, this.#conversation, this.#to + 1n, this.#to + PAGE).then(
      ({ messages }) => this.#add(messages),
      () => pause(RETRY_MS),
    );
    this.#isReading = false;
    onChange();
  }

  /** @param {Message[]} messages */
  #add(messages) {
    for (const message of messages) {
      if (message.kind === Kind.DELETION && message.refersTo) {
        // The timeline shares these messages, and must itself see the deletion of an edit.
        const key = messageKey(message.refersTo);
        this.#replies.find((one) => one.key === key)?.apply(message, this.#conversation.isRoom);
      }
      if (message.seq !== this.#to + 1n || message.seq > this.#timeline.to + REACH) continue;
      this.#to = message.seq;
      if (parentOf(message)) this.#replies.push(message);
    }
  }
}
