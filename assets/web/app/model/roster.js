// Keeps the list of a room's members up to date while it is shown.

import { userKey } from "../protocol/bytes.js";
import { Kind, explain } from "../protocol/codes.js";
import { loadMemberList } from "./members.js";

/** @import { Member, RoomInfo } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

export class Roster {
  /** @type {Member[]} */
  members = [];
  /** Servers of 0.3.0 report neither this nor who has voice. @type {boolean | undefined} */
  hasOpenTopic;
  isLoaded = false;
  problem = "";
  /** @type {Set<string>} */
  #voiced = new Set();
  #chat;
  #conversation;
  /** @type {RoomInfo | undefined} */
  #loadedFor;
  #isLoading = false;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  constructor(chat, conversation) {
    this.#chat = chat;
    this.#conversation = conversation;
  }

  /** @param {Member} member */
  isVoiced({ user }) {
    return this.hasOpenTopic === undefined ? undefined : this.#voiced.has(userKey(user));
  }

  /**
   * In a large room, only notes tell of changed roles.
   * @type {(conversation: Conversation, messages: {kind: number}[]) => void}
   */
  onPush = (conversation, messages) => {
    if (conversation === this.#conversation && messages.some(({ kind }) => kind === Kind.NOTE))
      this.#loadedFor = undefined;
  };

  /** Loads the list if it is outdated. Each session and each setting describes the room anew. */
  async refresh() {
    const { room } = this.#conversation;
    if (this.#loadedFor === room || this.#isLoading) return;
    this.#loadedFor = room;
    this.#isLoading = true;
    try {
      const { members, voiced, openTopic } = await loadMemberList(this.#chat, this.#conversation);
      this.members = members;
      this.#voiced = new Set(voiced.map(userKey));
      this.hasOpenTopic = openTopic;
      this.isLoaded = true;
      this.problem = "";
    } catch (error) {
      this.problem = explain(error);
    }
    this.#isLoading = false;
    this.#chat.onChange();
  }
}
