// The bar above a conversation, and its newest pin.

import { alertsIn } from "../model/sections.js";
import { userKey } from "../protocol/bytes.js";
import { openRare } from "./dialogs/rare.js";
import { h, spoken } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { tally } from "./list-row.js";
import { menuButton } from "./menu.js";
import { fullTitle, namesOf, presenceOf } from "./person.js";
import { render } from "./render.js";
import { TextView, excerpt, excerptElement } from "./text.js";
import { avatar, foreign } from "./widgets.js";

/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

export class ConversationHeader {
  element = h("header", { class: "bar" });
  pin = h("div", { class: "pin" });
  #context;
  /** It draws itself, so that a new message replaces no button under a finger. */
  #elsewhere = h("span", { class: "elsewhere" });
  #topic = new TextView("p");

  /** @param {Pick<Context, "chat" | "conversation" | "navigation" | "jumpTo">} context */
  constructor(context) {
    this.#context = context;
    this.#topic.element.addEventListener("click", ({ target }) => {
      const isLink = target instanceof Element && target.closest("a, button");
      if (!isLink && getSelection()?.type !== "Range") this.#showTopic();
    });
  }

  /** @param {Model} model */
  draw(model) {
    const { room, name } = this.#context.conversation;
    this.#topic.draw({ text: room?.topic ?? "", author: name, isLine: true });
    render(this.element, this.props(model), barView);
    const count = alertsIn([...model.conversations.values()]) - this.#context.conversation.alerts;
    render(this.#elsewhere, { count }, ({ count }) => [tally(count)]);
    this.#drawPin(model);
  }

  /** @param {Model} model */
  props(model) {
    const { chat, conversation, navigation } = this.#context;
    const { room, title, other, details } = conversation;
    const user = userKey(other);
    const { fullName } = namesOf(model, conversation, { senderKey: user });
    const about = [fullName && title, chat.status.server && presenceOf(model, user)];
    return {
      title: fullName || fullTitle(model, conversation),
      person: other && {
        login: title,
        isOnline: model.people.online.has(user),
        about: about.filter(Boolean).join(" · "),
      },
      topic: Boolean(room?.topic) && this.#topic.element,
      isPrivate: room?.private && !conversation.isGroup,
      members: !conversation.isPreview && room?.members.toLocaleString(),
      pins: details?.pins.length ?? 0,
      elsewhere: this.#elsewhere,
      close: () => navigation.close(),
      showTopic: () => this.#showTopic(),
      showPins: () => openRare((rare) => rare.showPins(chat, conversation, navigation)),
      showRoom: () => openRare((rare) => rare.showRoom(chat, conversation, navigation)),
      showMenu: (/** @type {Element} */ anchor) =>
        openRare((rare) => rare.showConversationMenu(chat, conversation, navigation, anchor)),
      showSearch: () => openRare((rare) => rare.showSearch(chat, navigation)),
    };
  }

  #showTopic() {
    openRare((rare) => rare.showTopic(this.#context));
  }

  /** @param {Model} model */
  #drawPin(model) {
    const { conversation, jumpTo } = this.#context;
    const id = conversation.details?.pins.at(-1)?.message;
    const message = id && conversation.timeline?.find(id);
    const text = message && `${namesOf(model, conversation, message).login}: ${excerpt(message)}`;
    const click = () => message && jumpTo(message.seq);
    render(this.pin, { text, click }, ({ text, click }) => [
      text &&
        h(
          "button",
          { type: "button", click },
          icon("pin"),
          spoken("Pinned: "),
          excerptElement(text),
        ),
    ]);
  }
}

/** @param {ReturnType<ConversationHeader["props"]>} props */
function barView(props) {
  const { title, person, topic, isPrivate, members, pins } = props;
  const back = iconButton("back", "All conversations", props.close, props.elsewhere);
  const menu = menuButton("Options of this conversation", props.showMenu);
  menu.name = "menu";
  const name = [foreign(title), isPrivate && icon("lock"), isPrivate && spoken("private")];
  const opener = {
    type: "button",
    name: "whole topic",
    title: "Show the topic",
    click: props.showTopic,
  };
  const heading = h("h1", {}, ...(topic ? [h("button", opener, ...name, icon("next"))] : name));
  return [
    back,
    person && avatar(person.login, person.isOnline),
    h("div", { class: "title" }, heading, person ? h("p", {}, foreign(person.about)) : topic),
    pins > 0 && iconButton("pin", "Pinned messages", props.showPins, String(pins)),
    members && iconButton("people", "Members and settings", props.showRoom, members),
    iconButton("search", "Search", props.showSearch),
    menu,
  ];
}
