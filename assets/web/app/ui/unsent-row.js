// A message in the outbox, with its state and what can be done about it.

import { mayWrite } from "../model/member-rights.js";
import { rarePart } from "../parts.js";
import { Kind, explain } from "../protocol/codes.js";
import { textWithFile } from "../text/file-line.js";
import { formatMessageId } from "../text/message-link.js";
import { splitUrgency } from "../text/urgency.js";
import { h, spoken } from "./dom.js";
import { icon } from "./icons.js";
import { quoteProps, quoteView, withSubject } from "./message-parts.js";
import { attempt } from "./notices.js";
import { namesOf, personName } from "./person.js";
import { render } from "./render.js";
import { TextView } from "./text.js";
import { restFocus } from "./typing.js";
import { avatar, button, foreign, timeInWords } from "./widgets.js";

/** @import { Unsent } from "../client/storage.js" */
/** @import { Chat } from "../model/chat.js" */

const SENDING = "Sending…";
const KINDS = { [Kind.EDIT]: "Edit: ", [Kind.REACTION]: "Reaction: " };

/** @param {number | undefined} writtenAtMs */
const overdueAgeInWords = (writtenAtMs) =>
  writtenAtMs === undefined
    ? "Its writing time is unknown, so it may be more than a day old."
    : `You wrote this more than a day ago (${timeInWords(writtenAtMs, "date")}).`;

/**
 * Empty while it is simply on its way.
 * @param {Chat} chat
 * @param {Unsent} entry
 */
function stateOf(chat, { key, number, failure, isAccepted, isOverdue, writtenAtMs, file }) {
  if (isOverdue && number !== undefined) return "Checking whether this was sent…";
  if (isOverdue) return `Not sent. ${overdueAgeInWords(writtenAtMs)} Send it now?`;
  if (failure) return `Not sent. ${explain(failure)}`;
  if (isAccepted) return "Waits for the cluster that owns this room";
  if (chat.troubleSince !== undefined)
    return "Not sent yet. Keep this page open until the servers take it";
  return file && !file.isUploaded
    ? `Uploading, ${Math.floor(100 * (chat.uploads.get(key) ?? 0))} %. Keep this page open`
    : "";
}

/**
 * @param {import("./message-actions.js").Context} context
 * @param {Unsent} entry
 */
async function edit({ chat, navigation, find }, entry) {
  const parent = entry.refersTo && find(entry.refersTo);
  const { editUnsent } = await rarePart.load();
  await editUnsent(chat, entry, parent?.senderName || "a message");
  // A thread may cover the input that has the draft.
  if (entry.isUnquoted && entry.refersTo) navigation.openThread(formatMessageId(entry.refersTo));
  else navigation.closeThread();
  restFocus();
}

export class UnsentRow {
  #chat;
  #context;
  #head = h("div", { class: "head" });
  #quote = h("div");
  #text = new TextView();
  #state = h("div", { class: "state" });

  /**
   * @param {Chat} chat
   * @param {import("./message-actions.js").Context} [context] Missing outside its conversation.
   */
  constructor(chat, context) {
    this.#chat = chat;
    this.#context = context;
    const parts = [this.#head, this.#quote, this.#text.element, this.#state];
    this.element = h("article", { class: "unsent", tabindex: -1 }, ...parts);
  }

  /**
   * @param {Unsent} entry
   * @param {boolean} mayContinue It may share the head of the row before.
   */
  draw(entry, mayContinue = false) {
    const chat = this.#chat;
    const context = this.#context;
    const { model } = chat;
    if (!model) return;
    const { kind, file, failure } = entry;
    const state = stateOf(chat, entry);
    const isContinuation = mayContinue && !failure;
    this.element.classList.toggle("failed", Boolean(failure));
    this.element.classList.toggle("continuation", isContinuation);
    if (context) {
      const names = namesOf(model, context.conversation, {
        senderKey: model.me,
        senderName: model.myName,
      });
      render(this.#head, { names, isContinuation, isSending: !state }, headView);
      render(this.#quote, quoteProps(model, context, entry, isContinuation), quoteView);
    }
    const { word: urgency, rest } = splitUrgency(entry.text);
    const text = file ? textWithFile(rest, file.info) : rest;
    const shown = kind === Kind.DELETION ? "Deletion of a message" : (KINDS[kind] ?? "") + text;
    this.#text.draw({ ...withSubject(shown, model.myName), author: model.myName, urgency });
    this.#drawState(entry, state || (context ? "" : SENDING));
  }

  /**
   * @param {Unsent} entry
   * @param {string} state
   */
  #drawState(entry, state) {
    const { client } = this.#chat;
    const resolve =
      (/** @type {"retry" | "discard"} */ action, text = entry.text) =>
      () =>
        attempt(() => client.resolveUnsent({ ...entry, text }, action));
    const { marker, rest } = splitUrgency(entry.text);
    const isHeld = Boolean(entry.failure) && entry.number === undefined;
    const isHeldText = isHeld && entry.kind === Kind.TEXT;
    const context = this.#context;
    // A read-only conversation hides its input, so the message would seem to vanish.
    const mayEdit = isHeldText && context !== undefined && mayWrite(context.conversation);
    const props = {
      state,
      retryLabel: entry.isOverdue ? "Send now" : "Send again",
      retry: isHeld && resolve("retry"),
      plain: isHeldText && marker !== "" && resolve("retry", rest),
      edit: mayEdit && (() => attempt(() => edit(context, entry))),
      discard: entry.number === undefined && state !== "" && resolve("discard"),
    };
    render(this.#state, props, ({ state, retryLabel, retry, plain, edit, discard }) => [
      state !== "" && foreign(state),
      retry && button(retryLabel, retry, { class: "link-button" }),
      plain && button("Send as a plain message", plain, { class: "link-button" }),
      edit && button("Edit", edit, { class: "link-button" }),
      discard && button("Discard", discard, { class: "link-button" }),
    ]);
  }
}

/**
 * The usual short wait shows in the place of the time, so the row is as high as its message.
 * @param {{names: import("./person.js").Names, isContinuation: boolean, isSending: boolean}} props
 */
function headView({ names, isContinuation, isSending }) {
  if (isContinuation) return [icon("clock"), spoken(`${names.login} ${isSending ? SENDING : ""}`)];
  return [avatar(names.login), personName(names), isSending && h("small", {}, SENDING)];
}
