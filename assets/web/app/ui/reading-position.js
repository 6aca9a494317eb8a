// The reader's place in a conversation. It asks for more messages as they scroll, and marks those
// that they have seen as read. A view that is at the end follows new messages. Those that it scrolls
// past stay unread until the reader goes back to them.

import { keepPlace, keptPlace } from "../model/bookmarks.js";
import { seeMentions } from "../model/marks.js";
import { firstUnread } from "../model/unread.js";
import { rarePart } from "../parts.js";
import { awaitInput, inputCount, isWatched } from "./attention.js";
import { Scroller } from "./scroller.js";
import { isByKeyboard } from "./key-routing.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @typedef {import("./message-row.js").MessageRow | import("./note-fold.js").NoteFold} Row */
/**
 * A message with its distance from the top in pixels. One without a distance is pointed out.
 * @typedef {{seq: bigint, offset?: number}} Spot
 */
/** @typedef {Spot | "unread"} Place The first unread text is the end if there is none. */

/** More is requested when the reader is this close to an end. */
const NEAR_PX = 400;
/** Above the first unread text, there is room for its dividers. */
const ABOVE_UNREAD_PX = 72;

export class ReadingPosition {
  /** @type {Scroller} */
  scroller = new Scroller(() => this.#onMove());
  /** The line for new messages is above the first text from here on. @type {bigint | undefined} */
  newFrom;
  /** The view has passed over unread messages, which the read marker must not do. */
  isPastUnread = false;
  /** A thread is loading that will cover the view, so the user has no time to read it. */
  isAboutToBeCovered = false;
  /** Folded notes fill the memory, so another page would displace rows that are in view. */
  stalled = { older: false, newer: false };
  #chat;
  #conversation;
  #timeline;
  #view;
  /** Where to scroll once it is loaded. @type {Spot | {unreadFrom: bigint} | undefined} */
  #target;
  /** Missing until a server or the saved copy has answered. @type {{lastSeq: bigint, read: bigint} | undefined} */
  #drawn;
  /** The rows begin at this seq, while the timeline may have loaded older messages already. */
  #rowsFrom = 1n;
  #hasJumped = false;
  /** The view has moved to the end without the user asking for it. */
  #isAutoScrolled = false;
  /** The view still shows the rows from before a move, so they say nothing about what was skipped. */
  #isMovePending = false;
  /** Only a mark from before this visit ends, once all its messages were seen. */
  #hasUnreadMark = false;
  /** The user has opened the conversation or given input since the messages up to this seq arrived. */
  #attendedTo = 0n;
  #inputCount = 0;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {{rows: () => Row[], onMove: () => void}} view
   */
  constructor(chat, conversation, view) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.#timeline = chat.timelineOf(conversation);
    this.#view = view;
    conversation.isKeptUnread = false;
  }

  get isFarFromEnd() {
    return this.#timeline.hasNewer || this.scroller.pixelsBelow > NEAR_PX;
  }

  /** Going to the end from here would pass over the first unread text. */
  get isBeforeUnread() {
    const last = this.#visibleRows.at(-1)?.message.seq ?? Infinity;
    return last < this.#conversation.read && last < (this.#unreadFrom ?? 0n);
  }

  /** The seq of the first unseen mention outside the view. */
  get nextMention() {
    const { unseenMentions, mentions } = this.#conversation;
    if (mentions === 0 || (this.scroller.isAtEnd && !this.isPastUnread)) return undefined;
    const seqs = this.#visibleRows.map(({ message }) => message.seq);
    return unseenMentions.find((seq) => seq < seqs[0] || seq > seqs[seqs.length - 1]);
  }

