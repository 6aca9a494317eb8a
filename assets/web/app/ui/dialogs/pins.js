// The pinned messages of a room, the newest first.

import { h, update } from "../dom.js";
import { openDialog } from "./dialog.js";
import { resultItem } from "./results.js";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../../model/conversation.js").Conversation} conversation
 * @param {import("../navigation.js").Navigation} navigation
 */
export function showPins({ model }, conversation, navigation) {
  if (!model) return;
  const list = h("ul", { class: "results" });
  const dialog = openDialog(`Pinned in ${conversation.title}`, [list]);
  dialog.follow(() => {
    const pins = conversation.details?.pins.toReversed() ?? [];
    const messages = pins.flatMap(
      ({ message }) => (message && conversation.timeline?.find(message)) ?? [],
    );
    update(
      list,
      messages.map(({ key, text }) => key + text),
      () =>
        messages.map((message) =>
          resultItem(model, conversation, message, () => {
            dialog.close();
            navigation.open(conversation.key, message.seq);
          }),
        ),
    );
  });
}
