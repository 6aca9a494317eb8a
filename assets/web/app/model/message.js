// A message, with the edits, reactions and deletion that have followed it.

import { ONLY_GROUP, PLACEHOLDER_DEVICE } from "../generated.js";
import { fromUtf8, hex, messageKey, userKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { withoutColours } from "../text/printable.js";
import { editedText } from "../text/file-line.js";

/** @import { MessageId, Run, UserId } from "../generated.js" */

const CHANGES = [Kind.EDIT, Kind.DELETION, Kind.REACTION, Kind.DELETED];
/** Asks for the picture of an emoji. Some keyboards send it, others do not. */
const EMOJI_SELECTOR = "\ufe0f";
/** No user has this number. */
const LOST_SENDER = 2n ** 64n - 1n;

/** Whether it stands for messages that are lost on all replicas. @param {Run | Message} one */
export const isLost = ({ sender }) => sender?.number === LOST_SENDER;

export class Message {
  /** Its edits and reactions, by their keys. @type {Map<string, Message>} */
  changes = new Map();

  /**
   * @param {Run} run
   * @param {number} index
   */
  constructor(run, index) {
    const { kind, data, refersTo, metadata, mustPage } = run.bodies[index];
    const { origin, device, group } = run;
    /** @type {MessageId} */
    this.id = { origin, device, group, number: run.firstNumber + BigInt(index) };
    this.key = messageKey(this.id);
    this.seq = run.firstSeq + BigInt(index);
    this.atMs = Number(run.atMs);
    /** @type {UserId | undefined} */
    this.sender = run.sender;
    this.senderKey = userKey(run.sender);
    this.senderName = run.senderName;
    this.kind = kind;
    this.written = fromUtf8(data);
    this.refersTo = refersTo;
    this.metadata = metadata;
    /** This device sent it with /urgent. Such a local copy has no metadata. */
    this.mustPage = mustPage;
    /** Stands for a message that retention has removed, with all before it. */
    this.isPlaceholder =
      group !== ONLY_GROUP &&
      BigInt(`0x0${hex(device)}`) === ((run.conversation << 64n) | PLACEHOLDER_DEVICE);
    this.isChange = refersTo !== undefined && CHANGES.includes(kind);
    const answered = kind === Kind.TEXT ? refersTo : undefined;
    /**
     * The root of a reply's thread, which outlasts the reply's deletion. A reply that older servers
     * have stored names only the message that it answers.
     */
    this.thread = this.isChange ? undefined : (metadata?.thread ?? answered);
    /** Whether this reply only belongs to the thread at `refersTo`, without quoting its root. */
    this.isUnquoted = metadata?.isUnquoted;
  }

  get isDeleted() {
    return this.kind === Kind.DELETED;
  }

  get lastEdit() {
    const edits = [...this.changes.values()].filter(({ kind }) => kind === Kind.EDIT);
    return edits.sort((a, b) => Number(a.seq - b.seq)).at(-1);
  }

  /** @returns {string} */
  get text() {
    const edit = this.lastEdit;
    return withoutColours(edit ? editedText(this.written, edit.written) : this.written);
  }

  /** The same reactions of any number of people together, in the order of the first of each. */
  get reactions() {
    /** @type {Map<string, Message[]>} */
    const byText = new Map();
    for (const change of this.changes.values()) {
      if (change.kind !== Kind.REACTION) continue;
      const key = reactionKey(change.written);
      const same = byText.get(key);
      if (same) same.push(change);
      else byText.set(key, [change]);
    }
    return byText;
  }

  /**
   * @param {Message} target The message that this one refers to.
   * @param {boolean} isInRoom The cluster has checked who may delete there.
   */
  deletes(target, isInRoom) {
    return this.kind === Kind.DELETION && (isInRoom || this.senderKey === target.senderKey);
  }

  /**
   * Applies this change. Returns the message whose last edit it deletes: only that edit was read, so
   * the text before it is unknown.
   * @param {Iterable<Message>} messages
   * @param {boolean} isInRoom
   */
  applyTo(messages, isInRoom) {
    const key = this.refersTo ? messageKey(this.refersTo) : "";
    let stale;
    for (const message of messages) {
      if (message.key !== key && !message.changes.has(key)) continue;
      if (this.kind === Kind.DELETION && message.lastEdit?.key === key) stale = message;
      message.apply(this, isInRoom);
    }
    return stale;
  }

  /**
   * @param {Message} change It refers to this message, or deletes one of its changes.
   * @param {boolean} isInRoom
   */
  apply(change, isInRoom) {
    const targetKey = change.refersTo ? messageKey(change.refersTo) : "";
    const target = targetKey === this.key ? this : this.changes.get(targetKey);
    if (this.isDeleted || !target) return;
    const isByAuthor = change.senderKey === target.senderKey;
    if (change.deletes(target, isInRoom)) {
      this.changes.delete(targetKey);
      if (target === this) {
        this.kind = Kind.DELETED;
        this.written = "";
        this.metadata = undefined;
        this.changes.clear();
      }
    } else if (change.kind === Kind.DELETED) {
      this.changes.delete(change.key);
    } else if (
      target === this &&
      (change.kind === Kind.REACTION || (change.kind === Kind.EDIT && isByAuthor))
    ) {
      this.changes.set(change.key, change);
    }
  }
}

/** @param {string} text */
export const reactionKey = (text) => text.replaceAll(EMOJI_SELECTOR, "");

/** @param {Run[]} runs */
export const messagesOf = (runs) =>
  runs.flatMap((run) => run.bodies.map((_, index) => new Message(run, index)));
