// The list of conversations, with the user's account below it.

import { rarePart } from "../parts.js";
import { ConversationList } from "./conversation-list.js";
import { openRare } from "./dialogs/rare.js";
import { showSwitcher } from "./dialogs/switcher.js";
import { IS_APPLE, h, spoken } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { tally } from "./list-row.js";
import { menuButton } from "./menu.js";
import { render } from "./render.js";
import { statusLine } from "./status.js";
import { avatar, button, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

const MENTIONS = "Mentions and replies";

export class Sidebar {
  #chat;
  #title = h("span", { class: "cluster" });
  #mentions;
  #offer = h("div", { class: "offer" });
  #account;

  /**
   * @param {Chat} chat
   * @param {Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.list = new ConversationList(chat, navigation);
    this.#mentions = h("button", {
      type: "button",
      class: "entry",
      name: MENTIONS,
      click: () => openRare((rare) => rare.showMentions(chat, navigation)),
    });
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
    const menu = menuButton("Options of the list", (anchor) =>
      openRare((rare) => rare.showListMenu(chat, navigation, anchor)),
    );
    menu.name = menu.title;
    const header = h(
      "div",
      { class: "bar" },
      h("img", { src: "/icon.svg", alt: "" }),
      this.#title,
      menu,
    );
    this.element = h(
      "nav",
      { "aria-label": "Conversations" },
      header,
      find,
      this.#mentions,
      this.list.element,
      this.#offer,
      this.#account,
    );
  }

  /** @param {Model} model */
  draw(model) {
    const chat = this.#chat;
    const name = model.device.cluster?.name ?? "rustchat";
    render(this.#title, { name }, ({ name }) => [foreign(name)]);
    const count = [...model.conversations.values()]
      .filter(({ isRoom, mustJoin }) => isRoom && !mustJoin)
      .reduce((sum, { mentions }) => sum + mentions, 0);
    render(this.#mentions, { count }, ({ count }) => [
      icon("mention"),
      MENTIONS,
      tally(count, false),
    ]);
    const mayAsk =
      !chat.push?.isWanted && "Notification" in window && Notification.permission === "default";
    const ask = () => Notification.requestPermission().then(() => chat.onChange());
    const offer = rarePart.exports?.pushOffer(chat);
    render(this.#offer, { mayAsk, ask, offer }, ({ mayAsk, ask, offer }) => [
      offer
        ? button(offer.label, offer.open, { class: "link-button" })
        : mayAsk && button("Turn on notifications", ask, { class: "link-button" }),
      offer?.decline && iconButton("close", "No, thanks", offer.decline),
    ]);
    const account = {
      name: model.myName,
      status: statusLine(chat),
      isWell: chat.troubleSince === undefined,
    };
    render(this.#account, account, ({ name, status, isWell }) => [
      avatar(name, isWell),
      h("span", { class: "title" }, h("strong", {}, name), h("small", {}, status)),
      icon("settings"),
      spoken("Account and devices"),
    ]);
    this.list.draw();
  }
}
