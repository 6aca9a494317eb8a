// The part of a conversation's history that is in memory: one range of seqs, of bounded length.

import { pause } from "../client/time.js";
import { messageKey } from "../protocol/bytes.js";
import { Code, Kind, explain, hasCode } from "../protocol/codes.js";
import { messagesOf } from "./message.js";

/** @import { MessageId, ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/** @typedef {{request: (frame: Request) => Promise<ServerFrame>, onChange: () => void}} Source */
/**
 * Its messages are followed by their later changes.
 * @typedef {{from: bigint, to: bigint, messages: Message[]}} Page
 */
/** @typedef {"older" | "newer"} Side */

const PAGE = 50n;
/** A message is shown with this many before it. */
const CONTEXT = PAGE / 5n;
/** The browser stores a read marker each time that it has moved this far. */
export const READ_STEP = 10n;
const MOST_MESSAGES = 150;
const MOST_DETACHED = 200;
/** More pushes during a read make it start again. */
const MOST_HELD_BACK = 5000;
const RETRY_MS = 1000;

/** @param {Message[]} messages */
function inOrder(messages) {
  const bySeq = new Map(messages.map((message) => [message.seq, message]));
  return [...bySeq.values()].sort((a, b) => Number(a.seq - b.seq));
}

export class Timeline {
  /** Without changes, in order. @type {Message[]} */
  messages = [];
  from = 1n;
  to = 0n;
  isLoaded = false;
  /** The reader is at the end, so older messages may make way for new ones. */
  isPinned = true;
  problem = "";
  #conversation;
  #source;
  /** Messages outside the range that are quoted or pinned. @type {Map<string, Message | "loading" | "missing">} */
  #detached = new Map();
  /** Pushes that arrive during a read, whose answer may be older. @type {Message[] | undefined} */
  #heldBack;
  #isFollowing = true;
  /** The range that replaces the present one next. @type {{from: bigint, to?: bigint} | "end" | undefined} */
  #wanted = "end";
  #isWaiting = false;
  /** @type {{side: Side, seq: bigint} | undefined} */
  #skipping;
  /** The answer to `readEarly`, until it is used. @type {Promise<ServerFrame> | undefined} */
  #early;

  /**
   * @param {Conversation} conversation
   * @param {Source} source
   */
  constructor(conversation, source) {
    this.#conversation = conversation;
    this.#source = source;
  }

  get hasOlder() {
    return this.from > this.#conversation.firstSeq;
  }

  /** Newer messages exist, and are read only on request. */
  get hasNewer() {
    return !this.#isFollowing && this.to < this.#conversation.lastSeq;
  }

  /** The range is about to be replaced. */
  get isMoving() {
    return this.#wanted !== undefined;
  }

  /** @param {bigint} [seq] The newest messages if it is missing. */
  show(seq) {
    this.#skipping = undefined;
    const isThere = seq === undefined ? this.#isFollowing : this.from <= seq && seq <= this.to;
    if (isThere && this.isLoaded && !this.isMoving) return;
    this.#wanted = seq === undefined ? "end" : { from: seq - CONTEXT };
    this.#advance();
  }

  /**
   * Requests the messages around the last visit's read marker, before the present one is known.
   * @param {Source["request"]} ask
   */
  readEarly(ask) {
    const { id: conversation, readBefore, isDescribed } = this.#conversation;
    if (isDescribed || readBefore === undefined) return;
    const from = readBefore < PAGE ? 1n : readBefore - PAGE + 1n;
    const fetch = { conversation, from, to: readBefore + PAGE, withChanges: true };
    this.#early = ask({ fetch }).catch(() => ({}));
  }

  /** Reads the range again, since changes are pushed only while there is a session. */
  refresh() {
    this.#detached.clear();
    this.#isWaiting = false;
    this.#wanted ??= this.#isFollowing && this.isPinned ? "end" : { from: this.from, to: this.to };
    this.#advance();
  }

  /**
   * The nearest message at the other end that would make way for one more page.
   * @param {Side} side
   */
  displacedBy(side) {
    const kept = MOST_MESSAGES - Number(PAGE);
    return this.messages.at(side === "older" ? kept : -kept - 1);
  }

  /**
   * Reads on until there is something other than notes.
   * @param {Side} side
   */
  skipNotes(side) {
    this.#skipping = { side, seq: side === "older" ? this.from : this.to };
    this.#advance();
  }

