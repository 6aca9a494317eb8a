// The messages of one conversation, and the selection of one of them by keyboard.

import { ONLY_GROUP } from "../generated.js";
import { firstUnread } from "../model/unread.js";
import { hex } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { arrange, h, update } from "./dom.js";
import { iconButton } from "./icons.js";
import { ACTION_MODIFIER, runAction } from "./message-actions.js";
import { MessageRow } from "./message-row.js";
import { NoteFold } from "./note-fold.js";
import { ReadingPosition } from "./reading-position.js";
import { restFocus } from "./typing.js";
import { drawUnsent } from "./unsent-row.js";
import { button, foreign, timeInWords } from "./widgets.js";

/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

/** Messages of one sender within this time share a heading. */
const GROUP_MS = 5 * 60_000;
/** Of a long outbox only the last entries are shown here. */
const MOST_UNSENT = 50;
/** A page of scrolling keeps some lines of the last one. */
const PAGE_SHARE = 0.85;

/** @param {Message} message */
const dayOf = ({ atMs }) => new Date(atMs).toDateString();

/**
 * Each message alone, except that consecutive notes of one day are together.
 * @param {Message[]} messages
 */
function inRuns(messages) {
  /** @type {Message[][]} */
  const runs = [];
  for (const message of messages) {
    const run = runs.at(-1);
    const continues = message.kind === Kind.NOTE && run?.[0].kind === Kind.NOTE;
    if (continues && dayOf(run[0]) === dayOf(message)) run.push(message);
    else runs.push([message]);
  }
  return runs;
}

export class TimelineView {
  #context;
  #timeline;
  #scroller;
  #top = h("div", { class: "edge" });
  #bottom = h("div", { class: "edge" });
  #toEnd = h("div");
  #count = h("span");
  /** In the order of the screen. @type {Map<string, MessageRow | NoteFold>} */
  #rows = new Map();
  /** Dividers and unsent messages. @type {Map<string, HTMLElement>} */
  #others = new Map();
  /** The keys of notes whose run is unfolded. @type {Set<string>} */
  #unfolded = new Set();

