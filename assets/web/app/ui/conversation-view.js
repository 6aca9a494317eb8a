// An open conversation: its header, its newest pin, its messages and its input.

import { userKey } from "../protocol/bytes.js";
import { Kind, Role } from "../protocol/codes.js";
import { Composer } from "./composer.js";
import { openRare } from "./dialogs/rare.js";
import { h, isComposing, spoken, update } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { attempt } from "./notices.js";
import { excerpt } from "./text.js";
import { TimelineView } from "./timeline-view.js";
import { avatar, button, counted, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

export class ConversationView {
  #chat;
  #navigation;
  #header = h("header", { class: "bar" });
  #pin = h("div", { class: "pin" });
  #writers = h("div", { class: "writers" });
  #notice = h("div", { class: "closed" });
  /** The seq of the last note before the members were counted. */
  #countedAt = 0n;
  #isCounting = false;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Navigation} navigation
   */
  constructor(chat, conversation, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
    this.conversation = conversation;
    const composer = (this.composer = new Composer(chat, conversation, navigation));
    const timeline = (this.timeline = new TimelineView({
      chat,
      conversation,
      compose: composer.compose.bind(composer),
    }));
    composer.onSent = () => timeline.position.showEnd();
    composer.onSelectLast = () => timeline.selectLast();
    const parts = [
      this.#header,
      this.#pin,
      timeline.element,
      this.#writers,
      this.#notice,
      composer.element,
    ];
    this.element = h("div", { class: "conversation" }, ...parts);
    this.element.addEventListener("keydown", (event) => this.#onKey(event));
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { input } = this.composer;
    if (event.key === "Escape") input.focus();
    const pages = { PageUp: -1, PageDown: 1 }[event.key];
    const isInLongText = event.target === input && input.scrollHeight > input.clientHeight + 1;
    if (!pages || event.ctrlKey || isComposing(event) || isInLongText) return;
    event.preventDefault();
    this.timeline.scrollBy(pages);
  }

  /** @param {Model} model */
  draw(model) {
    const { room, isInvitation } = this.conversation;
    void this.#countMembers();
    this.#drawHeader(model);
    this.#drawPin(model);
    this.#drawWriters(model);
    update(this.#notice, [isInvitation, room?.archived], () => {
      if (isInvitation) return this.#invitation();
      return [room?.archived && h("p", {}, "This room is archived. It can only be read.")];
    });
    this.composer.element.hidden = isInvitation || Boolean(room?.archived);
    this.timeline.element.hidden = isInvitation;
    this.composer.draw();
    if (!isInvitation) this.timeline.draw(model);
  }

  /** In a large room, only a note tells that somebody has come or gone. */
  async #countMembers() {
    const { id, title, room, timeline } = this.conversation;
    const note = timeline?.messages.findLast(({ kind }) => kind === Kind.NOTE);
    if (!room || !note || note.seq <= this.#countedAt || this.#isCounting) return;
    this.#countedAt = note.seq;
    this.#isCounting = true;
    // If this fails, the next session brings the number.
    const answer = await this.#chat.client
      .request({ rooms: { search: title.slice(1) } })
      .catch(() => undefined);
    room.members =
      answer?.roomList?.rooms.find((one) => one.id === id)?.room?.members ?? room.members;
    this.#isCounting = false;
    this.#chat.onChange();
  }

  #invitation() {
    const { id = 0n, title } = this.conversation;
    const accept = () => attempt(() => this.#chat.join(id));
    const decline = () => attempt(() => this.#chat.changeRoom(id, { role: { role: Role.NONE } }));
    return [
      h("p", {}, `You are invited to ${title}.`),
      button("Join", accept, { class: "button primary" }),
      button("Decline", decline),
    ];
  }

  /** @param {Model} model */
  #drawHeader(model) {
    const chat = this.#chat;
    const { conversation } = this;
    const { room, title, other, details } = conversation;
    const person = model.people.byKey.get(userKey(other));
    const isOnline = model.people.online.has(userKey(other));
    const presence = person?.away ? `away: ${person.away}` : isOnline ? "online" : "offline";
    const about = other
      ? [person?.fullName, presence].filter(Boolean).join(" · ")
      : (room?.topic ?? "");
    const pins = details?.pins.length ?? 0;
    const elsewhere = [...model.conversations.values()].some(
      (one) => one !== conversation && one.alerts > 0,
    );
    update(
      this.#header,
      [title, about, isOnline, room?.private, room?.members, pins, elsewhere],
      () => {
        const back = iconButton("back", "All conversations", () => this.#navigation.close());
        back.classList.toggle("has-news", elsewhere);
        const search = () => openRare((rare) => rare.showSearch(chat, this.#navigation));
        return [
          back,
          other && avatar(title, isOnline),
          h(
            "div",
            { class: "title" },
            h(
              "h1",
              {},
              foreign(title),
              room?.private && icon("lock"),
              room?.private && spoken("private"),
            ),
            about !== "" && h("p", { title: about }, foreign(about)),
          ),
          pins > 0 &&
            iconButton(
              "pin",
              "Pinned messages",
              () => openRare((rare) => rare.showPins(chat, conversation, this.#navigation)),
              String(pins),
            ),
          room &&
            iconButton(
              "people",
              "Members and settings",
              () => openRare((rare) => rare.showRoom(chat, conversation, this.#navigation)),
              room.members.toLocaleString(),
            ),
          iconButton("search", "Search", search),
        ];
      },
    );
  }

  /** @param {Model} model */
  #drawPin(model) {
    const { conversation } = this;
    const pin = conversation.details?.pins.at(-1);
    const message = pin?.message && conversation.timeline?.find(pin.message);
    const text =
      message &&
      `${model.nameOf(conversation, message.senderKey, message.senderName)}: ${excerpt(message)}`;
    const click = () => message && this.timeline.position.goTo({ seq: message.seq });
    update(this.#pin, [text, pin?.seq], () => [
      text &&
        h("button", { type: "button", click }, icon("pin"), spoken("Pinned: "), foreign(text)),
    ]);
  }

  /** @param {Model} model */
  #drawWriters(model) {
    const writers = model.people.writers(this.conversation.id).filter((user) => user !== model.me);
    const names = writers.map((user) => model.nameOf(this.conversation, user, "somebody"));
    const who = names.length > 3 ? counted(names.length, "member") : names.join(", ");
    const text = names.length === 0 ? "" : `${who} ${names.length === 1 ? "is" : "are"} writing…`;
    update(this.#writers, [text], () => [foreign(text)]);
  }
}