  #skipFurther() {
    if (!this.#skipping) return;
    const { side, seq: edge } = this.#skipping;
    const isOlder = side === "older";
    const isFound = this.messages.some(
      ({ seq, kind }) => kind !== Kind.NOTE && (isOlder ? seq < edge : seq > edge),
    );
    if (isFound || !(isOlder ? this.hasOlder : this.hasNewer)) this.#skipping = undefined;
    else if (isOlder) this.loadOlder();
    else this.loadNewer();
  }

  loadOlder() {
    if (!this.hasOlder || this.isMoving) return;
    const fetch = () => this.#fetch(this.from - PAGE, this.from - 1n);
    this.#read(fetch, (page) => {
      const newer = this.messages;
      const to = this.to;
      this.#replace(page);
      this.messages.push(...newer);
      this.to = to;
      this.#trim("newer");
    });
  }

  loadNewer() {
    if (this.to >= this.#conversation.lastSeq || this.isMoving) return;
    const fetch = () => this.#fetch(this.to + 1n, this.to + PAGE);
    this.#read(fetch, (page) => {
      for (const message of page.messages) this.#add(message, message.seq <= page.to);
      this.#isFollowing ||= this.to >= this.#conversation.lastSeq;
      this.#trim("older");
    });
  }

  /** @param {Message[]} messages */
  onPush(messages) {
    for (const message of messages) {
      if (this.#heldBack) this.#heldBack.push(message);
      else this.#add(message, this.#isFollowing);
    }
    if (this.#heldBack && this.#heldBack.length > MOST_HELD_BACK) {
      this.#heldBack.length = 0;
      this.#early = undefined;
      this.#wanted = "end";
    }
    this.#trim(this.isPinned ? "older" : "newer");
    this.#advance();
  }

  /**
   * A message of this conversation. One that is not in memory is requested, and missing for now.
   * @param {MessageId} id
   */
  find(id) {
    const key = messageKey(id);
    const loaded = this.messages.find((message) => message.key === key) ?? this.#detached.get(key);
    if (!loaded) void this.#fetchDetached(id);
    return typeof loaded === "object" && loaded.seq >= this.#conversation.firstSeq
      ? loaded
      : undefined;
  }

  /** @param {MessageId} id */
  async #fetchDetached(id) {
    const key = messageKey(id);
    const [oldest] = this.#detached.keys();
    if (this.#detached.size >= MOST_DETACHED) this.#detached.delete(oldest);
    this.#detached.set(key, "loading");
    const fetchMessage = { conversation: this.#conversation.id, message: id, withChanges: true };
    const answer = await this.#source.request({ fetchMessage }).catch(async (error) => {
      if (!hasCode(error, Code.OVERLOADED, Code.HISTORY_UNAVAILABLE)) return undefined;
      await pause(RETRY_MS);
      this.#detached.delete(key);
    });
    const [message, ...changes] = messagesOf(answer?.history?.runs ?? []);
    for (const change of changes) message.apply(change, this.#conversation.isRoom);
    // A change that came meanwhile has removed the entry, and the answer may be older.
    if (this.#detached.get(key) === "loading") this.#detached.set(key, message ?? "missing");
    this.#source.onChange();
  }

  /**
   * @param {Message} message
   * @param {boolean} mayExtend Whether the range may grow by it.
   */
  #add(message, mayExtend) {
    if (message.isPlaceholder) this.#conversation.onRemoved(message.seq);
    if (message.isChange && message.refersTo)
      this.#applyChange(message, messageKey(message.refersTo));
    if (!mayExtend || message.seq !== this.to + 1n) return;
    this.to = message.seq;
    if (!message.isChange) this.messages.push(message);
  }

  /**
   * @param {Message} change
   * @param {string} key
   */
  #applyChange(change, key) {
    if (this.#detached.get(key) === "loading") this.#detached.delete(key);
    for (const message of [...this.messages, ...this.#detached.values()]) {
      if (typeof message === "string" || (message.key !== key && !message.changes.has(key)))
        continue;
      // Only the last edit was read, so the text before it is unknown.
      const undoesEdit = change.kind === Kind.DELETION && message.lastEdit?.key === key;
      message.apply(change, this.#conversation.isRoom);
      if (undoesEdit) this.#wanted ??= { from: this.from, to: this.to };
    }
  }

  /** @param {Page} page */
  #replace(page) {
    this.messages = [];
    this.from = page.from;
    this.to = page.from - 1n;
    for (const message of page.messages) this.#add(message, message.seq <= page.to);
  }

  /** @param {Side} side */
  #trim(side) {
    this.messages = this.messages.filter(({ seq }) => seq >= this.#conversation.firstSeq);
    const { firstSeq } = this.#conversation;
    if (this.from < firstSeq) this.from = firstSeq;
    if (this.to < firstSeq) this.to = firstSeq - 1n;
    const excess = this.messages.length - MOST_MESSAGES;
    if (excess <= 0) return;
    if (side === "older") {
      this.messages.splice(0, excess);
      this.from = this.messages[0].seq;
    } else {
      this.to = this.messages.splice(-excess)[0].seq - 1n;
      this.#isFollowing = false;
    }
  }

  /** Begins the read that is due. */
  #advance() {
    if (!this.#conversation.isDescribed) return;
    if (this.#early) return this.#useEarly(this.#early);
    const { lastSeq } = this.#conversation;
    const isBehind = this.#isFollowing && this.to < lastSeq;
    if (isBehind && this.isPinned && lastSeq - this.to > PAGE) this.#wanted ??= "end";
    const wanted = this.#wanted;
    if (!wanted) {
      if (isBehind) this.loadNewer();
      this.#skipFurther();
      return;
    }
    // A server that is behind may have nothing of the range yet.
    const isEnd = wanted === "end" || wanted.from > lastSeq;
    const from = isEnd ? lastSeq - PAGE + 1n : wanted.from;
    const to = isEnd ? lastSeq : (wanted.to ?? from + PAGE);
    const fetch = () => this.#fetch(from, to);
    this.#read(fetch, (page) => {
      if (this.#wanted === wanted) this.#moveTo(page, to >= lastSeq);
    });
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
      const messages = inOrder(messagesOf(history.runs));
      const chosen = typeof this.#wanted === "object" ? this.#wanted.from + CONTEXT : undefined;
      const seq = chosen ?? this.#conversation.unreadFrom ?? lastSeq;
      if (messages[0]?.seq === from && from <= seq && seq <= to)
        this.#moveTo({ from, to, messages }, to === lastSeq);
    };
    this.#read(() => early, use);
  }

  /**
   * @param {Page} page
   * @param {boolean} isEnd
   */
  #moveTo(page, isEnd) {
    this.#wanted = undefined;
    this.#replace(page);
    this.isLoaded = true;
    this.#isFollowing = isEnd;
    this.#trim("older");
  }

  /**
   * Does nothing while another read runs.
   * @template T
   * @param {() => Promise<T>} fetch
   * @param {(page: T) => void} use
   */
  #read(fetch, use) {
    if (this.#heldBack || this.#isWaiting) return;
    /** @type {Message[]} */
    const heldBack = (this.#heldBack = []);
    const onFailure = (/** @type {unknown} */ error) => {
      this.#isWaiting = true;
      // The next session refreshes it.
      if (hasCode(error, Code.DISCONNECTED)) return;
      this.problem = explain(error);
      setTimeout(() => {
        this.#isWaiting = false;
        this.#source.onChange();
        if (this.#conversation.timeline === this) this.#advance();
      }, RETRY_MS);
    };
    const onPage = (/** @type {T} */ page) => {
      this.problem = "";
      use(page);
    };
    void fetch()
      .then(onPage, onFailure)
      .then(() => {
        this.#heldBack = undefined;
        this.onPush(heldBack);
        this.#source.onChange();
      });
  }

  /**
   * @param {bigint} wantedFrom
   * @param {bigint} wantedTo
   * @returns {Promise<Page>}
   */
  async #fetch(wantedFrom, wantedTo) {
    const { id: conversation, lastSeq } = this.#conversation;
    const to = wantedTo < lastSeq ? wantedTo : lastSeq;
    const from =
      wantedFrom > this.#conversation.firstSeq ? wantedFrom : this.#conversation.firstSeq;
    const all = [];
    for (let next = from; next <= to;) {
      const { history } = await this.#source.request({
        fetch: { conversation, from: next, to, withChanges: true },
      });
      const messages = messagesOf(history?.runs ?? []);
      if (!history || messages[0]?.seq !== next)
        throw new Error("this server does not have these messages yet");
      all.push(...messages);
      next = history.to + 1n;
    }
    return { from, to, messages: inOrder(all) };
  }
}
