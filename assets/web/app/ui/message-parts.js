// The parts around a message's text: its head and quote above, its reactions and replies below.

import { parentKeyOf, parentOf } from "../model/replies.js";
import { printable } from "../text/printable.js";
import { h, spoken } from "./dom.js";
import { icon } from "./icons.js";
import { namesOf, personName } from "./person.js";
import { excerpt, excerptElement, urgencyOf } from "./text.js";
import { avatar, foreign, time, timeInWords } from "./widgets.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */
/** @import { Names } from "./person.js" */

const ACTION = "/me ";
const MOST_REACTIONS = 30;
const MOST_FACES = 3;

/**
 * Puts the sender's name in the place of `/me`.
 * @param {string} text
 * @param {string} name
 */
export function withSubject(text, name) {
  const isAction = text.startsWith(ACTION);
  return { isAction, text: isAction ? `${name} ${text.slice(ACTION.length)}` : text };
}

/**
 * @param {object} props
 * @param {Names} props.names
 * @param {string} props.away
 * @param {number} props.atMs
 * @param {boolean} props.isContinuation
 * @param {boolean} props.isPinned
 * @param {() => void} props.click
 */
export function headView({ names, away, atMs, isContinuation, isPinned, click }) {
  const clock = time(atMs, "clock");
  if (isContinuation) {
    // The margin has no room for AM and PM, which the head above has.
    if (clock) clock.textContent = clock.textContent.replace(/^\P{N}+|\P{N}+$/gu, "");
    return [spoken(printable(names.login)), clock];
  }
  // The keyboard reaches the card through the menu, which saves a tab stop in every row.
  const attributes = { type: "button", name: "sender", tabindex: -1, click };
  return [
    h("button", attributes, avatar(names.login), personName(names)),
    names.isBot && h("span", { class: "tag" }, "bot"),
    away && h("span", { class: "tag" }, away),
    clock,
    isPinned && h("span", { class: "tag" }, "pinned"),
  ];
}

/**
 * A group has one quote. In a thread, an answer to its first message needs none.
 * @param {Model} model
 * @param {Context} context
 * @param {Parameters<typeof parentOf>[0]} reply
 * @param {boolean} isContinuation
 */
export function quoteProps(model, context, reply, isContinuation) {
  const isImplied = isContinuation || parentKeyOf(reply) === context.thread?.rootKey;
  const id = isImplied ? undefined : parentOf(reply);
  const quoted = id && context.find(id);
  const text = quoted
    ? `${namesOf(model, context.conversation, quoted).login}: ${excerpt(quoted, !urgencyOf(context.conversation, quoted).word)}`
    : id && "an earlier message";
  return { text, click: () => quoted && context.jumpTo(quoted.seq) };
}

/** @param {ReturnType<typeof quoteProps>} props */
export function quoteView({ text, click }) {
  const attributes = { type: "button", class: "quoted", name: "quoted", click };
  return [
    text && h("button", attributes, icon("reply"), spoken("In reply to "), excerptElement(text)),
  ];
}

/**
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {Message[]} messages
 */
function sendersOf(model, conversation, messages) {
  const bySender = new Map(messages.map((message) => [message.senderKey, message]));
  return [...bySender.values()].map((message) => namesOf(model, conversation, message));
}

/**
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {Message} message
 */
export const reactionsOf = (model, conversation, message) =>
  [...message.reactions].slice(0, MOST_REACTIONS).map(([key, same]) => ({
    key,
    text: same[0].written,
    people: sendersOf(model, conversation, same),
    isOwn: same.some(({ senderKey }) => senderKey === model.me),
  }));

/**
 * @param {object} props
 * @param {ReturnType<typeof reactionsOf>} props.reactions
 * @param {(text: string) => void} props.toggle
 * @param {() => void} props.showPeople
 */
export function reactionsView({ reactions, toggle, showPeople }) {
  if (reactions.length === 0) return [];
  const chips = reactions.map(({ key, text, people, isOwn }) => {
    const attributes = {
      type: "button",
      name: `reaction ${key}`,
      "aria-pressed": String(isOwn),
      title: printable(people.map(({ login }) => login).join(", ")),
      click: () => toggle(text),
    };
    return h("button", attributes, foreign(text), " ", h("b", {}, String(people.length)));
  });
  const who = { type: "button", name: "reacted", title: "Who reacted", click: showPeople };
  return [h("div", { class: "reactions" }, ...chips, h("button", who, icon("people")))];
}

/**
 * @param {number} count
 * @param {boolean} mayBeMore Later messages have not been read.
 */
export function repliesInWords(count, mayBeMore) {
  return count === 1 && !mayBeMore ? "1 reply" : `${count}${mayBeMore ? "+" : ""} replies`;
}

/**
 * @param {Model} model
 * @param {Context} context
 * @param {Message} root
 */
export function repliesProps(model, { chat, conversation, counts, openThread }, root) {
  const replies = counts?.repliesTo(root) ?? [];
  const last = replies.at(-1);
  const mayBeMore = Boolean(counts?.mayBeMore);
  const isSameDay = last && timeInWords(last.atMs, "day") === timeInWords(root.atMs, "day");
  return {
    count: last && repliesInWords(replies.length, mayBeMore),
    faces: sendersOf(model, conversation, replies).slice(0, MOST_FACES),
    lastAt: last && !mayBeMore && timeInWords(last.atMs, isSameDay ? "clock" : "date"),
    hasDraft: counts !== undefined && chat.drafts.isWaitingAt(`${conversation.key}/${root.key}`),
    click: () => openThread(root, true),
  };
}

/** @param {ReturnType<typeof repliesProps>} props */
export function repliesView({ count, faces, lastAt, hasDraft, click }) {
  if (!count && !hasDraft) return [];
  return [
    h(
      "button",
      { type: "button", class: "replies", name: "replies", click },
      ...faces.map(({ login }) => avatar(login)),
      h("b", {}, count ?? "Thread"),
      hasDraft && h("span", { class: "tag" }, "draft"),
      lastAt && h("small", {}, `Last ${lastAt}`),
    ),
  ];
}
