// The messages of one conversation. It asks for more as the reader scrolls, and marks what they
// have seen as read.

import { hex } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { arrange, h, update } from "./dom.js";
import { actionsFor } from "./message-actions.js";
import { MessageRow } from "./message-row.js";
import { Scroller } from "./scroller.js";
import { drawUnsent } from "./unsent-row.js";
import { foreign, iconButton } from "./widgets.js";

/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

/** More is requested when the reader is this close to an end. */
const NEAR_PX = 400;
/** Messages of one sender within this time share a heading. */
const GROUP_MS = 5 * 60_000;
/** Of a long outbox only the last entries are shown here. */
const MOST_UNSENT = 50;
const DAY = new Intl.DateTimeFormat(undefined, { dateStyle: "full" });

/** @param {Message} message */
const dayOf = ({ atMs }) => new Date(atMs).toDateString();

export class TimelineView {
  #context;
  #timeline;
  #scroller = new Scroller(() => this.#onMove());
  #top = h("div", { class: "edge" });
  #bottom = h("div", { class: "edge" });
  #toEnd = iconButton("down", "Go to the newest messages", () => this.showEnd());
  /** @type {Map<string, MessageRow>} */
  #rows = new Map();
  /** Dividers and unsent messages. @type {Map<string, HTMLElement>} */
  #others = new Map();
  /** The line for new messages is above the first one from this seq on. @type {bigint | undefined} */
  #firstUnread;
  /** Where to scroll once it is loaded. @type {{seq: bigint, isSelected: boolean} | undefined} */
  #target;
  #hasBegun = false;

