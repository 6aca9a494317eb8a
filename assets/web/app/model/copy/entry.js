// One conversation of the saved copy, while it is kept up to date.

import { userKey } from "../../protocol/bytes.js";
import { bytesOf, emptyAt, merge } from "./excerpt.js";

/** @import { Run } from "../../generated.js" */
/** @import { CopyRecord, Description, Kept } from "../../client/copy-store.js" */
/** @import { Conversation } from "../conversation.js" */
/** @import { Source } from "../history.js" */
/** @import { Model } from "../model.js" */
/** @import { Step } from "./steps.js" */

/** More pushes during a step make it fail. */
const MOST_OVERTAKING = 2000;
/** The values of `kind` in the protocol's Conversation. */
const DIRECT_KIND = 1;
const ROOM_KIND = 2;

/** The IDs of clusters and devices never change by themselves. @param {unknown} value */
const signature = (value) =>
  JSON.stringify(value, (_, part) =>
    part instanceof Uint8Array ? 0 : typeof part === "bigint" ? String(part) : part,
  );

/**
 * The frames with which a server would describe the conversation and the people in its excerpt.
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {Kept} kept
 * @param {Description | undefined} before Has the people until the directory has arrived.
 * @returns {Description}
 */
function describe(model, conversation, { runs }, before) {
  const { id = 0n, room, title, other, lastSeq, read, readByOther, details } = conversation;
  // Nothing shows the read markers of a group's members, and they would cause needless writes.
  const groupMembers = conversation.groupMembers.map((one) => ({
    ...one,
    read: 0n,
    delivered: 0n,
  }));
  const me = model.device.account?.user;
  const unread = BigInt(conversation.unread) - (details?.unreadMark?.count ?? 0n);
  const pair = [
    { user: me, name: model.myName, read },
    { user: other, name: title, read: readByOther },
  ];
  const info = {
    id,
    kind: room ? ROOM_KIND : DIRECT_KIND,
    title: room ? conversation.name.slice(1) : "",
    lastSeq,
    lastAtMs: BigInt(conversation.lastAtMs),
    removedUpto: room ? 0n : conversation.firstSeq - 1n,
    room: room && { ...room, read, unread, pushedFrom: 0n },
    members: room
      ? groupMembers
      : pair.map((one) => ({ ...one, delivered: one.read, role: 0, since: 0n })),
  };
  // The directory has only the users of this cluster.
  const numbers = new Set([me, other, ...runs.map(({ sender }) => sender)].map((id) => id?.number));
  const prefix = userKey(me).replace(/\d+$/, "");
  const people = [...numbers].flatMap(
    (number) =>
      model.people.byKey.get(prefix + number) ??
      before?.people.find(({ user }) => user?.number === number) ??
      [],
  );
  return { info, details, people };
}

export class Entry {
  /** It takes no step before this time, by `performance.now()`. */
  restsUntil = 0;
  /** Its share of the copy's size. */
  bytes = 0;
  #record;
  /** Pushes during a step, whose answer may be older. @type {Run[] | undefined} */
  #overtaking;

  /**
   * @param {Conversation} conversation
   * @param {CopyRecord | undefined} record
   */
  constructor(conversation, record) {
    this.conversation = conversation;
    this.#record = record;
    this.kept = record?.kept ?? emptyAt(conversation.lastSeq);
  }

  /** @param {Run[]} pushed */
  onPush(pushed) {
    // Each session pushes the unread messages again.
    const runs = pushed.filter(
      (run) => run.firstSeq + BigInt(run.bodies.length - 1) > this.kept.to,
    );
    if ((this.#overtaking?.push(...runs) ?? 0) > MOST_OVERTAKING) this.#overtaking = undefined;
    const { firstSeq, details } = this.conversation;
    const isOutOfBounds =
      this.kept.floor < firstSeq ||
      this.kept.runs[0]?.firstSeq < firstSeq ||
      bytesOf(this.kept.runs) > this.bytes ||
      signature(details?.pins) !== signature(this.#record?.description.details?.pins);
    if (runs.length > 0 || isOutOfBounds) this.#merge(this.kept, runs);
  }

  /**
   * Returns whether retention is known to have removed none of its messages.
   * @param {Step} step
   * @param {Source["request"]} request
   */
  async take(step, request) {
    const { conversation, kept: before } = this;
    this.#overtaking = [];
    try {
      const result = await step.fetch({ conversation, kept: before }, request);
      if (result.isRetained) return true;
      if (!this.#overtaking) throw new Error("the conversation is too busy");
      const { runs, fresh: kept = this.kept, pins = [] } = result;
      const fetchedPins = [...kept.fetchedPins, ...pins];
      this.#merge({ ...kept, fetchedPins }, [...runs, ...this.#overtaking]);
      return before.runs.length === 0;
    } finally {
      this.#overtaking = undefined;
    }
  }

  /**
   * Its record, which stays the same object until something in it changes.
   * @param {Model} model
   * @param {number} savedAtMs When the copy was last written.
   */
  record(model, savedAtMs) {
    const { conversation, kept } = this;
    const before = this.#record;
    const description = describe(model, conversation, kept, before?.description);
    if (kept.to < conversation.lastSeq)
      description.behindSinceMs = before?.description.behindSinceMs ?? savedAtMs;
    const isSame =
      before?.kept === kept && signature(before.description) === signature(description);
    return isSame ? before : (this.#record = { description, kept });
  }

  /**
   * @param {Kept} kept
   * @param {Run[]} runs
   */
  #merge(kept, runs) {
    const { isRoom, firstSeq, details } = this.conversation;
    this.kept = merge(kept, runs, {
      isRoom,
      firstSeq,
      pins: details?.pins ?? [],
      bytes: this.bytes,
    });
  }
}
