// The messages of one conversation, with what lies beyond both ends of those that are loaded.

import { ReplyCounts } from "../model/reply-counts.js";
import { firstUnread } from "../model/unread.js";
import { arrange, h } from "./dom.js";
import { iconButton } from "./icons.js";
import { MessageList } from "./message-list.js";
import { ReadingPosition } from "./reading-position.js";
import { render } from "./render.js";
import { button, foreign } from "./widgets.js";

/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

export class TimelineView {
  #context;
  #timeline;
  #scroller;
  #counts;
  #top = h("div", { class: "edge" });
  #bottom = h("div", { class: "edge" });
  #toEnd = h("div");
  #count = h("span");

  /** @param {Context} context */
  constructor(context) {
    const { chat, conversation } = context;
    this.#timeline = chat.timelineOf(conversation);
    /** @type {ReadingPosition} */
    this.position = new ReadingPosition(chat, conversation, {
      rows: () => this.list.rows,
      onMove: () => this.#drawToEnd(),
    });
    this.#scroller = this.position.scroller;
    this.#context = context;
    this.#counts = new ReplyCounts(chat, conversation, this.#timeline);
    chat.model?.watchers.add(this.#counts.watcher);
    /** @type {MessageList} */
    this.list = new MessageList({ ...context, counts: this.#counts }, this.#scroller);
    this.list.onToggle = (fold) => this.position.keep(fold);
    this.element = h("div", { class: "timeline" }, this.#scroller.element, this.#toEnd);
  }

  get isCurrent() {
    return this.#context.conversation.timeline === this.#timeline;
  }

  dispose() {
    this.list.dispose();
    this.#context.chat.model?.watchers.delete(this.#counts.watcher);
    this.#timeline.isReaderAtEnd = true;
  }

  /** @param {Model} model */
  draw(model) {
    this.position.beforeDraw();
    this.#counts.update();
    const { messages, from, hasOlder, hasNewer } = this.#timeline;
    const { newFrom } = this.position;
    const isNewAbove = hasOlder && newFrom !== undefined && newFrom < from;
    const firstNew = isNewAbove ? undefined : firstUnread(messages, newFrom, model.me);
    const outbox = hasNewer ? [] : this.#context.chat.outbox;
    const elements = this.list.draw(model, messages, outbox, firstNew);
    arrange(this.#scroller.rows, [this.#top, ...elements, this.#bottom]);
    this.#drawEdges();
    this.position.afterDraw(model);
  }

  #drawEdges() {
    const { chat, conversation } = this.#context;
    const { isLoaded, hasOlder, hasNewer, problem } = this.#timeline;
    /** @param {string} which */
    const waiting = (which) =>
      chat.status.server ? problem || "Loading…" : `${which} appear as soon as a server answers.`;
    // The first members of a group miss only the system message about its creation.
    const isCut = conversation.firstSeq > (conversation.isGroup ? 2n : 1n);
    const beginning = isCut
      ? "Any earlier messages are from before you joined, or were removed."
      : `This is the beginning of ${conversation.isPersonal ? "your conversation with " : ""}${conversation.title}.`;
    const top =
      !isLoaded || hasOlder ? waiting(isLoaded ? "Earlier messages" : "Messages") : beginning;
    const isBehind = isLoaded && chat.copy?.isShown && this.#timeline.to < conversation.lastSeq;
    const bottom =
      hasNewer || isBehind || (isLoaded && !hasOlder && problem)
        ? waiting("The next messages")
        : "";
    this.#drawEdge("older", top);
    this.#drawEdge("newer", bottom);
  }

  /**
   * @param {import("../model/range.js").Side} side
   * @param {string} text
   */
  #drawEdge(side, text) {
    const isOffered = this.position.stalled[side] && !this.#timeline.problem;
    const load = () => this.#timeline.skipNotes(side);
    const edge = side === "older" ? this.#top : this.#bottom;
    render(edge, { side, text, isOffered, load }, ({ side, text, isOffered, load }) => [
      isOffered
        ? button(`Show ${side} messages`, load, { class: "link-button" })
        : text !== "" && foreign(text),
    ]);
  }

  #drawToEnd() {
    const { position } = this;
    const { isPastUnread, isFarFromEnd } = position;
    const unread = this.#scroller.isAtEnd && !isPastUnread ? 0 : this.#context.conversation.unread;
    const isShown = unread > 0 || isFarFromEnd;
    const isToUnread = isPastUnread || (unread > 0 && position.isBeforeUnread);
    const click = () => (isToUnread ? position.showUnread() : position.showEnd());
    const seq = position.nextMention;
    const toMention = seq !== undefined && (() => position.goTo({ seq }));
    // Between the first unread message and the end, the other button leads up.
    const toNewest = isPastUnread && isFarFromEnd && (() => position.skipToEnd());
    const count = this.#count;
    const props = { isShown, isPastUnread, isToUnread, click, toMention, toNewest, count };
    render(this.#toEnd, props, (drawn) => {
      const { isShown, isPastUnread, isToUnread, click, toMention, toNewest, count } = drawn;
      const label = isToUnread ? "Go to the first unread message" : "Go to the newest messages";
      const go = iconButton("down", label, click, count);
      go.classList.add("to-end", isPastUnread ? "up" : "down");
      const mention = toMention && iconButton("mention", "Go to the next mention", toMention);
      if (mention) mention.classList.add("to-mention");
      const newest = toNewest && iconButton("down", "Go to the newest messages", toNewest);
      if (newest) newest.classList.add("to-newest");
      return [mention, isShown && go, newest];
    });
    this.#count.hidden = unread === 0;
    render(this.#count, { unread }, ({ unread }) => [`${unread.toLocaleString()} new`]);
  }
}
