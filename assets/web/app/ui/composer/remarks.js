// Lines above the input that only the writer sees: answers to commands, and who was not told.

import { invite } from "../../model/members.js";
import { findUntold } from "../../model/untold.js";
import { Code, Kind, explain, hasCode } from "../../protocol/codes.js";
import { h } from "../dom.js";
import { iconButton } from "../icons.js";
import { attempt, warn } from "../notices.js";
import { button, foreign } from "../widgets.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */

const MOST = 3;

/** They outlive the view. @type {WeakMap<Conversation, Remarks>} */
const byConversation = new WeakMap();

/** @type {(chat: Chat, conversation: Conversation) => Remarks} */
export function remarksOf(chat, conversation) {
  const existing = byConversation.get(conversation);
  if (existing) return existing;
  const remarks = new Remarks(chat, conversation);
  byConversation.set(conversation, remarks);
  // These may be from an earlier visit, which had no connection to check them.
  for (const { place, kind, text } of chat.outbox)
    if (place === conversation.key && kind === Kind.TEXT) void remarks.checkMentions(text);
  return remarks;
}

export class Remarks {
  element = h("div", { class: "remarks", role: "status" });
  #chat;
  #conversation;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  constructor(chat, conversation) {
    this.#chat = chat;
    this.#conversation = conversation;
    // The input keeps the focus, and a phone its keyboard.
    this.element.addEventListener("mousedown", (event) => {
      if (event.target instanceof Element && event.target.closest("button")) event.preventDefault();
    });
  }

  /** Those about mentions stay, since a quick writer would miss them. */
  clearAnswers() {
    for (const row of this.element.querySelectorAll(".answer, .refusal")) row.remove();
  }

  /** Removes the refusal of an urgent draft that would ring nobody. */
  clearUnrung() {
    this.element.querySelector(".unrung")?.remove();
  }

  clear() {
    this.element.replaceChildren();
  }

  /**
   * @param {"answer" | "refusal" | "refusal unrung" | "untold"} kind
   * @param {string} text
   * @param {string[]} invitees
   */
  add(kind, text, invitees = []) {
    const { element } = this;
    const accept = async () => {
      const done = await invite(this.#chat, this.#conversation, invitees);
      row.remove();
      const isShared = this.#conversation.room?.sharedHistory;
      this.add("answer", isShared ? done : `${done} New members do not see earlier messages.`);
    };
    const words = foreign(text);
    /** @type {HTMLElement} */
    const row = h(
      "div",
      { class: `remark ${kind}` },
      words,
      invitees.length > 0 && button("Invite", () => attempt(accept)),
      iconButton("close", "Dismiss", () => row.remove()),
    );
    [...element.children].find((old) => old.firstChild?.isEqualNode(words))?.remove();
    element.append(row);
    if (element.children.length > MOST) element.firstElementChild?.remove();
    element.scrollTop = element.scrollHeight;
    if (kind !== "answer" && !element.isConnected) warn(`${this.#conversation.title}: ${text}`);
  }

  /** Without a connection, it waits as the message does. @param {string} message */
  async checkMentions(message) {
    const chat = this.#chat;
    while (chat.model?.find(this.#conversation.key) === this.#conversation) {
      try {
        const { text, invitees } = await findUntold(chat, this.#conversation, message);
        if (text) this.add("untold", text, invitees);
        return;
      } catch (error) {
        if (!hasCode(error, Code.DISCONNECTED))
          return this.add("untold", `Your mentions could not be checked. ${explain(error)}`);
        await chat.client.nextSession();
      }
    }
  }
}
