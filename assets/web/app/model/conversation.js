// A room or a direct conversation, and what is unread in it.

import { messageKey, userKey } from "../protocol/bytes.js";
import { Kind, Notify, Role } from "../protocol/codes.js";
import { isNews } from "./unread.js";

/** @import { Conversation as Info, Details, RoomInfo, UserId } from "../generated.js" */
/** @import { Listed } from "../client/storage.js" */
/** @import { Message } from "./message.js" */
/** @import { Timeline } from "./timeline.js" */

/** This many unread messages are remembered one by one, so that a deletion uncounts them. */
const MOST_UNREAD_KEYS = 1000;

export const DIRECT = "user-";

/** @param {bigint} id */
export const roomKey = (id) => `room-${id}`;

/** A direct conversation gets its ID only with its first message. @param {UserId} other */
export const directKey = (other) => DIRECT + userKey(other);

/** @param {RoomInfo | undefined} room */
export const isMember = (room) =>
  room !== undefined && room.role >= Role.MEMBER && room.role <= Role.OWNER;

/**
 * A group's title has at least two names, so that it differs from that of a direct conversation.
 * @param {string[]} others
 */
export const groupTitle = (others) => (others.length > 1 ? others : [...others, "you"]).join(", ");

export class Conversation {
  /** @type {RoomInfo | undefined} */
  room;
  /** @type {Details | undefined} */
  details;
  /** Only while it is open, or was so lately. @type {Timeline | undefined} */
  timeline;
  /** @type {Map<string, string>} */
  memberNames = new Map();
  /** The members of a group, sorted by login. Empty in other conversations. @type {Info["members"]} */
  groupMembers = [];
  #roomName = "";
  lastSeq = 0n;
  lastAtMs = 0;
  read = 0n;
  /** Up to this seq, the other user of a direct conversation has read. */
  readByOther = 0n;
  /** Messages up to this seq cause no notification. */
  announced = 0n;
  /** The user has marked it as unread during this visit, so looking at it reads nothing. */
  isKeptUnread = false;
  isMuted = false;
  /** A public room that the user reads without joining it; see preview.js. */
  isPreview = false;
  /** The last report that nobody acknowledged the user's urgent message. @type {Message | undefined} */
  unanswered;
  /** Messages up to this seq were in view, but some stay unread until the user's next input. */
  displayed = 0n;
  /** Mentions seen in this tab, until the servers confirm that. @type {Map<bigint, "unsent" | "sent">} */
  seenHere = new Map();
  /** How often the server has skipped messages. Each time, earlier ones may have changed. */
  skips = 0;
  /** The keys of unread messages that were pushed, by seq. @type {Map<bigint, string>} */
  #unreadKeys = new Map();
  /** The number of other unread messages, and a seq that none of them is above. */
  #others = { count: 0, to: 0n };
  /** The server has counted the messages up to this seq. */
  #countedTo = 0n;
  /** Retention has removed everything up to this seq. */
  #removedTo = 0n;

  /** @param {Listed} listed */
  constructor({ key, title, id, other, closedAt, read }) {
    this.key = key;
    /** The displayed name: `#room`, a login, or the logins of the others in a group. */
    this.title = title;
    this.id = id;
    this.other = other;
    /** Its last seq when the user took it off the list. */
    this.closedAt = closedAt;
    /** About where the last visit stopped reading. Only a guess: the cluster may have been restored. */
    this.readBefore = read;
  }

  get isClosed() {
    return this.closedAt !== undefined && this.lastSeq <= this.closedAt && this.unread === 0;
  }

  /** False while only its name is known, from an earlier visit. */
  get isDescribed() {
    return this.id === undefined || this.room !== undefined || this.memberNames.size > 0;
  }

  get isRoom() {
    return this.other === undefined;
  }

  /** A private room that is shown by its people's names. */
  get isGroup() {
    return this.isRoom && !this.title.startsWith("#");
  }

  /** A direct conversation or a group, in which every message is for the user. */
  get isPersonal() {
    return !this.isRoom || this.isGroup;
  }

  /** The `#room` or login by which the servers know it. Only a group's differs from its title. */
  get name() {
    return this.#roomName || this.title;
  }

