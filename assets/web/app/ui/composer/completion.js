// The list above the input that completes mentions, commands and their arguments.

import { offersFor } from "../../commands/offers.js";
import { guestNames, isPresent, loadMembers } from "../../model/members.js";
import { fill, h } from "../dom.js";
import { avatar, foreign } from "../widgets.js";

/** @import { Candidate, Offer, Offers } from "../../commands/offers.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */

/** Servers do not report who joins a large room, so its members are read again after this time. */
const MEMBERS_FRESH_MS = 30_000;
/** @type {Offers} */
const NONE = { word: "", all: [] };

export class Completion {
  element = h("ul", {
    id: "completion",
    class: "completion",
    role: "listbox",
    "aria-label": "Completions",
    tabindex: 0,
    hidden: true,
  });
  #input;
  #chat;
  #conversation;
  #offers = NONE;
  /** The input up to the caret, when the offers were made. */
  #offeredFor = "";
  #index = 0;
  #isChosen = false;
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
    input.setAttribute("aria-autocomplete", "list");
    input.addEventListener("blur", () => this.close());
    input.addEventListener("click", () => this.close());
    // The input keeps the focus, and a phone its keyboard.
    this.element.addEventListener("pointerdown", (event) => event.preventDefault());
    this.element.addEventListener("mousedown", (event) => event.preventDefault());
  }

  /**
   * Returns whether the key was used.
   * @param {KeyboardEvent} event
   */
  onKey({ key, shiftKey }) {
    if (this.#offeredFor !== this.#beforeCaret) this.close();
    const { all, isUnfinished } = this.#offers;
    if (all.length === 0 || shiftKey) return false;
    const step = { ArrowUp: all.length - 1, ArrowDown: 1 }[key];
    if (key === "Tab" || (key === "Enter" && (isUnfinished || this.#isChosen)))
      this.#accept(all[this.#index]);
    else if (step !== undefined) this.#show(this.#offers, (this.#index + step) % all.length);
    else if (key === "Escape") this.close();
    else return false;
    return true;
  }

  /** @param {boolean} isLiteral */
  offer(isLiteral) {
    const { value, selectionStart } = this.#input;
    if (/[\p{L}\w]/u.test(value.charAt(selectionStart))) return this.close();
    const names = { people: () => this.#people(), rooms: () => this.#rooms() };
    this.#offeredFor = this.#beforeCaret;
    this.#show(offersFor(this.#offeredFor, isLiteral, names));
  }

  close() {
    this.#show(NONE);
  }

  get #beforeCaret() {
    return this.#input.value.slice(0, this.#input.selectionStart);
  }

  #rooms() {
    const all = [...(this.#chat.model?.conversations.values() ?? [])];
    return all.filter(({ isRoom }) => isRoom).map(({ title }) => ({ name: title }));
  }

  /** Users of linked clusters are members, but not in the directory. @returns {Candidate[]} */
  #people() {
    const members = new Set(this.#members());
    const people = (this.#chat.model?.people.active ?? []).map(({ name, fullName }) => {
      return { name, fullName, isOutside: members.size > 0 && !members.has(name) };
    });
    const guests = guestNames(this.#conversation, members);
    return [...people, ...guests.map((name) => ({ name }))];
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

  /**
   * @param {Offers} offers
   * @param {number} [chosen] The offer that the user has moved to.
   */
  #show(offers, chosen) {
    this.#offers = offers;
    this.#index = chosen ?? 0;
    this.#isChosen = chosen !== undefined;
    this.element.hidden = offers.all.length === 0;
    const options = offers.all.map((offer, at) => {
      const attributes = {
        id: `completion-${at}`,
        role: "option",
        "aria-selected": String(at === this.#index),
        click: () => this.#accept(offer),
      };
      const { person, text, about = "" } = offer;
      return h("li", attributes, person && avatar(person), person ?? text, foreign(about, "faint"));
    });
    fill(this.element, ...options);
    options[this.#index]?.scrollIntoView({ block: "nearest" });
    for (const [name, id] of [
      ["aria-controls", this.element.id],
      ["aria-activedescendant", options[this.#index]?.id],
    ]) {
      if (options.length > 0) this.#input.setAttribute(name, id);
      else this.#input.removeAttribute(name);
    }
  }

  /** @param {Offer} offer */
  #accept({ text }) {
    const end = this.#offeredFor.length;
    this.#input.dispatchEvent(new Event("beforeinput"));
    this.#input.setRangeText(`${text} `, end - this.#offers.word.length, end, "end");
    this.#input.dispatchEvent(new Event("input"));
  }
}