  /** @param {Omit<Context, "jumpTo">} context */
  constructor(context) {
    this.#context = { ...context, jumpTo: (/** @type {bigint} */ seq) => this.jumpTo(seq) };
    this.#timeline = context.chat.timelineOf(context.conversation);
    this.#toEnd.classList.add("to-end");
    this.element = h("div", { class: "timeline" }, this.#scroller.element, this.#toEnd);
    this.#scroller.element.addEventListener("keydown", (event) => this.#onKey(event));
  }

  get isCurrent() {
    return this.#context.conversation.timeline === this.#timeline;
  }

  dispose() {
    for (const row of this.#rows.values()) row.dispose();
    this.#timeline.isPinned = true;
  }

  /**
   * @param {bigint} seq
   * @param {boolean} [isSelected]
   */
  jumpTo(seq, isSelected = true) {
    this.#hasBegun = true;
    this.#target = { seq, isSelected };
    this.#timeline.show(seq);
    this.#context.chat.onChange();
  }

  showEnd() {
    this.#target = undefined;
    this.#scroller.isAtEnd = true;
    this.#timeline.isPinned = true;
    this.#timeline.show();
    this.#context.chat.onChange();
  }

  selectLast() {
    this.#select(this.#selectable.at(-1));
  }

  /** @param {Model} model */
  draw(model) {
    if (!this.#hasBegun && this.#context.chat.status.server) this.#begin();
    this.#scroller.follow();
    const rows = this.#rows;
    const others = this.#others;
    this.#rows = new Map();
    this.#others = new Map();
    /** @type {(key: string, make: () => HTMLElement) => HTMLElement} */
    const other = (key, make) => {
      const element = others.get(key) ?? make();
      this.#others.set(key, element);
      return element;
    };
    const elements = [
      ...this.#messageElements(model, rows, other),
      ...this.#unsentElements(model, other),
    ];
    for (const [key, row] of rows) if (!this.#rows.has(key)) row.dispose();
    this.#drawEdges();
    arrange(this.#scroller.rows, [this.#top, ...elements, this.#bottom]);
    this.#scroller.restore();
    this.#reachTarget();
    this.#onMove();
  }

  /** Opens at the first unread message. */
  #begin() {
    const { conversation } = this.#context;
    this.#hasBegun = true;
    const hasUnread = conversation.unread > 0 && conversation.read < conversation.lastSeq;
    this.#firstUnread =
      conversation.details?.unreadMark?.first ?? (hasUnread ? conversation.read + 1n : undefined);
    if (this.#firstUnread) this.jumpTo(this.#firstUnread, false);
    else this.#timeline.show();
    if (!conversation.details?.unreadMark) return;
    // If this fails, the mark stays until the next time.
    this.#context.chat
      .setAttribute({ unreadMark: { conversation: conversation.id } })
      .catch(() => {});
  }

  /**
   * @param {Model} model
   * @param {Map<string, MessageRow>} rows
   * @param {(key: string, make: () => HTMLElement) => HTMLElement} other
   */
  #messageElements(model, rows, other) {
    const { messages } = this.#timeline;
    const { conversation } = this.#context;
    if (
      document.hidden &&
      conversation.unread > 0 &&
      (this.#firstUnread ?? 0n) <= conversation.read
    ) {
      this.#firstUnread = conversation.read + 1n;
    }
    const isUnread = (/** @type {Message} */ { seq, kind, senderKey }) =>
      this.#firstUnread !== undefined &&
      seq >= this.#firstUnread &&
      kind === Kind.TEXT &&
      senderKey !== model.me;
    const firstUnread =
      this.#firstUnread && this.#firstUnread >= this.#timeline.from
        ? messages.find(isUnread)
        : undefined;
    return messages.flatMap((message, index) => {
      const before = messages[index - 1];
      const day = dayOf(message);
      const elements = [];
      if (!before || dayOf(before) !== day) {
        const text = Number.isNaN(new Date(message.atMs).getTime()) ? "" : DAY.format(message.atMs);
        elements.push(other(`${day} ${message.seq}`, () => h("h2", { class: "divider" }, text)));
      }
      if (message === firstUnread)
        elements.push(other("new", () => h("h2", { class: "divider new" }, "New")));
      const isSameSender = before?.senderKey === message.senderKey && before.kind !== Kind.NOTE;
      const row = rows.get(message.key) ?? new MessageRow(this.#context, message);
      row.draw(
        model,
        message,
        elements.length === 0 && isSameSender && message.atMs - before.atMs < GROUP_MS,
      );
      this.#rows.set(message.key, row);
      return [...elements, row.element];
    });
  }

  /**
   * @param {Model} model
   * @param {(key: string, make: () => HTMLElement) => HTMLElement} other
   */
  #unsentElements(model, other) {
    const { chat, conversation } = this.#context;
    if (this.#timeline.hasNewer) return [];
    const own = this.#timeline.messages.filter(
      ({ id }) => id.group === 0 && hex(id.device) === hex(model.device.id),
    );
    // After a reconnect, a message can be read before its acknowledgement comes.
    const shown = new Set(own.map(({ id }) => id.number));
    const unsent = chat.outbox.filter(({ place, number, kind, failure }) => {
      const isQuickChange = kind !== Kind.TEXT && !failure && chat.troubleSince === undefined;
      return place === conversation.key && !isQuickChange && !shown.has(number ?? 0n);
    });
    return unsent.slice(-MOST_UNSENT).map((entry) => {
      const element = other(`unsent ${entry.key}`, () =>
        h("article", { class: "unsent", tabindex: -1 }),
      );
      drawUnsent(element, chat, entry);
      return element;
    });
  }

  #drawEdges() {
    const { chat, conversation } = this.#context;
    const { isLoaded, hasOlder, hasNewer, problem } = this.#timeline;
    const waiting =
      problem || (chat.status.server ? "Loading…" : "Messages appear as soon as a server answers.");
    const isCut = conversation.firstSeq > 1n;
    const beginning = isCut
      ? "Earlier messages are from before you joined, or were removed."
      : `This is the beginning of ${conversation.isRoom ? "" : "your conversation with "}${conversation.title}.`;
    const top = !isLoaded || hasOlder ? waiting : beginning;
    const bottom = hasNewer || (isLoaded && !hasOlder && problem) ? waiting : "";
    update(this.#top, [top], () => [foreign(top)]);
    update(this.#bottom, [bottom], () => [bottom !== "" && foreign(bottom)]);
  }

  #reachTarget() {
    const target = this.#target;
    if (!target || this.#timeline.isMoving) return;
    this.#target = undefined;
    const row = [...this.#rows.values()].find(({ message }) => message.seq >= target.seq)?.element;
    if (!row) return;
    this.#scroller.reveal(row);
    if (target.isSelected) row.focus({ preventScroll: true });
  }

  #onMove() {
    const { chat, conversation } = this.#context;
    const timeline = this.#timeline;
    const scroller = this.#scroller;
    if (
      !this.isCurrent ||
      !timeline.isLoaded ||
      timeline.isMoving ||
      this.#target ||
      !this.element.offsetParent
    )
      return;
    if (timeline.hasNewer && scroller.isAtEnd) {
      scroller.isAtEnd = false;
      scroller.hold();
    }
    timeline.isPinned = scroller.isAtEnd;
    this.#toEnd.classList.toggle("shown", timeline.hasNewer || scroller.pixelsBelow > NEAR_PX);
    if (timeline.hasOlder && scroller.pixelsAbove < NEAR_PX) timeline.loadOlder();
    else if (timeline.hasNewer && scroller.pixelsBelow < NEAR_PX) timeline.loadNewer();
    if (document.hidden || !document.hasFocus()) return;
    const lastInView = scroller.visibleRows.at(-1)?.dataset.seq;
    chat.markRead(conversation, scroller.isAtEnd ? timeline.to : BigInt(lastInView ?? 0));
  }

  get #selectable() {
    return [...this.#rows.values()].map(({ element }) => element);
  }

  /** @param {HTMLElement | undefined} row */
  #select(row) {
    row?.focus({ preventScroll: true });
    row?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const row = [...this.#rows.values()].find(({ element }) =>
      element.contains(document.activeElement),
    );
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const action =
      row && actionsFor(this.#context, row.message).find(({ key }) => key === event.key);
    if (!step && !action) return;
    event.preventDefault();
    const all = this.#selectable;
    if (step)
      this.#select(row ? all[all.indexOf(row.element) + step] : this.#scroller.visibleRows.at(-1));
    action?.run();
  }
}
