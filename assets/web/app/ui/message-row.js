// One message in a list. Each part draws itself, so a reaction leaves a selection in the text alone.

import { awayUntil } from "../model/away.js";
import { mayWrite } from "../model/member-rights.js";
import { continuationOf, noteOf } from "../model/outcomes.js";
import { ownNames } from "../model/teams.js";
import { rarePart } from "../parts.js";
import { Kind } from "../protocol/codes.js";
import { labelsIn } from "../text/alert-labels.js";
import { fileLine } from "../text/file-line.js";
import { mentionsIn } from "../text/mention-spans.js";
import { isOutcome, noteInWords } from "../text/notes.js";
import { withoutColours } from "../text/printable.js";
import { Attachment } from "./attachment.js";
import { delayInWords } from "./delay.js";
import { openRare } from "./dialogs/rare.js";
import { arrange, h } from "./dom.js";
import { drawToolbar, isPinned } from "./message-actions.js";
import {
  headView,
  quoteProps,
  quoteView,
  reactionsOf,
  reactionsView,
  repliesProps,
  repliesView,
  withSubject,
} from "./message-parts.js";
import { attempt } from "./notices.js";
import { namesOf } from "./person.js";
import { render } from "./render.js";
import { TextView, excerpt, urgencyOf } from "./text.js";
import { foreign, time } from "./widgets.js";

/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */
/** @import { Names } from "./person.js" */

export class MessageRow {
  #context;
  #head = h("div", { class: "head" });
  #quote = h("div");
  #text = new TextView();
  /** Stands in the place of the text for a note or a deleted message. */
  #notice = h("p", { class: "faint" });
  #answers = h("div", { class: "answers" });
  #reactions = h("div");
  #replies = h("div");
  #seen = h("small", { class: "seen" }, "Seen");
  #toolbar = h("div", { class: "actions", role: "group", "aria-label": "Actions" });
  #track = h("div", { class: "actions-track" }, this.#toolbar);
  /** @type {Attachment | undefined} */
  attachment;

  /**
   * @param {Context} context
   * @param {Message} message
   */
  constructor(context, message) {
    this.#context = context;
    this.message = message;
    this.element = h("article", {
      class: "message",
      tabindex: -1,
      "data-seq": String(message.seq),
    });
    // Most rows never need their buttons.
    for (const name of ["pointerenter", "focusin"])
      this.element.addEventListener(name, () => drawToolbar(this.#toolbar, context, this.message));
  }

  /**
   * @param {Model} model
   * @param {Message} message It may have been read again.
   * @param {boolean} isContinuation It shares the head of the message before.
   */
  draw(model, message, isContinuation) {
    const context = this.#context;
    const { conversation } = context;
    const { classList } = this.element;
    const { atMs, seq, senderKey } = (this.message = message);
    const names = namesOf(model, conversation, message);
    const note = noteOf(message, senderKey === model.me ? conversation.title : model.myName);
    classList.toggle("continuation", isContinuation);
    classList.toggle("note", note !== undefined);
    classList.toggle(
      "mentions",
      !message.isDeleted && Boolean(conversation.details?.mentions.includes(seq)),
    );
    if (note !== undefined) {
      const quoted = isOutcome(note) ? this.#quoteSubject() : undefined;
      this.#drawNotice(noteInWords(withoutColours(note), names.login, quoted), atMs);
      return arrange(this.element, [this.#notice]);
    }
    const head = {
      names,
      away: awayUntil(model.people.byKey.get(message.senderKey)),
      atMs,
      delay: delayInWords(message),
      isContinuation,
      isPinned: isPinned(conversation, message),
      click: () => openRare((rare) => rare.showSender(context, message)),
    };
    render(this.#head, head, headView);
    render(this.#quote, quoteProps(model, context, message, isContinuation), quoteView);
    render(this.#replies, repliesProps(model, context, message), repliesView);
    this.#drawReactions(model);
    if (this.#toolbar.hasChildNodes()) drawToolbar(this.#toolbar, context, message);
    const isSeen = message.senderKey === model.me && seq === conversation.readByOther;
    const filled = (/** @type {HTMLElement[]} */ ...all) => all.filter((one) => one.firstChild);
    arrange(this.element, [
      ...filled(this.#head, this.#quote),
      ...this.#body(model, names),
      ...filled(this.#reactions, this.#replies),
      ...(isSeen ? [this.#seen] : []),
      this.#track,
    ]);
  }

  /** Quotes the urgent message that this system message is about, once that has loaded. */
  #quoteSubject() {
    const { refersTo } = this.message;
    const urgent = refersTo && this.#context.find(refersTo);
    if (!urgent) return undefined;
    const id = continuationOf(urgent);
    const rest = id && this.#context.find(id);
    return `“${excerpt(rest?.atMs === urgent.atMs ? rest : urgent, false)}”`;
  }

  /**
   * @param {string} text
   * @param {number} [atMs]
   */
  #drawNotice(text, atMs) {
    render(this.#notice, { text, atMs }, ({ text, atMs }) =>
      atMs === undefined ? [text] : [foreign(text), " · ", time(atMs, "clock")],
    );
  }

  /**
   * @param {Model} model
   * @param {Names} names
   */
  #body(model, { login, isBot }) {
    const { id, seq, kind, isDeleted, lastEdit } = this.message;
    if (kind !== Kind.TEXT) {
      this.attachment?.dispose();
      this.attachment = undefined;
      this.#drawNotice(isDeleted ? "(deleted)" : "(not a text)");
      return [this.#notice];
    }
    const { word: urgency, rest: text } = urgencyOf(this.#context.conversation, this.message);
    const file = fileLine(text);
    if (file) this.attachment ??= new Attachment(this.#context.chat, id, file);
    const reader = ownNames(model);
    this.#text.draw({
      ...withSubject(file?.caption ?? text, login),
      reader,
      mentions: mentionsIn(this.message, reader),
      labels: labelsIn(this.message),
      isBot,
      urgency,
      isEdited: lastEdit !== undefined,
      author: login,
    });
    if (urgency) rarePart.exports?.drawAnswers(this.#answers, model, this.#context, seq);
    return [
      this.#text.element,
      ...(this.attachment ? [this.attachment.element] : []),
      ...(urgency && this.#answers.firstChild ? [this.#answers] : []),
    ];
  }

  /** @param {Model} model */
  #drawReactions(model) {
    const { chat, conversation } = this.#context;
    const { message } = this;
    const showPeople = () => openRare((rare) => rare.showReactions(this.#context, message));
    const props = {
      reactions: reactionsOf(model, conversation, message),
      toggle: (/** @type {string} */ text) =>
        mayWrite(conversation)
          ? attempt(() => chat.toggleReaction(conversation, message, text))
          : showPeople(),
      showPeople,
    };
    render(this.#reactions, props, reactionsView);
  }
}
