// Lines above the input that only the writer sees: answers to commands, and who was not notified.

import { invite } from "../../model/members.js";
import { rarePart } from "../../parts.js";
import { Feature, Kind } from "../../protocol/codes.js";
import { h } from "../dom.js";
import { iconButton } from "../icons.js";
import { attempt, warn } from "../notices.js";
import { button, foreign } from "../widgets.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */

const MOST = 3;

/** They outlive the view. @type {WeakMap<Conversation, Remarks>} */
const byConversation = new WeakMap();
/**
 * The remarks of the input that was last used for sending, which may be a thread's.
 * @type {WeakMap<Conversation, Remarks>}
 */
const lastUsed = new WeakMap();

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

/**
 * Shows the servers' new warnings about mentions that have notified nobody.
 * @param {Chat} chat
 * @param {import("../../model/model.js").Model} model
 */
export function showUnnotified(chat, model) {
  for (const { conversation: id, text, invitees } of model.unnotified.splice(0)) {
    const conversation = model.byId(id);
    const last = conversation && lastUsed.get(conversation);
    const remarks = last?.element.isConnected
      ? last
      : conversation && remarksOf(chat, conversation);
    if (remarks) remarks.add("untold", text, invitees);
    else warn(text);
  }
}

export class Remarks {
  element = h("div", { class: "remarks", role: "status" });
  #chat;
  #conversation;
  /** The people whom each remark offers to invite. @type {WeakMap<Element, string[]>} */
  #invitees = new WeakMap();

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
      this.add("answer", done);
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
    if (invitees.length > 0) this.#invitees.set(row, invitees);
    [...element.children].find((old) => old.firstChild?.isEqualNode(words))?.remove();
    element.append(row);
    if (element.children.length > MOST) element.firstElementChild?.remove();
    element.scrollTop = element.scrollHeight;
    const isHidden = !element.isConnected || element.closest("[inert], [hidden]");
    if (kind !== "answer" && isHidden) warn(`${this.#conversation.title}: ${text}`);
  }

  /** Removes the offers to invite people who have meanwhile been invited, or have joined. */
  refresh() {
    const isMember = (/** @type {string} */ name) =>
      [...this.#conversation.memberNames.values()].includes(name);
    for (const row of [...this.element.children])
      if (this.#invitees.get(row)?.every(isMember)) row.remove();
  }

  /**
   * Arranges for warnings about a message's mentions to appear here. Call this for each sent message.
   * @param {string} text
   */
  async checkMentions(text) {
    lastUsed.set(this.#conversation, this);
    if (this.#chat.model?.supports(Feature.THREADS)) return;
    const { warningOnOldServers } = await rarePart.load();
    const warning = await warningOnOldServers(this.#chat, this.#conversation, text);
    if (warning) this.add("untold", warning);
  }

  /**
   * @param {string} before
   * @param {string} after
   */
  async checkEdit(before, after) {
    lastUsed.set(this.#conversation, this);
    if (this.#chat.model?.supports(Feature.THREADS)) return;
    const { addsMention } = await rarePart.load();
    if (addsMention(this.#chat, before, after))
      this.add("untold", "An edit notifies nobody. Mention them in a new message.");
  }
}