  get isInvitation() {
    return this.room?.role === Role.INVITED;
  }

  /** Invitations from old servers do not let the user read the room before joining. */
  get mustJoin() {
    return this.isInvitation && !this.room?.invitation;
  }

  /** Such as "ann invited you". Missing unless the user reads the room as an invitee. */
  get invitedInWords() {
    const invitation = this.room?.invitation;
    return invitation && `${invitation.by || "An administrator"} invited you`;
  }

  get #hasUnreadInvitation() {
    return this.read < (this.room?.invitation?.seq ?? 0n);
  }

  get isModerator() {
    return this.room?.role === Role.MODERATOR || this.room?.role === Role.OWNER;
  }

  /** The title of a notification of this sender's message. @param {string} sender */
  describeSender(sender) {
    const { title, isRoom, isGroup, invitedInWords } = this;
    if (!isRoom) return sender;
    const place = isGroup ? `the group with ${title}` : title;
    return `${sender} in ${place}${invitedInWords ? ` (${invitedInWords})` : ""}`;
  }

  /** The first seq that the user can read, as far as is known. */
  get firstSeq() {
    const visible = this.room?.visibleFrom ?? 0n;
    return visible > this.#removedTo ? visible : this.#removedTo + 1n;
  }

  /** @param {bigint} seq Retention has removed all messages up to this one. */
  onRemoved(seq) {
    if (seq > this.#removedTo) this.#removedTo = seq;
    this.#forgetUnread(seq);
  }

  /** @param {bigint} last The messages up to this seq no longer count as unread. */
  #forgetUnread(last) {
    for (const seq of this.#unreadKeys.keys()) if (seq <= last) this.#unreadKeys.delete(seq);
  }

  get target() {
    return this.id === undefined ? { user: this.other } : { conversation: this.id };
  }

  get unread() {
    return this.#unreadKeys.size + this.#others.count + this.#marked;
  }

  /** The seq of the first unread text, or an earlier one while that is not known. */
  get unreadFrom() {
    if (this.details?.unreadMark?.count) return this.details.unreadMark.first;
    if (this.unread === 0) return undefined;
    if (this.#others.count > 0) return this.read < this.firstSeq ? this.firstSeq : this.read + 1n;
    return [...this.#unreadKeys.keys()].reduce((first, seq) => (seq < first ? seq : first));
  }

  /** Mentions that the user has seen, although earlier messages are unread. */
  get #seenMentions() {
    return new Set([...(this.details?.seenMentions ?? []), ...this.seenHere.keys()]);
  }

  get unseenMentions() {
    const seen = this.#seenMentions;
    return (this.details?.mentions ?? []).filter(
      (seq) => this.read < seq && seq <= this.lastSeq && !seen.has(seq),
    );
  }

  get mentions() {
    return this.mustJoin ? 1 : this.unseenMentions.length;
  }

  get isSilent() {
    return this.isMuted || this.room?.notify === Notify.NOTHING;
  }

  get #marked() {
    return Number(this.details?.unreadMark?.count ?? 0n);
  }

  /** Of a muted conversation, the list counts only the messages that the user has marked. */
  get listedUnread() {
    return this.isSilent ? this.#marked : this.unread;
  }

  /** The unread messages of a direct conversation are counted only once they are pushed. */
  get mayAlert() {
    return this.alerts > 0 || (!this.isRoom && this.read < this.lastSeq);
  }

  /** Unread messages that the user wants to be told of. */
  get alerts() {
    if (this.isSilent) return 0;
    const seen = [...this.#seenMentions].filter((seq) => this.#unreadKeys.has(seq));
    const messages =
      this.room?.notify === Notify.MENTIONS
        ? this.mentions + this.#marked
        : Math.max(this.unread - seen.length, this.mentions);
    return messages || Number(this.#hasUnreadInvitation);
  }

  /** @param {bigint} seq */
  isAlert(seq) {
    if (seq === this.room?.invitation?.seq) return this.#hasUnreadInvitation;
    if (this.isSilent || !this.#unreadKeys.has(seq) || this.#seenMentions.has(seq)) return false;
    return this.room?.notify !== Notify.MENTIONS || this.unseenMentions.includes(seq);
  }

  /**
   * @param {Info} info
   * @param {string} me
   */
  describe({ id, room, members, lastSeq, lastAtMs, removedUpto, title }, me) {
    if (this.lastSeq === 0n && room && !room.invitation && !room.isGroup) this.announced = lastSeq;
    const other = members.find(({ user }) => userKey(user) !== me) ?? members.at(0);
    this.id = id;
    this.room = room;
    this.#roomName = room ? `#${title}` : "";
    this.groupMembers = room?.isGroup ? members.toSorted((a, b) => (a.name < b.name ? -1 : 1)) : [];
    const others = this.groupMembers.filter(({ user }) => userKey(user) !== me);
    // The servers list no members for the group of another cluster, so that keeps its room name.
    this.title =
      this.groupMembers.length > 0
        ? groupTitle(others.map(({ name }) => name))
        : this.#roomName || (other?.name ?? "");
    this.memberNames = new Map(members.map(({ user, name }) => [userKey(user), name]));
    this.lastSeq = lastSeq;
    this.lastAtMs = Number(lastAtMs);
    this.onRemoved(removedUpto);
    this.readByOther = room ? 0n : (other?.read ?? 0n);
    const stored = room?.read ?? members.find(({ user }) => userKey(user) === me)?.read ?? 0n;
    if (room) {
      this.#countedTo = lastSeq;
      this.#forgetUnread(this.firstSeq - 1n);
      this.markRead(stored);
      this.#others = {
        count: Math.max(Number(room.unread) - this.#unreadKeys.size, 0),
        to: lastSeq,
      };
    }
    this.markRead(stored);
    return stored;
  }

  /** @param {bigint} seq */
  markRead(seq) {
    if (seq > this.read) this.read = seq;
    this.#forgetUnread(this.read);
    this.#others.count = Math.max(
      Math.min(this.#others.count, Number(this.#others.to - this.read)),
      0,
    );
  }

  /**
   * Each session pushes the newest unread messages again.
   * @param {Message} message
   * @param {string} me
   */
  onMessage(message, me) {
    const { seq } = message;
    if (seq > this.lastSeq) {
      this.lastSeq = seq;
      if (message.kind === Kind.TEXT) this.lastAtMs = message.atMs;
    }
    if (
      message.metadata?.isUnanswered &&
      message.senderKey === me &&
      seq > (this.unanswered?.seq ?? 0)
    )
      this.unanswered = message;
    if (message.isPlaceholder) this.onRemoved(seq);
    if (message.isDeleted) this.#unreadKeys.delete(seq);
    if (message.kind === Kind.DELETION && message.refersTo) {
      const deleted = messageKey(message.refersTo);
      for (const [unreadSeq, key] of this.#unreadKeys)
        if (key === deleted) this.#unreadKeys.delete(unreadSeq);
    }
    if (!isNews(message, me) || seq <= this.read || this.#unreadKeys.has(seq)) return;
    const isCounted = seq <= this.#countedTo;
    if (isCounted) this.#others.count = Math.max(this.#others.count - 1, 0);
    this.#unreadKeys.set(seq, message.key);
    if (this.#unreadKeys.size > MOST_UNREAD_KEYS) {
      const [oldest] = this.#unreadKeys.keys();
      this.#unreadKeys.delete(oldest);
      this.#others = {
        count: this.#others.count + 1,
        to: oldest > this.#others.to ? oldest : this.#others.to,
      };
    }
  }

  /**
   * The server pushes none of these messages. It has counted those of a room. In a direct
   * conversation, all count as unread, although some may be changes or the user's own.
   * @param {bigint} from
   * @param {bigint} to
   */
  onSkipped(from, to) {
    this.skips++;
    if (to > this.lastSeq) this.lastSeq = to;
    const count = Number(to - (from > this.read ? from - 1n : this.read));
    if (!this.isRoom && count > 0) this.#others = { count: this.#others.count + count, to };
  }

  /** Forgets what is unread, before a new session reports it. */
  beginSession() {
    this.readBefore = undefined;
    this.details = undefined;
    this.#unreadKeys.clear();
    this.#others = { count: 0, to: 0n };
  }
}
