// Records which messages of an open thread the user has seen. The conversation has one read marker,
// which must not pass over the unread messages between the replies.

import { seeMentions } from "../model/marks.js";
import { awaitInput, inputCount, isWatched } from "./attention.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Scroller } from "./scroller.js" */

export class ThreadReading {
  #chat;
  #conversation;
  #scroller;
  /** A tall message is seen once both of its ends have been in view. */
  #tops = new WeakSet();
  #bottoms = new WeakSet();
  /** The user has opened the thread or given input since the messages up to this seq arrived. */
  #attendedTo;
  #lastSeq;
  #inputCount = inputCount();

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Scroller} scroller
   */
  constructor(chat, conversation, scroller) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.#scroller = scroller;
    this.#attendedTo = this.#lastSeq = conversation.lastSeq;
  }

  /** Marks the messages in view as seen. Call this after each render and each scroll. */
  update() {
    const conversation = this.#conversation;
    const scroller = this.#scroller;
    // After a reload, the thread opens before the conversation's last seq is known.
    if (this.#lastSeq === 0n) this.#attendedTo = conversation.lastSeq;
    else if (this.#inputCount !== inputCount()) this.#attendedTo = this.#lastSeq;
    this.#inputCount = inputCount();
    this.#lastSeq = conversation.lastSeq;
    if (!isWatched() || !scroller.element.offsetParent || conversation.isKeptUnread) return;
    for (const row of scroller.visibleRows) {
      const seq = BigInt(row.dataset.seq ?? 0);
      if (!scroller.beginsAbove(row)) this.#tops.add(row);
      if (scroller.isScrolledThrough(row)) this.#bottoms.add(row);
      // Reading cancels a message's push, although the user may have left their desk.
      if (seq > this.#attendedTo) return awaitInput();
      if (!this.#tops.has(row) || !this.#bottoms.has(row)) continue;
      const mayPass = seeMentions(this.#chat, conversation, seq, seq) === seq;
      if (mayPass && seq === conversation.unreadFrom) this.#chat.markRead(conversation, seq);
    }
  }
}
