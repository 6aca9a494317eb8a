// A message in a list, which leads to its place in the conversation.

import { UnjoinedRoom } from "../../model/preview.js";
import { headsFor, labelsIn } from "../../text/alert-labels.js";
import { toCards } from "../../text/alerts.js";
import { parse } from "../../text/markdown.js";
import { delayInWords } from "../delay.js";
import { h, isComposing } from "../dom.js";
import { namesOf, personName } from "../person.js";
import { excerpt, excerptElement, urgencyOf } from "../text.js";
import { badgeNodes } from "../text/alert.js";
import { foreign, time } from "../widgets.js";

/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Message } from "../../model/message.js" */
/** @import { Model } from "../../model/model.js" */

/** A line of mentions may precede the state of an alert. */
const OPENING_LINES = 2;

/** A snippet may begin after the badges, so they are repeated above it. @param {ReturnType<typeof resultProps>} props */
function badgesElement({ names, urgency, opening, labels }) {
  const lines = names.isBot || labels?.length ? parse(opening, "") : [];
  const card =
    lines.length > 0 && toCards(lines, headsFor(lines, labels)).find((row) => row.kind === "card");
  const nodes = card ? badgeNodes(card.badges) : [];
  if (urgency) nodes.unshift(h("span", { class: "urgency", "data-word": urgency }, urgency), " ");
  return nodes.length > 0 && h("span", { class: "text" }, ...nodes);
}

/** Labels a room in which the user cannot simply write. @param {Conversation} conversation */
function accessOf(conversation) {
  if (conversation instanceof UnjoinedRoom)
    return conversation.isArchived ? "archived" : "not joined";
  return conversation.room?.archived ? "archived" : "";
}

/**
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {Message} message
 * @param {() => void} click
 * @param {string[]} pieces They are printable. Every second one is highlighted.
 */
export const resultProps = (model, conversation, message, click, pieces = [excerpt(message)]) => ({
  key: message.key,
  names: namesOf(model, conversation, message),
  place: conversation.isPersonal ? `with ${conversation.title}` : conversation.title,
  access: accessOf(conversation),
  atMs: message.atMs,
  delay: delayInWords(message),
  urgency: urgencyOf(conversation, message).word,
  opening: urgencyOf(conversation, message).rest.split("\n", OPENING_LINES).join("\n"),
  labels: labelsIn(message)?.slice(0, OPENING_LINES),
  isCurrent: false,
  pieces,
  click,
});

/** @param {ReturnType<typeof resultProps>} props */
export function resultItem(props) {
  const { key, names, place, access, atMs, delay, isCurrent, pieces, click } = props;
  const head = h(
    "span",
    { class: "head" },
    personName(names),
    foreign(place, "faint"),
    access && h("span", { class: "tag" }, access),
    delay && h("span", { class: "tag delay" }, delay),
    time(atMs, "date"),
  );
  const state = badgesElement(props);
  const attributes = { type: "button", name: key, "aria-current": isCurrent && "true", click };
  return h("li", {}, h("button", attributes, head, state, excerptElement(...pieces)));
}

/**
 * Lets the arrows move between the input and the results. They go on from the one last visited.
 * @param {HTMLElement} list
 * @param {HTMLElement} input
 * @param {KeyboardEvent} event
 */
export function moveInResults(list, input, event) {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (!step || isComposing(event)) return;
  event.preventDefault();
  const all = /** @type {HTMLElement[]} */ ([...list.querySelectorAll("button:first-child")]);
  const from = list.contains(document.activeElement)
    ? document.activeElement
    : list.querySelector("[aria-current]");
  const at = all.findIndex((one) => one.parentElement?.contains(from));
  (all[Math.min(at + step, all.length - 1)] ?? input).focus();
}
