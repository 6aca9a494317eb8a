// The parts around a message's text: its head and quote above, its reactions and replies below.

import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { formatMessageId } from "../text/message-link.js";
import { printable } from "../text/printable.js";
import { h, spoken } from "./dom.js";
import { icon } from "./icons.js";
import { namesOf, personName } from "./person.js";
import { excerpt, excerptElement, urgencyOf } from "./text.js";
import { avatar, foreign, time, timeInWords } from "./widgets.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { MessageId } from "../generated.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */
/** @import { Names } from "./person.js" */
/** @typedef {Pick<Message, "kind"> & Partial<Pick<Message, "refersTo" | "isUnquoted" | "thread">>} Reply */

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
 * @param {string} props.delay
 * @param {boolean} props.isContinuation
 * @param {boolean} props.isPinned
 * @param {() => void} props.click
 */
export function headView({ names, away, atMs, delay, isContinuation, isPinned, click }) {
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
    delay && h("span", { class: "tag delay" }, delay),
    isPinned && h("span", { class: "tag" }, "pinned"),
  ];
}

/**
 * Returns the message that a reply quotes, or else the root of the thread that it belongs to.
 * @param {Reply} reply
 */
export function relationOf({ kind, refersTo, isUnquoted, thread }) {
  const answered = kind === Kind.TEXT ? refersTo : undefined;
  return answered && !isUnquoted ? { quoted: answered } : { root: thread ?? answered };
}

/**
 * Whether the message above a reply is in the same thread. If it is not, the reply must name its
 * thread, or it would read as the answer to that message.
 * @param {Conversation} conversation
 * @param {Reply & {seq?: bigint}} reply
 * @param {MessageId} root
 */
function followsItsThread({ timeline }, { seq }, root) {
  const above = timeline?.messages.findLast((it) => seq === undefined || it.seq < seq);
  return above && messageKey(above.thread ?? above.id) === messageKey(root);
}

/**
 * A group has one quote or marker. A thread needs no marker, and no quote of its root.
 * @param {Model} model
 * @param {Context} context
 * @param {Reply} reply
 * @param {boolean} isContinuation
 */
export function quoteProps(model, context, reply, isContinuation) {
  const { conversation, navigation, thread } = context;
  const { quoted: id, root } = isContinuation ? {} : relationOf(reply);
  const isQuoting = id && messageKey(id) !== thread?.rootKey;
  const quoted = isQuoting ? context.find(id) : undefined;
  const inWords = (/** @type {Message | undefined} */ message) =>
    message
      ? `${namesOf(model, conversation, message).login}: ${excerpt(message, !urgencyOf(conversation, message).word)}`
      : "an earlier message";
  const isNamed = root && !thread && !followsItsThread(conversation, reply, root);
  return {
    text: isQuoting && inWords(quoted),
    rootText: isNamed && inWords(context.find(root)),
    click: () => quoted && context.jumpTo(quoted.seq),
    openThread: root && !thread && (() => navigation.openThread(formatMessageId(root))),
  };
}

/** @param {ReturnType<typeof quoteProps>} props */
export function quoteView({ text, rootText, click, openThread }) {
  const attributes = { type: "button", class: "quoted", name: "quoted", click };
  const marker = { type: "button", class: "in-thread", name: "in thread" };
  return [
    text && h("button", attributes, icon("reply"), spoken("In reply to "), excerptElement(text)),
    openThread &&
      h(
        "button",
        { ...marker, click: openThread },
        icon("thread"),
        "in thread",
        rootText && excerptElement(` “${rootText}”`),
      ),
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
 * @param {boolean} mayBeMore Not all replies could be counted.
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
  const { count = 0, mayBeMore = false, lastAtMs = 0, writers = [] } = counts?.of(root) ?? {};
  const hasLast = count > 0 && !mayBeMore;
  const isSameDay = hasLast && timeInWords(lastAtMs, "day") === timeInWords(root.atMs, "day");
  return {
    count: count > 0 ? repliesInWords(count, mayBeMore) : undefined,
    faces: writers.slice(0, MOST_FACES).map((writer) => namesOf(model, conversation, writer)),
    lastAt: hasLast && timeInWords(lastAtMs, isSameDay ? "clock" : "date"),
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
