// The pinned messages of a room, the newest first.

import { fold } from "../../text/names.js";
import { h, touch } from "../dom.js";
import { namesOf } from "../person.js";
import { render } from "../render.js";
import { verbatimInput } from "../widgets.js";
import { openDialog } from "./dialog.js";
import { moveInResults, resultItem, resultProps } from "./results.js";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../../model/conversation.js").Conversation} conversation
 * @param {import("../navigation.js").Navigation} navigation
 */
export function showPins({ model }, conversation, navigation) {
  if (!model) return;
  const list = h("ul", { class: "results" });
  const filter = verbatimInput({
    name: "filter",
    "aria-label": "Filter",
    placeholder: "Filter",
    "data-typing": true,
    autofocus: !touch.matches,
  });
  const dialog = openDialog(`Pinned in ${conversation.title}`, [filter, list]);
  /** @param {import("../../model/message.js").Message} message */
  const wordsOf = (message) => {
    const { fullName, login } = namesOf(model, conversation, message);
    return `${fullName} ${login} ${message.text}`;
  };
  const draw = () => {
    const pins = conversation.details?.pins.toReversed() ?? [];
    const messages = pins
      .flatMap(({ message }) => (message && conversation.timeline?.find(message)) ?? [])
      .filter((message) => fold(wordsOf(message)).includes(fold(filter.value.trim())));
    const items = messages.map((message) =>
      resultProps(model, conversation, message, () => {
        dialog.close();
        navigation.open(conversation.key, message.seq);
      }),
    );
    render(list, { items }, ({ items }) => items.map(resultItem));
  };
  dialog.element.addEventListener("keydown", (event) => moveInResults(list, filter, event));
  filter.addEventListener("input", draw);
  dialog.follow(draw);
}
