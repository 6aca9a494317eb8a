// Lines above the input that only the writer sees: answers to commands, and who was not told.

import { invite } from "../../model/members.js";
import { findUntold } from "../../model/untold.js";
import { Code, Kind, explain, hasCode } from "../../protocol/codes.js";
import { fill, h } from "../dom.js";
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
   * The message that each remark about mentions is for, and the last seq when it was checked.
   * @type {WeakMap<Element, {message: string, checkedAt: bigint}>}
   */
  #checks = new WeakMap();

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
    const row = h("div", { class: `remark ${kind}` });
    this.#fill(row, text, invitees);
    element.append(row);
    if (element.children.length > MOST) element.firstElementChild?.remove();
    element.scrollTop = element.scrollHeight;
    if (kind !== "answer" && !element.isConnected) warn(`${this.#conversation.title}: ${text}`);
    return row;
  }

  /**
   * Sets the content of a remark, and removes an older one that says the same.
   * @param {HTMLElement} row
   * @param {string} text
   * @param {string[]} invitees
   */
  #fill(row, text, invitees) {
    const accept = async () => {
      const done = await invite(this.#chat, this.#conversation, invitees);
      row.remove();
      const isShared = this.#conversation.room?.sharedHistory;
      this.add("answer", isShared ? done : `${done} New members do not see earlier messages.`);
    };
    const words = foreign(text);
    const others = [...this.element.children].filter((other) => other !== row);
    others.find((other) => other.firstChild?.isEqualNode(words))?.remove();
    fill(
      row,
      words,
      invitees.length > 0 && button("Invite", () => attempt(accept)),
      iconButton("close", "Dismiss", () => row.remove()),
    );
  }

  /** Checks the remarks about mentions again after a system message, which may report a join. */
  refresh() {
    const { timeline, lastSeq } = this.#conversation;
    // After a failover to a lagging server, the timeline may be ahead of `lastSeq`.
    const lastNote =
      timeline?.messages.findLast(({ kind, seq }) => kind === Kind.NOTE && seq <= lastSeq)?.seq ??
      0n;
    for (const row of this.element.querySelectorAll("div")) {
      const check = this.#checks.get(row);
      if (check && lastNote > check.checkedAt) void this.checkMentions(check.message, row);
    }
  }

  /**
   * Without a connection, it waits as the message does.
   * @param {string} message
   * @param {HTMLElement} [shown] The remark from an earlier check, which is updated or removed.
   */
  async checkMentions(message, shown) {
    const chat = this.#chat;
    // A remark has only one check at a time.
    if (shown) this.#checks.delete(shown);
    while (chat.model?.find(this.#conversation.key) === this.#conversation) {
      try {
        const checkedAt = this.#conversation.lastSeq;
        const { text, invitees } = await findUntold(chat, this.#conversation, message);
        if (!text) return shown?.remove();
        if (shown?.parentNode) this.#fill(shown, text, invitees);
        this.#checks.set(shown ?? this.add("untold", text, invitees), { message, checkedAt });
        return this.refresh();
      } catch (error) {
        if (hasCode(error, Code.DISCONNECTED)) await chat.client.nextSession();
        else if (shown) return;
        else
          return void this.add("untold", `Your mentions could not be checked. ${explain(error)}`);
      }
    }
  }
}
