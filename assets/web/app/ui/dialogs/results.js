// A message in a list, which leads to its place in the conversation.

import { toCards } from "../../text/alerts.js";
import { parse } from "../../text/markdown.js";
import { h, isComposing } from "../dom.js";
import { namesOf, personName } from "../person.js";
import { excerpt, excerptElement } from "../text.js";
import { badgeNodes } from "../text/alert.js";
import { foreign, time } from "../widgets.js";

/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Message } from "../../model/message.js" */
/** @import { Model } from "../../model/model.js" */

/** The state of an alert is within this many characters. */
const OPENING_LENGTH = 200;

/** A snippet may begin after the state, so that is repeated above it. @param {string} opening */
function stateElement(opening) {
  const [row] = toCards(parse(opening, ""));
  return row?.kind === "card" && h("span", { class: "text" }, ...badgeNodes(row.badges));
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
  place: conversation.isRoom ? conversation.title : `with ${conversation.title}`,
  atMs: message.atMs,
  opening: message.text.slice(0, OPENING_LENGTH),
  isCurrent: false,
  pieces,
  click,
});

/** @param {ReturnType<typeof resultProps>} props */
export function resultItem({ key, names, place, atMs, opening, isCurrent, pieces, click }) {
  const head = h(
    "span",
    { class: "head" },
    personName(names),
    foreign(place, "faint"),
    time(atMs, "date"),
  );
  const state = names.isBot && stateElement(opening);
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
  const all = [...list.querySelectorAll("button")];
  const from = list.contains(document.activeElement)
    ? document.activeElement
    : list.querySelector("[aria-current]");
  const at = all.findIndex((one) => one === from);
  (all[Math.min(at + step, all.length - 1)] ?? input).focus();
}
