// All messages in the outbox, also those of conversations that the user has left.

import { arrange, h } from "../dom.js";
import { UnsentRow } from "../unsent-row.js";
import { foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";

/** @param {import("../../model/chat.js").Chat} chat */
export function showUnsent(chat) {
  const list = h("div");
  const dialog = openDialog("Unsent messages", [list]);
  /** @type {Map<number | undefined, {section: HTMLElement, row: UnsentRow}>} */
  const drawn = new Map();
  dialog.follow(() => {
    if (chat.outbox.length === 0) dialog.close();
    const sections = chat.outbox.map((entry) => {
      const row = drawn.get(entry.key)?.row ?? new UnsentRow(chat);
      const section =
        drawn.get(entry.key)?.section ??
        h("div", {}, h("h3", {}, foreign(`To ${entry.title}`)), row.element);
      drawn.set(entry.key, { section, row });
      row.draw(entry);
      return section;
    });
    arrange(list, sections);
  });
}
