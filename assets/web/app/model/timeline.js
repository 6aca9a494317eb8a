// Moves a conversation's range of messages to where its reader wants it.
//
// After each event, `#advance` begins the read that leads towards the goal. One runs at a time.

import { Code, Kind, explain, hasCode } from "../protocol/codes.js";
import { RETRY_MS, fetchPage, inOrder } from "./history.js";
import { MessageRange, PAGE } from "./range.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/** @import { Page, Source } from "./history.js" */
/** @import { Side } from "./range.js" */
/**
 * The newest messages or another range replace the present one. "text" extends it until there is
 * something other than notes beyond `edge`.
 * @typedef {{kind: "end"} | {kind: "range", from: bigint, to: bigint, seq?: bigint}
 *   | {kind: "text", side: Side, edge: bigint}} Goal
 */
/**
 * Pushes are held back during a read, whose answer may be older. A rest follows a failure.
 * @typedef {"idle" | {heldBack: Message[]} | "resting"} Activity
 */

/** A message is shown with this many before it. */
const CONTEXT = PAGE / 5n;
/** The browser stores a read marker each time that it has moved this far. */
export const READ_STEP = 10n;
/** More pushes during a read make it start again. */
const MOST_HELD_BACK = 5000;

export class Timeline extends MessageRange {
  isLoaded = false;
  /** Older messages may then make way for new ones. */
  isReaderAtEnd = true;
  problem = "";
  #conversation;
  #source;
  /** @type {Goal | undefined} */
  #goal = { kind: "end" };
  /** @type {Activity} */
  #activity = "idle";
  /** The last read of a whole range has brought, or will bring, all changes up to this seq. */
  #replacedAsOf = 0n;
  #skippedTo = 0n;
  /** The answer to `readEarly`, until it is used. @type {Promise<ServerFrame> | undefined} */
  #early;

  /**
   * @param {Conversation} conversation
   * @param {Source} source
   */
  constructor(conversation, source) {
    super(conversation, source);
    this.#conversation = conversation;
    this.#source = source;
    this.onStale = () => this.#reread(false);
  }

  /** The range is about to be replaced. */
  get isMoving() {
    return this.#goal !== undefined && this.#goal.kind !== "text";
  }

  /** @param {bigint} [seq] The newest messages if it is missing. */
  show(seq) {
    const isThere = seq === undefined ? this.isFollowing : this.from <= seq && seq <= this.to;
    if (isThere && !this.isMoving) this.#goal = undefined;
    else if (seq === undefined) this.#goal = { kind: "end" };
    else this.#goal = { kind: "range", from: seq - CONTEXT, to: seq - CONTEXT + PAGE, seq };
    this.#advance();
  }

  /**
   * Requests the messages around the last visit's read marker, before the present one is known.
   * @param {Source["request"]} ask
   */
  readEarly(ask) {
    const { id: conversation, readBefore } = this.#conversation;
    if (readBefore === undefined) return;
    const from = readBefore < PAGE ? 1n : readBefore - PAGE + 1n;
    const fetch = { conversation, from, to: readBefore + PAGE, withChanges: true };
    this.#early = ask({ fetch }).catch(() => ({}));
  }

  /** Reads the range again, since changes are pushed only while there is a session. */
  refresh() {
    this.detached.clear();
    if (this.#activity === "resting") this.#activity = "idle";
    this.#reread(this.isFollowing && this.isReaderAtEnd);
    this.#advance();
  }

  /** @param {bigint} to The messages up to this seq are not pushed, and may have changed others. */
  onSkipped(to) {
    this.#skippedTo = to;
    this.#advance();
  }

  onCopyShown() {
    this.detached.retryMissing();
    this.#advance();
  }

  /**
   * Reads on until there is something other than notes.
   * @param {Side} side
   */
  skipNotes(side) {
    this.#goal ??= { kind: "text", side, edge: side === "older" ? this.from : this.to };
    this.#advance();
  }

  /** @param {{side: Side, edge: bigint}} goal */
  #skipFurther({ side, edge }) {
    const isOlder = side === "older";
    const isFound = this.messages.some(
      ({ seq, kind }) => kind !== Kind.NOTE && (isOlder ? seq < edge : seq > edge),
    );
    if (isFound || !(isOlder ? this.hasOlder : this.hasNewer)) this.#goal = undefined;
    else if (isOlder) this.loadOlder();
    else this.loadNewer();
  }

