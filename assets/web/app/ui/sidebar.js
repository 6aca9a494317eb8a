// The list of conversations, with the user's account below it.

import { userKey } from "../protocol/bytes.js";
import { Notify } from "../protocol/codes.js";
import { openRare } from "./dialogs/rare.js";
import { showSwitcher } from "./dialogs/switcher.js";
import { IS_APPLE, arrange, h, spoken, update } from "./dom.js";
import { icon } from "./icons.js";
import { statusLine } from "./status.js";
import { avatar, button, counted, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

const LARGEST_BADGE = 99;

/**
 * Rooms by name, then people with the latest message first.
 * @param {Model} model
 * @param {string} openKey
 */
export function inOrder(model, openKey) {
  const all = [...model.conversations.values()].filter(
    (one) => !one.isClosed || one.key === openKey,
  );
  const rooms = all.filter(({ isRoom }) => isRoom).sort((a, b) => (a.title < b.title ? -1 : 1));
  return {
    rooms,
    people: all.filter(({ isRoom }) => !isRoom).sort((a, b) => b.lastAtMs - a.lastAtMs),
  };
}

export class Sidebar {
  #chat;
  #navigation;
  #title = h("span", { class: "cluster" });
  #rooms = h("ul", { "aria-labelledby": "rooms-heading" });
  #people = h("ul", { "aria-labelledby": "people-heading" });
  #offer = h("div", { class: "offer" });
  #account;
  /** @type {WeakMap<Conversation, {item: HTMLElement, opener: HTMLElement}>} */
  #items = new WeakMap();

  /**
   * @param {Chat} chat
   * @param {Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
    this.#account = h("button", {
      type: "button",
      class: "account",
      name: "account",
      click: () => openRare((rare) => rare.showAccount(chat)),
    });
    const shortcut = h("kbd", {}, IS_APPLE ? "⌘ K" : "Ctrl K");
    const click = () => showSwitcher(chat, navigation);
    const find = h(
      "button",
      { type: "button", class: "find", name: "find", click },
      icon("search"),
      "Find a room or person",
      shortcut,
    );
    const lists = [
      h("h2", { id: "rooms-heading" }, "Rooms"),
      this.#rooms,
      h("h2", { id: "people-heading" }, "People"),
      this.#people,
    ];
    const header = h("div", { class: "bar" }, h("img", { src: "/icon.svg", alt: "" }), this.#title);
    this.element = h(
      "nav",
      { "aria-label": "Conversations" },
      header,
      find,
      h("div", { class: "lists" }, ...lists),
      this.#offer,
      this.#account,
    );
  }

  /** @param {Model} model */
  draw(model) {
    const name = model.device.cluster?.name ?? "rustchat";
    update(this.#title, [name], () => [foreign(name)]);
    const { rooms, people } = inOrder(model, this.#chat.openKey);
    arrange(
      this.#rooms,
      rooms.map((one) => this.#item(model, one)),
    );
    arrange(
      this.#people,
      people.map((one) => this.#item(model, one)),
    );
    const mayAsk = "Notification" in window && Notification.permission === "default";
    const ask = () => Notification.requestPermission().then(() => this.#chat.onChange());
    update(this.#offer, [mayAsk], () => [
      mayAsk && button("Turn on notifications", ask, { class: "link-button" }),
    ]);
    const status = statusLine(this.#chat);
    update(this.#account, [model.myName, status, this.#chat.troubleSince], () => [
      avatar(model.myName, this.#chat.troubleSince === undefined),
      h("span", { class: "title" }, h("strong", {}, model.myName), h("small", {}, status)),
      icon("settings"),
      spoken("Account and devices"),
    ]);
  }

  /**
   * @param {Model} model
   * @param {Conversation} conversation
   */
  #item(model, conversation) {
    const { item, opener } = this.#items.get(conversation) ?? this.#newItem(conversation);
    const { key, title, room, other, mentions, isInvitation } = conversation;
    const unread = room?.notify === Notify.NOTHING ? 0 : conversation.unread;
    const isOpen = key === this.#chat.openKey;
    const isOnline = model.people.online.has(userKey(other));
    const hasDraft = !isOpen && this.#chat.drafts.of(key).isWaiting;
    const isUrgent = conversation.alerts > 0;
    const count = (/** @type {number} */ n) =>
      n > LARGEST_BADGE ? `${LARGEST_BADGE}+` : String(n);
    const news = mentions > 0 ? `@${count(mentions)}` : unread > 0 && count(unread);
    const badge = isInvitation ? "invited" : news;
    const words = [
      isOnline && "online",
      isInvitation && "invited",
      hasDraft && "draft",
      unread > 0 && `${unread} unread`,
      !isInvitation && mentions > 0 && counted(mentions, "mention"),
    ].filter(Boolean);
    update(opener, [title, words, isOpen, isUrgent, room?.private], () => {
      opener.setAttribute("name", title);
      opener.classList.toggle("unread", Boolean(badge));
      opener.ariaCurrent = isOpen ? "page" : null;
      return [
        other ? avatar(title, isOnline) : icon(room?.private ? "lock" : "room"),
        foreign(title.replace(/^#/, "")),
        hasDraft && icon("edit"),
        badge &&
          h("span", { class: isUrgent ? "badge urgent" : "badge", "aria-hidden": "true" }, badge),
        spoken(words.map((word) => `, ${word}`).join("")),
      ];
    });
    return item;
  }

  /** @param {Conversation} conversation */
  #newItem(conversation) {
    const click = () => this.#navigation.open(conversation.key);
    const opener = h("button", { type: "button", click });
    const parts = { item: h("li", {}, opener), opener };
    this.#items.set(conversation, parts);
    return parts;
  }
}
