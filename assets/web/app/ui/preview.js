// Opens rooms that the user has not joined, and says that they are only read, or why they cannot be.

import { Preview, UnjoinedRoom, roomIdOf } from "../model/preview.js";
import { h } from "./dom.js";
import { iconButton } from "./icons.js";
import { attempt } from "./notices.js";
import { render } from "./render.js";
import { button, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Denial } from "../model/preview.js" */
/** @import { Navigation } from "./navigation.js" */

/** @type {Record<Denial, string>} */
const DENIALS = {
  private: "This room is private, or was deleted. If it is private, ask a member to invite you.",
  "no history": "Only members can read this room. Joining may not show its earlier messages.",
  banned: "You are banned from this room, so you cannot read it.",
  "old server":
    "This server cannot show rooms that you have not joined. Ask your administrator to upgrade it.",
};

/** @param {() => unknown} join */
const joinButton = (join) => button("Join", join, { class: "button primary" });

/**
 * Draws the notice that takes the place of the composer.
 * @param {HTMLElement} element
 * @param {Chat} chat
 * @param {Conversation} room
 */
export function drawPreviewNotice(element, chat, room) {
  if (!(room instanceof UnjoinedRoom)) return;
  const { id = 0n, title, isArchived } = room;
  const problem = chat.status.server ? room.problem : "No server answers.";
  const props = {
    text: isArchived
      ? `${title} is archived. You can read it, but not join it.`
      : `You have not joined ${title}. Join it to write and to get notifications.`,
    caveat: problem && `Newer messages may be missing. ${problem}`,
    join: !isArchived && (() => attempt(() => chat.join(id))),
  };
  render(element, props, ({ text, caveat, join }) => [
    caveat && h("p", { class: "preview-caveat", role: "status" }, foreign(caveat)),
    h("p", {}, foreign(text)),
    join && joinButton(join),
  ]);
}

/** Previews the open room for as long as the user is not in it. */
export class Previews {
  #chat;
  #navigation;
  /** @type {Preview | undefined} */
  #preview;
  /** The key of the open conversation, if it was last shown with the user in it. */
  #joinedKey = "";
  #header = h("header", { class: "bar" });
  #notice = h("div", { class: "closed alone", role: "status" });
  #element = h(
    "div",
    { class: "panes" },
    h("div", { class: "conversation" }, this.#header, this.#notice),
  );

  /**
   * @param {Chat} chat
   * @param {Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
  }

  /**
   * Call this before `chat.open` is drawn. Returns the element to show while that is missing.
   * @param {Model} model
   */
  draw(model) {
    const { openKey } = this.#chat;
    const isJoined = model.conversations.has(openKey);
    if (isJoined) this.#joinedKey = openKey;
    else if (openKey !== this.#joinedKey || model.preview) this.#joinedKey = "";
    const id = isJoined ? undefined : roomIdOf(openKey);
    if (id !== this.#preview?.id) {
      this.close();
      if (id) this.#preview = new Preview(this.#chat, model, id);
    }
    const preview = this.#preview;
    preview?.update(!document.hidden);
    // The shell itself tells users that they are no longer in a room.
    if (!preview || model.preview || this.#joinedKey) return undefined;
    this.#drawPlaceholder(preview);
    return this.#element;
  }

  close() {
    this.#preview?.close();
    this.#preview = undefined;
  }

  /** @param {Preview} preview */
  #drawPlaceholder({ id, title, denial, problem }) {
    const chat = this.#chat;
    const header = {
      title: title || (denial ? "You are not in this conversation" : "Room"),
      close: () => this.#navigation.close(),
    };
    render(this.#header, header, ({ title, close }) => [
      iconButton("back", "All conversations", close),
      h("div", { class: "title" }, h("h1", {}, foreign(title))),
    ]);
    const waiting = chat.status.server
      ? problem || "Loading…"
      : "The room opens as soon as a server answers.";
    const notice = {
      text: denial ? DENIALS[denial] : waiting,
      join: denial === "no history" && (() => attempt(() => chat.join(id))),
    };
    render(this.#notice, notice, ({ text, join }) => [
      h("p", {}, foreign(text)),
      join && joinButton(join),
    ]);
  }
}
