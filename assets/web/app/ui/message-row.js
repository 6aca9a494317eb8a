// One message in the timeline.

import { Kind } from "../protocol/codes.js";
import { fileLine } from "../text/file-line.js";
import { noteInWords } from "../text/notes.js";
import { printable } from "../text/printable.js";
import { Attachment } from "./attachment.js";
import { h, spoken, update } from "./dom.js";
import { icon, iconButton } from "./icons.js";
import { ACTION_MODIFIER, actionsFor, isPinned, runAction } from "./message-actions.js";
import { attempt } from "./notices.js";
import { excerpt, richText } from "./text.js";
import { avatar, foreign, time, zoneOffset } from "./widgets.js";

/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

const ACTION = "/me ";
const MOST_REACTIONS = 30;

export class MessageRow {
  #context;
  #content = h("div", { class: "content" });
  #toolbar = h("div", { class: "actions", role: "group", "aria-label": "Actions" });
  /** @type {Attachment | undefined} */
  attachment;

  /**
   * @param {Context} context
   * @param {Message} message
   */
  constructor(context, message) {
    this.#context = context;
    this.message = message;
    this.element = h(
      "article",
      { class: "message", tabindex: -1, "data-seq": String(message.seq) },
      this.#content,
      this.#toolbar,
    );
    // Most rows never need their buttons.
    for (const name of ["pointerenter", "focusin"])
      this.element.addEventListener(name, () => this.#drawToolbar());
  }

  /**
   * @param {Model} model
   * @param {Message} message It may have been read again.
   * @param {boolean} isContinuation The message before has the same sender.
   */
  draw(model, message, isContinuation) {
    const { conversation } = this.#context;
    this.message = message;
    const name = model.nameOf(conversation, message.senderKey, message.senderName);
    const isReply = message.kind === Kind.TEXT && message.refersTo !== undefined;
    const quote = isReply ? this.#quoteText(model) : "";
    const pinned = isPinned(conversation, message);
    const isSeen = message.senderKey === model.me && message.seq === conversation.readByOther;
    const { classList } = this.element;
    classList.toggle("continuation", isContinuation && !isReply && !pinned);
    classList.toggle("note", message.kind === Kind.NOTE);
    classList.toggle(
      "mentions",
      !message.isDeleted && Boolean(conversation.details?.mentions.includes(message.seq)),
    );
    const person = model.people.byKey.get(message.senderKey);
    const changes = [...message.changes].map(
      ([key, { senderKey }]) => key + model.nameOf(conversation, senderKey),
    );
    const people = [name, person?.fullName, person?.bot, model.myName];
    const state = [people, message.kind, quote, pinned, isSeen, zoneOffset(message.atMs), changes];
    update(this.#content, state, () => {
      if (message.kind === Kind.NOTE) {
        return [
          h(
            "p",
            {},
            foreign(`${name} ${noteInWords(message.text)}`),
            " · ",
            time(message.atMs, "clock"),
          ),
        ];
      }
      const tags = [person?.bot && "bot", pinned && "pinned"].map(
        (tag) => tag && h("span", { class: "tag" }, tag),
      );
      const author = h(
        "strong",
        { title: person?.fullName && printable(person.fullName) },
        foreign(name),
      );
      const head = h("div", { class: "head" }, author, time(message.atMs, "clock"), ...tags);
      return [
        avatar(name),
        head,
        isReply && this.#quote(quote),
        ...this.#body(model, name),
        isSeen && h("small", { class: "seen" }, "Seen"),
      ];
    });
    if (this.#toolbar.hasChildNodes()) this.#drawToolbar();
  }

  #drawToolbar() {
    const actions = actionsFor(this.#context, this.message);
    update(
      this.#toolbar,
      actions.map(({ label }) => label),
      () =>
        actions.map(({ icon, label, key }) => {
          const run = () => runAction(this.#context, this.message, key);
          return iconButton(icon, `${label} (${ACTION_MODIFIER} ${key.toUpperCase()})`, run);
        }),
    );
  }

  get #quoted() {
    const { refersTo } = this.message;
    return refersTo && this.#context.conversation.timeline?.find(refersTo);
  }

  /** @param {Model} model */
  #quoteText(model) {
    const quoted = this.#quoted;
    if (!quoted) return "an earlier message";
    return `${model.nameOf(this.#context.conversation, quoted.senderKey, quoted.senderName)}: ${excerpt(quoted)}`;
  }

  /** @param {string} text */
  #quote(text) {
    const click = () => this.#quoted && this.#context.jumpTo(this.#quoted.seq);
    return h(
      "button",
      { type: "button", class: "quoted", name: "quoted", click },
      icon("reply"),
      spoken("In reply to "),
      foreign(text),
    );
  }

  /**
   * @param {Model} model
   * @param {string} name
   */
  #body(model, name) {
    const { message } = this;
    if (message.kind !== Kind.TEXT) {
      this.attachment?.dispose();
      this.attachment = undefined;
      return [h("p", { class: "faint" }, message.isDeleted ? "(deleted)" : "(not a text)")];
    }
    const file = fileLine(message.text);
    if (file) this.attachment ??= new Attachment(this.#context.chat, message.id, file);
    const caption = file?.caption ?? message.text;
    const isAction = caption.startsWith(ACTION);
    const blocks = caption
      ? richText(isAction ? `${name} ${caption.slice(ACTION.length)}` : caption, model.myName)
      : [];
    const text = h("div", { class: isAction ? "text italic" : "text" }, ...blocks);
    if (message.lastEdit)
      (text.querySelector("p:last-child") ?? text).append(
        h("small", { class: "faint" }, " (edited)"),
      );
    return [text, this.attachment?.element, this.#reactions(model)];
  }

  /** @param {Model} model */
  #reactions(model) {
    const { chat, conversation } = this.#context;
    const chips = [...this.message.reactions].slice(0, MOST_REACTIONS).map(([key, same]) => {
      const names = new Map(
        same.map((one) => [
          one.senderKey,
          model.nameOf(conversation, one.senderKey, one.senderName),
        ]),
      );
      const { written } = same[0];
      const click = () => attempt(() => chat.toggleReaction(conversation, this.message, written));
      const title = printable([...names.values()].join(", "));
      const attributes = {
        type: "button",
        name: `reaction ${key}`,
        "aria-pressed": String(names.has(model.me)),
        title,
        click,
      };
      return h("button", attributes, foreign(written), " ", h("b", {}, String(names.size)));
    });
    return chips.length > 0 && h("div", { class: "reactions" }, ...chips);
  }
}
