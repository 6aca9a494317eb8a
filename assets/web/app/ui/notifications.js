// Tells the user of messages while the page is open but not looked at.

import { applyMutes, followMutes } from "../model/bookmarks.js";
import { refreshTeamsOnMention } from "../model/teams.js";
import { rarePart } from "../parts.js";
import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { messageFragment } from "../text/message-link.js";
import { isWatched } from "./attention.js";
import { delayInWords } from "./delay.js";
import { IS_IOS } from "./dom.js";
import { announce } from "./notices.js";
import { excerpt } from "./text.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */

/** Another tab or device may mark the message as read meanwhile. */
const DELAY_MS = 500;
/** A push of the same message within this time is a twin. The service worker has the same time. */
const TWIN_MS = 45_000;
/** Within this time after an alert has sounded, the conversation's next alerts replace it silently. */
const STORM_MS = 30_000;
const CONVERSATION_TAG = /^(room|user)-/;

/**
 * Phones show only the notifications of a service worker. Chromium forgets one if it lists them
 * while that is being shown, so the calls take turns.
 * @param {(registration: ServiceWorkerRegistration) => Promise<void>} call
 */
export async function inTurn(call) {
  await navigator.locks.request("notifications", () => navigator.serviceWorker.ready.then(call));
}

/**
 * The page notifies even with push on, since push needs the internet. Only the earlier one rings.
 * @param {string} title
 * @param {import("../text/message-link.js").MessageLink} link
 * @param {NotificationOptions} options
 */
export const notify = (title, link, options) =>
  inTurn(async (registration) => {
    const data = { fragment: messageFragment(link), pageMs: Date.now() };
    const last = (await registration.getNotifications({ tag: options.tag })).at(-1)?.data;
    if (last?.fragment === data.fragment && Math.abs(data.pageMs - last.pushMs) < TWIN_MS) return;
    const all = { ...options, data, icon: "/icon.png", renotify: !options.silent };
    await registration.showNotification(title, all);
  });

/**
 * Of several tabs, one notifies. iOS merges no notifications, and runs only a page that is in view.
 * @param {Chat} chat
 */
export const mayNotify = ({ client, push }) =>
  "Notification" in window &&
  Notification.permission === "granted" &&
  client.isLeader &&
  !(IS_IOS && push?.isWorking);

export class Notifications {
  #chat;
  /** The latest message of each conversation whose notification is due. @type {Map<Conversation, Message>} */
  #due = new Map();
  /** @type {Map<Conversation, Message>} */
  #shown = new Map();
  /** The conversations that had alerts when pushes were last withdrawn. @type {string | undefined} */
  #alerted;
  /** When an alert last sounded. @type {WeakMap<Conversation, number>} */
  #soundedAt = new WeakMap();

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
    // The mention that prompted an invitation says more than the invitation itself.
    const isInvitation =
      message.seq === conversation.room?.invitation?.seq && !this.#due.has(conversation);
    if (message.kind !== Kind.TEXT && !isInvitation) return;
    if (message.senderKey === this.#chat.model?.me) return;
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
    const { model, open } = this.#chat;
    refreshTeamsOnMention(this.#chat);
    rarePart.exports?.saveSeenMentions(this.#chat);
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
    this.#withdrawPushes();
  }

  /** Pushes may have come while the page was closed. */
  #withdrawPushes() {
    const { model, troubleSince, push } = this.#chat;
    // A server that is cut off does not know of messages that the others have pushed.
    if (!model || !push?.isWanted || troubleSince !== undefined) {
      this.#alerted = undefined;
      return;
    }
    const hasAlerts = (/** @type {string} */ key) => model.conversations.get(key)?.alerts;
    const alerted = [...model.conversations.keys()].filter(hasAlerts).join();
    if (alerted === this.#alerted) return;
    this.#alerted = alerted;
    void inTurn(async (registration) => {
      for (const shown of await registration.getNotifications())
        if (CONVERSATION_TAG.test(shown.tag) && !hasAlerts(shown.tag)) shown.close();
    });
  }

  /**
   * @param {Conversation} conversation
   * @param {Message} message
   */
  #title(conversation, { kind, senderKey, senderName }) {
    const { title, isGroup, invitedInWords } = conversation;
    if (invitedInWords && kind === Kind.NOTE)
      return `${invitedInWords} to ${isGroup ? "a group with " : ""}${title}`;
    const name = this.#chat.model?.nameOf(conversation, senderKey, senderName) ?? "";
    return conversation.describeSender(name);
  }

  /** @param {Conversation} conversation */
  async #show(conversation) {
    const message = this.#due.get(conversation);
    this.#due.delete(conversation);
    if (!message || !mayNotify(this.#chat) || !conversation.isAlert(message.seq)) return;
    if (this.#calls.some((call) => call.conversation === conversation && call.seq === message.seq))
      return;
    if (message.seq <= conversation.displayed && isWatched()) return;
    const { metadata } = message;
    const mayBeStorm = Boolean(metadata?.alerts.length) || metadata?.urgency !== undefined;
    const silent =
      mayBeStorm && performance.now() - (this.#soundedAt.get(conversation) ?? -Infinity) < STORM_MS;
    if (mayBeStorm && !silent) this.#soundedAt.set(conversation, performance.now());
    this.#shown.set(conversation, message);
    const title = this.#title(conversation, message);
    const link = { id: message.id, conversation: conversation.id };
    const delay = delayInWords(message);
    const text = (delay && `(${delay}) `) + excerpt(message);
    const body = message.kind === Kind.NOTE ? conversation.room?.topic : text;
    await notify(title, link, { body, tag: conversation.key, silent });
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
