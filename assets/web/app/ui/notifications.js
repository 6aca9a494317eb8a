// Tells the user of messages while the page is open but not looked at.

import { applyMutes, followMutes } from "../model/bookmarks.js";
import { rarePart } from "../parts.js";
import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { announce } from "./notices.js";
import { excerpt } from "./text.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */

/** Another tab or device may mark the message as read meanwhile. */
const DELAY_MS = 500;

/**
 * Phones show only the notifications of a service worker. Chromium forgets one if it lists them
 * while that is being shown, so the calls take turns.
 * @param {(registration: ServiceWorkerRegistration) => Promise<void>} call
 */
export async function inTurn(call) {
  await navigator.locks.request("notifications", () => navigator.serviceWorker.ready.then(call));
}

/** Of several tabs, one notifies. @param {Chat} chat */
export const mayNotify = ({ client }) =>
  "Notification" in window && Notification.permission === "granted" && client.isLeader;

export class Notifications {
  #chat;
  /** The latest message of each conversation whose notification is due. @type {Map<Conversation, Message>} */
  #due = new Map();
  /** @type {Map<Conversation, Message>} */
  #shown = new Map();

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    followMutes(chat);
    applyMutes(chat);
  }

  /**
   * @param {Conversation} conversation
   * @param {Message} message
   */
  onNews(conversation, message) {
    const shown = this.#shown.get(conversation);
    if (
      message.kind === Kind.EDIT &&
      message.refersTo &&
      messageKey(message.refersTo) === shown?.key
    )
      void this.#close(conversation);
    if (message.kind !== Kind.TEXT || message.senderKey === this.#chat.model?.me) return;
    const isAlert = conversation.isAlert(message.seq);
    if (isAlert || conversation === this.#chat.open)
      announce(`${this.#title(conversation, message)}: ${excerpt(message)}`);
    if (!isAlert) return;
    if (!this.#due.has(conversation)) setTimeout(() => void this.#show(conversation), DELAY_MS);
    this.#due.set(conversation, message);
  }

  /** These urgent messages have notifications of their own. */
  get #calls() {
    return rarePart.exports?.awaitingMe(this.#chat) ?? [];
  }

  /** Updates the title, and withdraws notifications of messages that are read or deleted. */
  draw() {
    applyMutes(this.#chat);
    const { model, open } = this.#chat;
    const alerts = [...(model?.conversations.values() ?? [])].reduce(
      (sum, one) => sum + one.alerts,
      0,
    );
    const call = this.#calls.at(0);
    const title =
      (call ? `${call.word} · ` : "") +
      (alerts > 0 ? `(${alerts}) ` : "") +
      [open?.title, model?.device.cluster?.name ?? "rustchat"].filter(Boolean).join(" · ");
    if (title !== document.title) {
      document.title = title;
      if ("setAppBadge" in navigator) navigator.setAppBadge(alerts).catch(() => {});
    }
    for (const [conversation, { seq }] of this.#shown) {
      if (!conversation.isAlert(seq) || model?.conversations.get(conversation.key) !== conversation)
        void this.#close(conversation);
    }
  }

  /**
   * @param {Conversation} conversation
   * @param {Message} message
   */
  #title(conversation, { senderKey, senderName }) {
    const name = this.#chat.model?.nameOf(conversation, senderKey, senderName) ?? "";
    return conversation.isRoom ? `${name} in ${conversation.title}` : name;
  }

  /** @param {Conversation} conversation */
  async #show(conversation) {
    const message = this.#due.get(conversation);
    this.#due.delete(conversation);
    if (!message || !mayNotify(this.#chat) || !conversation.isAlert(message.seq)) return;
    if (this.#calls.some((call) => call.conversation === conversation && call.seq === message.seq))
      return;
    this.#shown.set(conversation, message);
    const title = this.#title(conversation, message);
    const options = {
      body: excerpt(message),
      tag: conversation.key,
      icon: "/icon.png",
      renotify: true,
    };
    await inTurn((registration) => registration.showNotification(title, options));
  }

  /** @param {Conversation} conversation */
  async #close(conversation) {
    this.#shown.delete(conversation);
    await inTurn(async (registration) => {
      for (const notification of await registration.getNotifications({ tag: conversation.key }))
        notification.close();
    });
  }
}