  loadOlder() {
    if (!this.hasOlder || this.isMoving) return;
    if (this.#extendFromCopy()) return;
    const fetch = () => this.#fetch(this.from - PAGE, this.from - 1n);
    this.#read(fetch, (page) => {
      const newer = this.messages;
      const to = this.to;
      this.replace(page);
      this.messages.push(...newer);
      this.to = to;
      this.trim("newer");
    });
  }

  loadNewer() {
    if (this.to >= this.#conversation.lastSeq || this.isMoving) return;
    if (this.#extendFromCopy()) return;
    const fetch = () => this.#fetch(this.to + 1n, this.to + PAGE);
    this.#read(fetch, (page) => {
      for (const message of page.messages) this.add(message, message.seq <= page.to);
      this.isFollowing ||= this.to >= this.#conversation.lastSeq;
      this.trim("older");
    });
  }

  /** @param {Message[]} messages */
  onPush(messages) {
    const heldBack = typeof this.#activity === "object" && this.#activity.heldBack;
    for (const message of messages) {
      if (heldBack) heldBack.push(message);
      else this.add(message, this.isFollowing);
    }
    if (heldBack && heldBack.length > MOST_HELD_BACK) {
      heldBack.length = 0;
      this.#early = undefined;
      this.#goal = { kind: "end" };
    }
    this.trim(this.isReaderAtEnd ? "older" : "newer");
    this.#advance();
  }

  /** @param {boolean} isEnd */
  #reread(isEnd) {
    if (this.isMoving) return;
    this.#goal = isEnd ? { kind: "end" } : { kind: "range", from: this.from, to: this.to };
  }

  #advance() {
    if (!this.#conversation.isDescribed) return;
    if (this.#moveInCopy()) return;
    if (this.#early) return this.#useEarly(this.#early);
    const { lastSeq } = this.#conversation;
    // A running read ends first, or frequent skips on a slow connection would let none finish.
    if (this.#activity === "idle" && this.#replacedAsOf < this.#skippedTo) {
      this.detached.clear();
      this.#reread(this.isFollowing && this.isReaderAtEnd);
    }
    const isBehind = this.isFollowing && this.to < lastSeq;
    if (isBehind && this.isReaderAtEnd && lastSeq - this.to > PAGE) this.#reread(true);
    const goal = this.#goal;
    if (!goal || goal.kind === "text") {
      if (isBehind) this.loadNewer();
      if (goal) this.#skipFurther(goal);
      return;
    }
    // A server that is behind may have nothing of the range yet.
    const isEnd = goal.kind === "end" || goal.from > lastSeq;
    const from = isEnd ? lastSeq - PAGE + 1n : goal.from;
    const to = isEnd ? lastSeq : goal.to;
    const fetch = () => {
      this.#replacedAsOf = lastSeq;
      return this.#fetch(from, to);
    };
    this.#read(fetch, (page) => {
      if (this.#goal === goal) this.#moveTo(page, to >= lastSeq);
    });
  }

  /** Comes as near to the goal as the saved copy allows. Returns whether that stands in. */
  #moveInCopy() {
    const goal = this.#goal;
    const seq = goal?.kind === "range" ? goal.seq : undefined;
    const page = this.#source.savedPage?.(seq);
    if (!page) return false;
    const isJump = seq !== undefined || (goal?.kind === "end" && !this.isFollowing);
    this.#goal = undefined;
    if (isJump || !this.isLoaded) this.#moveTo(page, page.isEnd);
    return true;
  }

  /** Takes the saved range if it has more than this one. Returns whether the copy stands in. */
  #extendFromCopy() {
    const page = this.#source.savedPage?.();
    if (!page) return false;
    const isCovered = page.from <= this.from && this.to <= page.to;
    const hasOlder = this.hasOlder && page.from < this.from;
    if (isCovered && (hasOlder || this.to < page.to)) {
      this.#moveTo(page, true);
      this.#source.onChange();
    }
    return true;
  }

  /**
   * Takes the early page if the conversation opens within it. Else an ordinary read follows.
   * @param {Promise<ServerFrame>} early
   */
  #useEarly(early) {
    const { id, lastSeq } = this.#conversation;
    const use = (/** @type {ServerFrame} */ { history }) => {
      if (this.#early !== early) return;
      this.#early = undefined;
      if (!history || history.conversation !== id) return;
      const { from } = history;
      const to = history.to < lastSeq ? history.to : lastSeq;
      const messages = inOrder(history.runs);
      const goal = this.#goal;
      // A range without a seq is the place of somebody who reads the saved copy.
      const seq = goal?.kind === "range" ? goal.seq : (this.#conversation.unreadFrom ?? lastSeq);
      if (seq && messages[0]?.seq === from && from <= seq && seq <= to)
        this.#moveTo({ from, to, messages }, to === lastSeq);
    };
    this.#replacedAsOf = lastSeq;
    this.#read(() => early, use);
  }

  /**
   * @param {Page} page
   * @param {boolean} isEnd
   */
  #moveTo(page, isEnd) {
    this.#goal = undefined;
    this.replace(page);
    this.isLoaded = true;
    this.isFollowing = isEnd;
    this.trim("older");
  }

  /**
   * Does nothing while another read runs.
   * @template T
   * @param {() => Promise<T>} fetch
   * @param {(page: T) => void} use
   */
  #read(fetch, use) {
    if (this.#activity !== "idle") return;
    const { heldBack } = (this.#activity = { heldBack: [] });
    const end = (/** @type {Activity} */ next) => {
      this.#activity = next;
      this.onPush(heldBack);
      this.#source.onChange();
    };
    const onFailure = (/** @type {unknown} */ error) => {
      end("resting");
      // The next session refreshes it.
      if (hasCode(error, Code.DISCONNECTED)) return;
      this.problem = explain(error);
      setTimeout(() => {
        if (this.#activity === "resting") this.#activity = "idle";
        this.#source.onChange();
        if (this.#conversation.timeline === this) this.#advance();
      }, RETRY_MS);
    };
    const onPage = (/** @type {T} */ page) => {
      this.problem = "";
      use(page);
      end("idle");
    };
    fetch().then(onPage, onFailure);
  }

  /**
   * @param {bigint} from
   * @param {bigint} to
   */
  #fetch(from, to) {
    return fetchPage(this.#source.request, this.#conversation, from, to);
  }
}
