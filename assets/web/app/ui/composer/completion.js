// The list above the input that completes mentions, rooms, emoji, commands and their arguments.

import { offersFor } from "../../commands/offers.js";
import { awayUntil } from "../../model/away.js";
import { guestNames, isPresent, loadMembers } from "../../model/members.js";
import { rememberEmoji } from "../../model/recent-emoji.js";
import { refreshTeams } from "../../model/teams.js";
import { emojiPart } from "../../parts.js";
import { Kind } from "../../protocol/codes.js";
import { OfferList } from "../offer-list.js";

/** @import { Candidate, Offer } from "../../commands/offers.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */

/** Servers do not report who joins a large room, so its members are read again after this time. */
const MEMBERS_FRESH_MS = 30_000;

export class Completion {
  /** @type {(replacement: import("../../text/emoji.js").Replacement) => void} */
  onAccept = () => {};
  #input;
  #chat;
  #conversation;
  #list;
  #word = "";
  /** The input up to the caret, when the offers were made. */
  #offeredFor = "";
  /** @type {string[]} */
  #loadedMembers = [];
  #loadedAt = -Infinity;

  /**
   * @param {HTMLTextAreaElement} input
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  constructor(input, chat, conversation) {
    this.#input = input;
    this.#chat = chat;
    this.#conversation = conversation;
    this.#list = new OfferList(input, "Completions", (offer) => this.#accept(offer));
    this.element = this.#list.element;
    input.addEventListener("blur", () => this.close());
    input.addEventListener("click", () => this.close());
  }

  /**
   * Returns whether the key was used.
   * @param {KeyboardEvent} event
   */
  onKey(event) {
    if (this.#offeredFor !== this.#beforeCaret) this.close();
    if (event.key !== "Escape" || this.element.hidden) return this.#list.onKey(event);
    this.close();
    return true;
  }

  /** @param {boolean} isLiteral */
  offer(isLiteral) {
    const { value, selectionStart } = this.#input;
    if (/[\p{L}\w]/u.test(value.charAt(selectionStart))) return this.close();
    const before = (this.#offeredFor = this.#beforeCaret);
    const emoji = (/** @type {string} */ search) => {
      if (emojiPart.exports) return emojiPart.exports.findEmoji(search);
      void emojiPart.load().then(() => this.#offeredFor === before && this.offer(isLiteral));
      return [];
    };
    const { word, all, isUnfinished } = offersFor(before, isLiteral, {
      people: () => this.#people(),
      teams: () => this.#teams(),
      rooms: () => this.#rooms(),
      emoji,
      isDirect: !this.#conversation.isRoom,
    });
    this.#word = word;
    this.#list.show(all, isUnfinished);
  }

  close() {
    this.#offeredFor = "";
    this.#list.show([]);
  }

  get #beforeCaret() {
    return this.#input.value.slice(0, this.#input.selectionStart);
  }

  #teams() {
    refreshTeams(this.#chat);
    return (this.#chat.model?.people.teams ?? []).map(({ name, members }) => ({
      name,
      note: `team: ${members.join(", ") || "no members"}`,
    }));
  }

  #rooms() {
    const all = [...(this.#chat.model?.conversations.values() ?? [])];
    return all
      .filter(({ isPersonal }) => !isPersonal)
      .map(({ title, lastAtMs }) => ({ name: title, recency: lastAtMs }));
  }

  /** Users of linked clusters are members, but not in the directory. @returns {Candidate[]} */
  #people() {
    const members = new Set(this.#members());
    const people = (this.#chat.model?.people.active ?? []).map((person) => {
      const { name, fullName } = person;
      return {
        name,
        fullName,
        isOutside: members.size > 0 && !members.has(name),
        note: awayUntil(person),
      };
    });
    const guests = guestNames(this.#conversation, members);
    const texts = this.#conversation.timeline?.messages.filter(({ kind }) => kind === Kind.TEXT);
    const wroteAt = new Map(texts?.map(({ senderName, atMs }) => [senderName, atMs]));
    wroteAt.set(this.#chat.model?.myName ?? "", -1);
    const all = [...people, ...guests.map((name) => ({ name }))];
    return all.map((one) => ({ ...one, recency: wroteAt.get(one.name) }));
  }

  #members() {
    const { memberNames, isRoom, title } = this.#conversation;
    if (memberNames.size > 0) return memberNames.values();
    if (!isRoom) return [title];
    if (performance.now() - this.#loadedAt > MEMBERS_FRESH_MS) {
      this.#loadedAt = performance.now();
      // They count from the next key on, so that the list never changes under Enter.
      loadMembers(this.#chat, this.#conversation).then(
        (all) => (this.#loadedMembers = all.filter(isPresent).map(({ name }) => name)),
        () => (this.#loadedAt = -Infinity),
      );
    }
    return this.#loadedMembers;
  }

  /** @param {Offer} offer */
  #accept({ text, emoji }) {
    const end = this.#offeredFor.length;
    if (emoji) void rememberEmoji(emoji);
    this.onAccept({ start: end - this.#word.length, end, text: `${text} ` });
  }
}