  /** @param {Omit<Context, "jumpTo">} context */
  constructor(context) {
    const { chat, conversation } = context;
    this.#timeline = chat.timelineOf(conversation);
    /** @type {ReadingPosition} */
    this.position = new ReadingPosition(chat, conversation, {
      rows: () => [...this.#rows.values()],
      onMove: () => this.#drawToEnd(),
    });
    this.#scroller = this.position.scroller;
    this.#context = {
      ...context,
      jumpTo: (/** @type {bigint} */ seq) => this.position.goTo({ seq }),
    };
    this.element = h("div", { class: "timeline" }, this.#scroller.element, this.#toEnd);
    this.element.addEventListener("keydown", (event) => this.#onKey(event));
  }

  get isCurrent() {
    return this.#context.conversation.timeline === this.#timeline;
  }

  dispose() {
    for (const row of this.#rows.values()) row.attachment?.dispose();
    this.#timeline.isReaderAtEnd = true;
  }

  selectLast() {
    this.#select(this.#scroller.visibleRows.at(-1));
  }

  /** @param {number} pages */
  scrollBy(pages) {
    const { element } = this.#scroller;
    element.scrollBy(0, pages * PAGE_SHARE * element.clientHeight);
  }

  /** @param {Model} model */
  draw(model) {
    this.position.beforeDraw();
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
    for (const [key, row] of rows) if (!this.#rows.has(key)) row.attachment?.dispose();
    arrange(this.#scroller.rows, [this.#top, ...elements, this.#bottom]);
    this.#drawEdges();
    this.position.afterDraw(model);
  }

  /**
   * @param {Model} model
   * @param {Map<string, MessageRow | NoteFold>} rows Those of the last drawing.
   * @param {(key: string, make: () => HTMLElement) => HTMLElement} other
   */
  #messageElements(model, rows, other) {
    const { messages, from, hasOlder } = this.#timeline;
    const { newFrom } = this.position;
    const isNewAbove = hasOlder && newFrom !== undefined && newFrom < from;
    const firstNew = isNewAbove ? undefined : firstUnread(messages, newFrom, model.me);
    return inRuns(messages).flatMap((run, index, runs) => {
      const [first] = run;
      const before = runs[index - 1]?.[0];
      const elements = [];
      if (!before || dayOf(before) !== dayOf(first)) {
        const day = timeInWords(first.atMs, "day");
        elements.push(other(`${day} ${first.seq}`, () => h("h2", { class: "divider" }, day)));
      }
      if (first === firstNew)
        elements.push(other("new", () => h("h2", { class: "divider new" }, "New")));
      if (run.length > 1) {
        const key = `fold ${first.key}`;
        const drawnRow = rows.get(key);
        const fold =
          drawnRow instanceof NoteFold
            ? drawnRow
            : new NoteFold(this.#unfolded, (row) => this.position.keep(row));
        fold.draw(model, this.#context.conversation, run);
        this.#rows.set(key, fold);
        elements.push(fold.element);
        if (!fold.isUnfolded) return elements;
      }
      const isSameSender = before?.senderKey === first.senderKey && before.kind !== Kind.NOTE;
      const continues =
        elements.length === 0 && isSameSender && first.atMs - before.atMs < GROUP_MS;
      for (const message of run) {
        const drawnRow = rows.get(message.key);
        const row =
          drawnRow instanceof MessageRow ? drawnRow : new MessageRow(this.#context, message);
        row.draw(model, message, continues);
        this.#rows.set(message.key, row);
        elements.push(row.element);
      }
      return elements;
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
      ({ id }) => id.group === ONLY_GROUP && hex(id.device) === hex(model.device.id),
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
    this.#drawEdge("older", top);
    this.#drawEdge("newer", bottom);
  }

  /**
   * @param {import("../model/timeline.js").Side} side
   * @param {string} text
   */
  #drawEdge(side, text) {
    const isOffered = this.position.stalled[side] && !this.#timeline.problem;
    const load = () => this.#timeline.skipNotes(side);
    update(side === "older" ? this.#top : this.#bottom, [text, isOffered], () => [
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
    update(this.#toEnd, [isShown, isPastUnread], () => {
      const go = isPastUnread
        ? iconButton("down", "Go to the first unread message", () => position.showUnread())
        : iconButton("down", "Go to the newest messages", () => position.showEnd());
      go.classList.add("to-end", isPastUnread ? "up" : "down");
      go.append(this.#count);
      return [isShown && go];
    });
    this.#count.hidden = unread === 0;
    update(this.#count, [unread], () => [`${unread.toLocaleString()} new`]);
  }

  /** @param {HTMLElement | undefined} row */
  #select(row) {
    row?.focus({ preventScroll: true });
    row?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const rows = [...this.#rows.values()];
    const at = rows.findIndex(({ element }) => element.contains(document.activeElement));
    const row = rows[at];
    const held = ["Control", "Alt", "Meta"].filter((name) => event.getModifierState(name)).join();
    if (
      held === ACTION_MODIFIER &&
      row &&
      runAction(this.#context, row.message, event.key.toLowerCase())
    )
      event.preventDefault();
    if (held || event.shiftKey) return;
    const down = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const right = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (right && row) focusButton(row.element, right);
    else if (!down) return;
    else if (!row) this.selectLast();
    else if (at + down === rows.length && !this.#timeline.hasNewer) restFocus();
    else this.#select(rows[at + down]?.element);
    event.preventDefault();
  }
}

/**
 * Moves around the actions of a row.
 * @param {HTMLElement} row
 * @param {number} step
 */
function focusButton(row, step) {
  const buttons = [...(row.querySelector(".actions") ?? row).querySelectorAll("button")];
  const at = buttons.findIndex((one) => one === document.activeElement);
  buttons.at(Math.max(at + step, -1) % buttons.length)?.focus();
}
