// A message in a list, which leads to its place in the conversation.

import { h } from "../dom.js";
import { excerpt } from "../text.js";
import { foreign, time } from "../widgets.js";

/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Message } from "../../model/message.js" */
/** @import { Model } from "../../model/model.js" */

/**
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {Message} message
 * @param {() => void} click
 * @param {(Node | string)[]} [text]
 */
export function resultItem(model, conversation, message, click, text = [excerpt(message)]) {
  const name = model.nameOf(conversation, message.senderKey, message.senderName);
  const place = conversation.isRoom ? conversation.title : `with ${conversation.title}`;
  const head = h(
    "span",
    { class: "head" },
    h("strong", {}, foreign(name)),
    foreign(place, "faint"),
    time(message.atMs, "date"),
  );
  return h(
    "li",
    {},
    h("button", { type: "button", name: message.key, click }, head, h("bdi", {}, ...text)),
  );
}
