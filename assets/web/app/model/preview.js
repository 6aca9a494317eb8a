// Reads a public room that the user has not joined. Servers push nothing from such a room, so it is
// polled while it is open. It is not among the model's conversations, and therefore gets no entry
// in the list or the offline cache, and causes no notification.

import { messageKey } from "../protocol/bytes.js";
import { Code, Feature, Kind, Role, explain, hasCode } from "../protocol/codes.js";
import { Conversation, roomKey } from "./conversation.js";
import { fetchPage } from "./history.js";

/** @import { FoundRoom, RoomPreview } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Message } from "./message.js" */
/** @import { Model } from "./model.js" */
/**
 * Why a room cannot be read. With "private", it may also be deleted. With "no history", new members
 * see no earlier messages.
 * @typedef {"private" | "no history" | "banned" | "old server"} Denial
 */

export const POLL_MS = 3000;
/** After more new messages than this, only those that are displayed are fetched again. */
export const MOST_FETCHED = 200n;
/** An ID has 64 bits. */
const ROOM_KEY = /^room-([1-9]\d{0,19})$/;
const MOST_ID = 2n ** 64n - 1n;

/** @type {(error: unknown) => Denial | undefined} */
export function denialOf(error) {
  if (hasCode(error, Code.NO_SUCH_CONVERSATION)) return "private";
  if (hasCode(error, Code.NOT_MEMBER)) return "no history";
  return hasCode(error, Code.BANNED) ? "banned" : undefined;
}

/** The ID of the room with this key, if it is a room's. @param {string} key */
export function roomIdOf(key) {
  const id = BigInt(ROOM_KEY.exec(key)?.[1] ?? 0);
  return id > 0n && id <= MOST_ID ? id : undefined;
}

export class UnjoinedRoom extends Conversation {
  isPreview = true;
  isArchived = false;
  /** Why the last poll has failed. */
  problem = "";

  /** @param {bigint} id */
  constructor(id, title = "") {
    super({ key: roomKey(id), title, id });
  }

  /** @param {Required<RoomPreview>} preview */
  update({ room: info, pins }) {
    // With everything read, no view counts a message or sends a read marker.
    const outsider = { role: Role.NONE, read: info.lastSeq, unread: 0n, invitation: undefined };
    const room = info.room && { ...info.room, ...outsider, mayWrite: false, mayPin: false };
    this.describe({ ...info, room }, "");
    this.isArchived = Boolean(room?.archived);
    this.details = {
      conversation: info.id,
      pins,
      mentions: [],
      seenMentions: [],
      urgent: [],
      favourite: false,
      openMentions: false,
      hasUnlistedMentions: false,
    };
  }
}

/** @type {WeakMap<Model, Map<bigint, UnjoinedRoom>>} */
const foundByLogin = new WeakMap();

/**
 * The unjoined rooms in which searches have found messages. A room leaves the map as soon as a
 * server denies access to it, and that hides its results.
 * @param {Model} model
 */
export function foundRooms(model) {
  const rooms = foundByLogin.get(model) ?? new Map();
  foundByLogin.set(model, rooms);
  return /** @type {Map<bigint, UnjoinedRoom>} */ (rooms);
}

/** @type {(model: Model, found: FoundRoom) => void} */
export function addFoundRoom(model, { id, name, isArchived }) {
  const room = foundRooms(model).get(id) ?? new UnjoinedRoom(id);
  foundRooms(model).set(id, Object.assign(room, { title: `#${name}`, isArchived }));
}

/** One visit to an unjoined room. While the room can be read, it is the model's `preview`. */
export class Preview {
  /** @type {Denial | undefined} */
  denial;
  /** Why the last poll has failed, if that was no denial. */
  problem = "";
  #chat;
  #model;
  /** @type {unknown} */
  #session;
  #isDue = true;
  #isPolling = false;
  #isClosed = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {Chat} chat
   * @param {Model} model
   * @param {bigint} id
   */
  constructor(chat, model, id) {
    this.#chat = chat;
    this.#model = model;
    this.id = id;
    /** Empty while it is unknown. */
    this.title = foundRooms(model).get(id)?.title ?? "";
  }

  /**
   * Begins the poll that is due. Call this after each change.
   * @param {boolean} isVisible Whether the tab is.
   */
  update(isVisible) {
    const session = this.#chat.status.server;
    if (!session || !isVisible || this.#isPolling) return;
    const isNewSession = session !== this.#session;
    if (!this.#isDue && !isNewSession) return;
    this.#session = session;
    void this.#poll(isNewSession);
  }

  close() {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#withdraw();
  }

  get #room() {
    const { preview } = this.#model;
    return preview instanceof UnjoinedRoom ? preview : undefined;
  }

  /** @param {boolean} isNewSession */
  async #poll(isNewSession) {
    this.#isDue = false;
    this.#isPolling = true;
    clearTimeout(this.#timer);
    // A timeline whose read has ended with the last session waits for this.
    if (isNewSession) this.#room?.timeline?.refresh();
    /** @type {Denial | undefined} */
    let denial;
    let problem = "";
    try {
      if (this.#model.supports(Feature.FULL_SEARCH)) await this.#read();
      else denial = "old server";
    } catch (error) {
      denial = denialOf(error);
      if (!denial) problem = explain(error);
    }
    this.#isPolling = false;
    if (this.#isClosed) return;
    this.problem = problem;
    // Another failure says nothing about the user's access.
    if (!problem) this.denial = denial;
    if (denial) {
      foundRooms(this.#model).delete(this.id);
      this.#withdraw();
    }
    if (this.#room) this.#room.problem = this.problem;
    this.#timer = setTimeout(() => {
      this.#isDue = true;
      this.#chat.onChange();
    }, POLL_MS);
    this.#chat.onChange();
  }

  /** Fetches the room's state and its new messages, and then applies both at once. */
  async #read() {
    const { client } = this.#chat;
    const { roomPreview } = await client.request({ previewRoom: { room: this.id } });
    if (!roomPreview?.room) throw new Error("the server did not describe the room: try again");
    const preview = { ...roomPreview, room: roomPreview.room };
    const latest = new UnjoinedRoom(this.id);
    latest.update(preview);
    const { lastSeq } = latest;
    const known = this.#room;
    const missed = known ? lastSeq - known.lastSeq : 0n;
    const isSkipping = missed > MOST_FETCHED;
    const page =
      missed > 0n && !isSkipping
        ? await fetchPage((frame) => client.request(frame), latest, lastSeq - missed + 1n, lastSeq)
        : undefined;
    // A restore of the cluster takes the room out of the model.
    if (this.#isClosed || known !== this.#room) return;
    this.title = latest.title;
    const room = (this.#model.preview = known ?? latest);
    room.update(preview);
    if (isSkipping) {
      room.onSkipped(lastSeq - missed + 1n, lastSeq);
      room.timeline?.onSkipped(lastSeq);
    }
    // Changes beyond `lastSeq` come with the next poll, in their order.
    this.#deliver(room, page?.messages.filter(({ seq }) => seq <= lastSeq) ?? []);
  }

  /**
   * Gives messages to the views as if they had been pushed.
   * @param {UnjoinedRoom} room
   * @param {Message[]} messages
   */
  #deliver(room, messages) {
    for (const { kind, refersTo } of messages)
      if (kind === Kind.DELETION && refersTo) this.#model.onDeleted(messageKey(refersTo));
    room.timeline?.onPush(messages);
    for (const watch of this.#model.watchers) watch(room, messages);
  }

  #withdraw() {
    if (this.#room) this.#room.timeline = undefined;
    this.#model.preview = undefined;
  }
}
