// The rows of a timeline or a thread, and the selection of one of them by keyboard.

import { ONLY_GROUP } from "../generated.js";
import { noteOf } from "../model/outcomes.js";
import { hex, messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { isOutcome } from "../text/notes.js";
import { h } from "./dom.js";
import { ACTION_MODIFIER, isPinned, runAction } from "./message-actions.js";
import { relationOf } from "./message-parts.js";
import { MessageRow } from "./message-row.js";
import { NoteFold } from "./note-fold.js";
import { warn } from "./notices.js";
import { shortcutKey } from "./shortcuts.js";
import { restFocus } from "./typing.js";
import { UnsentRow } from "./unsent-row.js";
import { timeInWords } from "./widgets.js";

/** @import { Unsent } from "../client/storage.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */
/** @import { Scroller } from "./scroller.js" */
/** @typedef {Pick<Message, "key" | "kind" | "senderKey" | "atMs"> & import("./message-parts.js").Reply} Grouped */

/** A longer pause ends a group of one sender's messages. */
const PAUSE_MS = 5 * 60_000;
/** Groups also end at multiples of this, which do not move when more messages are loaded. */
const GROUP_MS = 15 * 60_000;
/** Of a long outbox only the last entries are shown here. */
const MOST_UNSENT = 50;
/** A page of scrolling keeps some lines of the last one. */
const PAGE_SHARE = 0.85;

/** @param {Message} message */
const dayOf = ({ atMs }) => new Date(atMs).toDateString();

/** @param {Message} message */
const isFoldable = (message) => message.kind === Kind.NOTE && !isOutcome(message.written);

/** Messages with the same key can share a quote or a thread marker. @param {Grouped} message */
function relationKey(message) {
  const { quoted, root } = relationOf(message);
  return [quoted, root].map((id) => id && messageKey(id)).join();
}

/**
 * Drops each join once something else has followed it. The last message must keep its row, by which
 * the reading position recognises the end.
 * @param {Message[]} messages
 */
function withoutPastJoins(messages) {
  const isJoin = (/** @type {Message} */ { kind, written }) =>
    kind === Kind.NOTE && written === "joined";
  const lastOther = messages.findLastIndex((message) => !isJoin(message));
  return messages.filter((message, index) => index > lastOther || !isJoin(message));
}

/**
 * Each message alone, except that consecutive notes of one day are together.
 * @param {Message[]} messages
 */
function inRuns(messages) {
  /** @type {Message[][]} */
  const runs = [];
  for (const message of messages) {
    const run = runs.at(-1);
    const continues = run && isFoldable(message) && isFoldable(run[0]);
    if (continues && dayOf(run[0]) === dayOf(message)) run.push(message);
    else runs.push([message]);
  }
  return runs;
}

export class MessageList {
  /** In the order of the screen. @type {(MessageRow | NoteFold)[]} */
  rows = [];
  /** @type {(fold: HTMLElement) => void} */
  onToggle = () => {};
  #context;
  #scroller;
  /** The rows and dividers of this drawing, by their keys. @type {Map<string, unknown>} */
  #drawn = new Map();
  #drawnBefore = this.#drawn;
  /** The keys of notes whose run is unfolded. @type {Set<string>} */
  #unfolded = new Set();

  /**
   * @param {Context} context
   * @param {Scroller} scroller
   */
  constructor(context, scroller) {
    this.#context = context;
    this.#scroller = scroller;
    // The event "toggle" would come too late, when an alert has grown already.
    scroller.rows.addEventListener("click", ({ target }) => {
      const row = target instanceof Element && target.closest("summary")?.closest("article");
      if (row) this.onToggle(row);
    });
    scroller.element.addEventListener("keydown", (event) => this.#onKey(event));
  }

  dispose() {
    for (const row of this.rows) row.attachment?.dispose();
  }

  selectLast() {
    select(this.#scroller.visibleRows.at(-1));
  }

  /** Edits the user's last message. If that is not loaded, selects the last one in view instead. */
  editLast() {
    const { chat, conversation, thread } = this.#context;
    /** @param {Unsent} entry */
    const isPending = ({ place, kind, failure }) =>
      place === conversation.key && kind === Kind.TEXT && !failure;
    if (chat.outbox.some(isPending)) return warn("You can edit your last message once it is sent.");
    // The rows may be one frame behind an acknowledgement, so the timeline is asked.
    const { messages = [], hasNewer } = thread
      ? { messages: this.rows.map(({ message }) => message), hasNewer: false }
      : (conversation.timeline ?? {});
    const last = messages.findLast(
      ({ kind, senderKey, isDeleted }) =>
        kind === Kind.TEXT && senderKey === chat.model?.me && !isDeleted,
    );
    if (!last || hasNewer || !runAction(this.#context, last, "e")) this.selectLast();
  }

  /** @param {number} pages */
  scrollBy(pages) {
    const { element } = this.#scroller;
    element.scrollBy(0, pages * PAGE_SHARE * element.clientHeight);
  }

  /**
   * Returns the elements to show.
   * @param {Model} model
   * @param {Message[]} messages
   * @param {Unsent[]} outbox
   * @param {Message} [firstNew]
   */
  draw(model, messages, outbox, firstNew) {
    const gone = new Set(this.rows);
    this.rows = [];
    this.#drawnBefore = this.#drawn;
    this.#drawn = new Map();
    const elements = [
      ...this.#messageElements(model, messages, firstNew),
      ...this.#unsentElements(model, messages, outbox),
    ];
    for (const row of this.rows) gone.delete(row);
    for (const row of gone) row.attachment?.dispose();
    return elements;
  }

  /**
   * @template T
   * @param {string} key
   * @param {() => T} make Is called unless the last drawing had this key.
   */
  #reuse(key, make) {
    const part = /** @type {T} */ (this.#drawnBefore.get(key) ?? make());
    this.#drawn.set(key, part);
    return part;
  }

  /**
   * @param {Grouped | undefined} before
   * @param {Grouped} message
   */
  #continues(before, message) {
    return (
      before?.senderKey === message.senderKey &&
      before.kind !== Kind.NOTE &&
      message.atMs - before.atMs < PAUSE_MS &&
      Math.floor(message.atMs / GROUP_MS) === Math.floor(before.atMs / GROUP_MS) &&
      relationKey(before) === relationKey(message) &&
      !isPinned(this.#context.conversation, message)
    );
  }

  /**
   * @param {Model} model
   * @param {Message[]} messages
   * @param {Message} [firstNew]
   */
  #messageElements(model, messages, firstNew) {
    return inRuns(withoutPastJoins(messages)).flatMap((run, index, runs) => {
      const [first] = run;
      const before = runs[index - 1]?.[0];
      /** @type {HTMLElement[]} */
      const elements = [];
      if (!before || dayOf(before) !== dayOf(first)) {
        const day = timeInWords(first.atMs, "day");
        elements.push(this.#reuse(`${day} ${first.seq}`, () => h("h2", { class: "divider" }, day)));
      }
      if (first === firstNew)
        elements.push(this.#reuse("new", () => h("h2", { class: "divider new" }, "New")));
      if (run.length > 1) {
        const fold = this.#reuse(
          `fold ${first.key}`,
          () => new NoteFold(this.#unfolded, this.onToggle),
        );
        fold.draw(model, this.#context.conversation, run);
        this.rows.push(fold);
        elements.push(fold.element);
        if (!fold.isUnfolded) return elements;
      }
      // Only a full head has room to say when a delayed message was written.
      const continues =
        elements.length === 0 &&
        !first.metadata?.writtenAtMs &&
        !noteOf(before, "") &&
        this.#continues(before, first);
      for (const message of run) {
        const row = this.#reuse(message.key, () => new MessageRow(this.#context, message));
        row.draw(model, message, continues);
        this.rows.push(row);
        elements.push(row.element);
      }
      return elements;
    });
  }

  /**
   * @param {Model} model
   * @param {Message[]} messages
   * @param {Unsent[]} outbox
   */
  #unsentElements(model, messages, outbox) {
    const { chat, conversation } = this.#context;
    const own = messages.filter(
      ({ id }) => id.group === ONLY_GROUP && hex(id.device) === hex(model.device.id),
    );
    // After a reconnect, a message can be read before its acknowledgement comes.
    const shown = new Set(own.map(({ id }) => id.number));
    const unsent = outbox.filter(({ place, number, kind, failure }) => {
      const isQuickChange = kind !== Kind.TEXT && !failure && chat.troubleSince === undefined;
      return place === conversation.key && !isQuickChange && !shown.has(number ?? 0n);
    });
    /** @type {Grouped | undefined} */
    let before = messages.at(-1);
    return unsent.slice(-MOST_UNSENT).map((entry) => {
      // It is grouped as its message will be, so that no row moves at the acknowledgement.
      const coming = {
        ...entry,
        key: `unsent ${entry.key}`,
        senderKey: model.me,
        atMs: Date.now(),
      };
      const row = this.#reuse(coming.key, () => new UnsentRow(chat, this.#context));
      row.draw(entry, this.#continues(before, coming));
      before = coming;
      return row.element;
    });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { rows } = this;
    const { thread, conversation } = this.#context;
    const at = rows.findIndex(({ element }) => element.contains(document.activeElement));
    const row = rows[at];
    const held = ["Control", "Alt", "Meta"].filter((name) => event.getModifierState(name)).join();
    if (
      held === ACTION_MODIFIER &&
      row &&
      runAction(this.#context, row.message, shortcutKey(event))
    )
      event.preventDefault();
    if (held || event.shiftKey) return;
    const down = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const right = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (right && row) focusButton(row.element, right);
    else if (!down) return;
    else if (!row) this.selectLast();
    else if (at + down === rows.length && (thread || !conversation.timeline?.hasNewer)) restFocus();
    else select(rows[at + down]?.element);
    event.preventDefault();
  }
}

/** @param {HTMLElement | undefined} row */
function select(row) {
  row?.focus({ preventScroll: true });
  row?.scrollIntoView({ block: "nearest" });
}

/**
 * Moves around the actions of a row.
 * @param {HTMLElement} row
 * @param {number} step
 */
function focusButton(row, step) {
  const buttons = [
    ...(row.querySelector(".actions:not(:empty)") ?? row).querySelectorAll("button"),
  ];
  const at = buttons.findIndex((one) => one === document.activeElement);
  buttons.at(Math.max(at + step, -1) % buttons.length)?.focus();
}