  /** @returns {Place} */
  get place() {
    if (this.#target) return "seq" in this.#target ? this.#target : "unread";
    this.scroller.follow();
    const [row] = this.#visibleRows;
    if (!row || (this.scroller.isAtEnd && !this.isPastUnread)) return "unread";
    return { seq: row.message.seq, offset: row.element.offsetTop - this.scroller.pixelsAbove };
  }

  /** @param {Place} place */
  goTo(place) {
    if (place === "unread") return this.showUnread();
    this.#aim(place);
    this.#timeline.show(place.seq);
  }

  showUnread() {
    const unreadFrom = this.#unreadFrom;
    if (unreadFrom === undefined) return this.showEnd();
    this.#aim({ unreadFrom });
    this.#timeline.show(unreadFrom);
  }

  showEnd() {
    this.#aim(undefined);
    if (this.#drawn) this.#drawn.lastSeq = this.#conversation.lastSeq;
    this.scroller.followEnd();
    this.#timeline.isReaderAtEnd = true;
    this.#timeline.show();
  }

  /** Shows the newest message. The unread messages on the way to it stay unread. */
  skipToEnd() {
    this.showEnd();
    this.#isAutoScrolled = true;
  }

  /** @param {HTMLElement} row Stays where it is while rows appear below it. */
  keep(row) {
    this.scroller.followEnd({ row, offset: row.offsetTop - this.scroller.pixelsAbove });
    this.#chat.onChange();
  }

  beforeDraw() {
    const { lastSeq, read, details } = this.#conversation;
    const { scroller } = this;
    const drawn = this.#drawn;
    scroller.follow();
    if (!this.#chat.canRead) return;
    this.#followInput();
    this.#drawn = { lastSeq, read };
    if (!drawn) {
      this.#attendedTo = lastSeq;
      this.newFrom = this.#unreadFrom;
      this.#hasUnreadMark = Boolean(details?.unreadMark);
      if (this.#hasJumped) this.isPastUnread = this.newFrom !== undefined;
      else this.goTo(this.#openingPlace);
      return;
    }
    if (this.#conversation.isKeptUnread) this.newFrom = this.#unreadFrom;
    if (lastSeq > drawn.lastSeq && this.#chat.status.server) {
      const isMissed = !isWatched() || !scroller.isAtEnd;
      if (isMissed && (this.newFrom ?? 0n) <= read) this.newFrom = this.#unreadFrom ?? this.newFrom;
      if (scroller.isAtEnd && !this.#target && !this.#timeline.hasNewer) {
        this.#isAutoScrolled = true;
        this.#hasJumped = false;
        scroller.followEnd();
      }
    }
    const isReadElsewhere = read > drawn.read && !isWatched();
    if (isReadElsewhere && scroller.hasLimit && !this.#hasJumped) this.showUnread();
  }

  /** @param {Model} model */
  afterDraw(model) {
    this.#rowsFrom = this.#timeline.from;
    this.scroller.restore();
    // Messages that the saved copy lacks count as arriving with the next session.
    if (this.#drawn && this.#chat.copy?.isShown) this.#drawn.lastSeq = this.#timeline.to;
    this.#isMovePending &&= this.#timeline.isMoving;
    const target = this.#target;
    if (target && !this.#timeline.isMoving) {
      if ("seq" in target) this.#reach(target);
      else this.#reachUnread(target.unreadFrom, model);
    }
    this.#onMove();
  }

  /** An urgent message that pages the user takes priority over older unread ones. @returns {Place} */
  get #openingPlace() {
    const paging = rarePart.exports?.awaitingMe(this.#chat);
    const urgent = paging?.find(({ conversation }) => conversation === this.#conversation);
    if (urgent) return { seq: urgent.seq };
    return keptPlace(this.#chat, this.#conversation) ?? "unread";
  }

  get #unreadFrom() {
    const { unreadFrom, isRoom, mayAlert, read } = this.#conversation;
    return unreadFrom ?? (!isRoom && mayAlert ? read + 1n : undefined);
  }

  get #visibleRows() {
    const visible = new Set(this.scroller.visibleRows);
    return this.#view.rows().filter(({ element }) => visible.has(element));
  }

  /** @param {Spot | {unreadFrom: bigint} | undefined} target */
  #aim(target) {
    this.#target = target;
    this.#isMovePending = true;
    this.#isAutoScrolled = false;
    this.scroller.rows.querySelector(".found")?.classList.remove("found");
    this.#hasJumped = target !== undefined && "seq" in target;
    this.isPastUnread = this.#hasJumped && this.#unreadFrom !== undefined;
    this.#chat.onChange();
  }

  /** @param {bigint} seq */
  #rowFrom(seq) {
    return this.#view.rows().find(({ message }) => message.seq >= seq)?.element;
  }

  /** @param {Spot} spot */
  #reach({ seq, offset }) {
    this.#target = undefined;
    const row = this.#rowFrom(seq);
    if (!row) return;
    this.scroller.followEnd({ row, offset: offset ?? this.scroller.element.clientHeight / 3 });
    if (offset !== undefined) return;
    row.classList.add("found");
    // The user may have begun to write while the message was loading.
    const isWriting = document.activeElement?.matches("textarea:not(:placeholder-shown)");
    if (isByKeyboard() && !isWriting) row.focus({ preventScroll: true });
  }

  /**
   * @param {bigint} from
   * @param {Model} model
   */
  #reachUnread(from, model) {
    const timeline = this.#timeline;
    if (from < timeline.from && timeline.hasOlder) {
      if (!this.#chat.copy?.isShown) return timeline.show(from);
      this.isPastUnread = true;
    }
    const first = firstUnread(timeline.messages, from, model.me);
    if (!first && timeline.to < this.#conversation.lastSeq) {
      // Notes and reactions can fill whole pages.
      if (from <= timeline.to) this.#target = { unreadFrom: timeline.to + 1n };
      if (this.newFrom === from) this.newFrom = timeline.to + 1n;
      return timeline.loadNewer();
    }
    this.#target = undefined;
    const row = first && this.#rowFrom(first.seq);
    this.scroller.followEnd(row && { row, offset: ABOVE_UNREAD_PX });
  }

  #onMove() {
    const timeline = this.#timeline;
    const { scroller } = this;
    const isShown = scroller.element.offsetParent && !scroller.element.closest("[inert]");
    if (this.#conversation.timeline !== timeline || !isShown) return;
    const rows = this.#visibleRows;
    if (!document.hidden) for (const row of rows) row.attachment?.onInView();
    if (timeline.isLoaded && !timeline.isMoving && !this.#isMovePending && !this.#target) {
      if (timeline.hasNewer && scroller.isAtEnd && !scroller.hasLimit) scroller.stay();
      this.#markSeen(rows);
      // The viewer closes with the row of its file, so new messages must not displace that.
      const hasViewer = document.querySelector("dialog.viewer") !== null;
      timeline.isReaderAtEnd = scroller.isAtEnd && !hasViewer;
      if (!hasViewer) this.#loadMore(rows);
      const { place } = this;
      if (this.#drawn)
        keepPlace(this.#chat, this.#conversation, place === "unread" ? undefined : place);
    }
    this.#view.onMove();
  }

  /** @param {Row[]} rows Those in view. */
  #loadMore(rows) {
    const timeline = this.#timeline;
    const { pixelsAbove, pixelsBelow } = this.scroller;
    const [first, last] = [rows.at(0), rows.at(-1)].map((row) => row?.message.seq);
    const older =
      timeline.hasOlder && (timeline.displacedBy("older")?.seq ?? Infinity) <= (last ?? 0);
    const newer =
      timeline.hasNewer && (timeline.displacedBy("newer")?.seq ?? 0) >= (first ?? Infinity);
    if (older !== this.stalled.older || newer !== this.stalled.newer) this.#chat.onChange();
    this.stalled = { older, newer };
    if (timeline.hasNewer && !newer && pixelsBelow < NEAR_PX) timeline.loadNewer();
    else if (timeline.hasOlder && !older && pixelsAbove < NEAR_PX) timeline.loadOlder();
  }

  /** @param {Row[]} rows Those in view. */
  #markSeen(rows) {
    const conversation = this.#conversation;
    const { scroller } = this;
    const all = this.#view.rows();
    const lastAbove = all[all.indexOf(rows[0]) - 1]?.message.seq ?? this.#rowsFrom - 1n;
    // The user has not seen a tall message if its beginning was never in view.
    const lastCut =
      rows[0] && scroller.beginsAbove(rows[0].element) ? rows[0].message.seq : lastAbove;
    const firstSeen = (this.#isAutoScrolled ? lastCut : lastAbove) + 1n;
    this.isPastUnread ||= this.#isAutoScrolled && conversation.unread > 0;
    this.isPastUnread &&= (this.#unreadFrom ?? Infinity) <= lastCut;
    this.#isAutoScrolled &&= scroller.isAtEnd;
    const maySlide = rows.some(({ attachment }) => attachment && !attachment.hasItsHeight);
    if (!this.#drawn || maySlide || this.isAboutToBeCovered || !isWatched()) return;
    const last = rows.findLast(({ element }) => scroller.isScrolledThrough(element));
    // The timeline may have messages that are not drawn yet.
    const isAllSeen = last === all.at(-1) && last?.message === this.#timeline.messages.at(-1);
    const seen = isAllSeen ? this.#timeline.to : (last?.message.seq ?? 0n);
    const held = this.#firstUnattended(seen);
    if (conversation.isKeptUnread) this.#hasUnreadMark = false;
    else this.#markRead(firstSeen, held ? held - 1n : seen);
    this.#drawn.read = conversation.read;
    conversation.displayed = seen;
    if (held) return awaitInput();
    const mayFollow = scroller.isAtEnd ? scroller.hasLimit : scroller.pixelsBelow < 1;
    if (isAllSeen && mayFollow && !this.#timeline.hasNewer) {
      this.#hasJumped = false;
      scroller.followEnd();
    }
  }

  #followInput() {
    if (this.#drawn && this.#inputCount !== inputCount()) this.#attendedTo = this.#drawn.lastSeq;
    this.#inputCount = inputCount();
  }

  /**
   * The first mention or direct message since the user's last input. Marking it as read would
   * cancel its push, although the user may have left their desk.
   * @param {bigint} to
   */
  #firstUnattended(to) {
    this.#followInput();
    const { isPersonal, unseenMentions, read } = this.#conversation;
    const from = (read > this.#attendedTo ? read : this.#attendedTo) + 1n;
    const first = !isPersonal
      ? unseenMentions.find((seq) => seq >= from && !this.#isOwn(seq))
      : firstUnread(this.#timeline.messages, from, this.#chat.model?.me ?? "")?.seq;
    return first && first <= to ? first : undefined;
  }

  /** The servers list the user's own `@all` among their mentions. @param {bigint} seq */
  #isOwn(seq) {
    return this.#timeline.messages.some(
      (one) => one.seq === seq && one.senderKey === this.#chat.model?.me,
    );
  }

  /**
   * @param {bigint} from
   * @param {bigint} to The seqs of this range are in view.
   */
  #markRead(from, to) {
    const conversation = this.#conversation;
    const seq = seeMentions(this.#chat, conversation, from, to);
    if (this.isPastUnread) return;
    this.isPastUnread = seq < to;
    this.#chat.markRead(conversation, seq);
    if (!this.#hasUnreadMark || seq < conversation.read) return;
    this.#hasUnreadMark = false;
    // If this fails, the mark stays until the next visit.
    this.#chat.setAttribute({ unreadMark: { conversation: conversation.id } }).catch(() => {});
  }
}
