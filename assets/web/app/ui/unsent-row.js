// A message in the outbox, with its state and what can be done about it.

import { Kind, explain } from "../protocol/codes.js";
import { textWithFile } from "../text/file-line.js";
import { h, update } from "./dom.js";
import { attempt } from "./notices.js";
import { richText } from "./text.js";
import { button, foreign } from "./widgets.js";

/** @import { Unsent } from "../client/storage.js" */
/** @import { Chat } from "../model/chat.js" */

const KINDS = { [Kind.EDIT]: "Edit: ", [Kind.REACTION]: "Reaction: " };

/**
 * @param {Chat} chat
 * @param {Unsent} entry
 */
function stateOf(chat, { key, failure, isAccepted, file }) {
  if (failure) return `Not sent. ${explain(failure)}`;
  if (isAccepted) return "Waits for the cluster that owns this room";
  if (chat.troubleSince !== undefined)
    return "Not sent yet. Keep this page open until the servers take it";
  return file && !file.isUploaded
    ? `Uploading, ${Math.floor(100 * (chat.uploads.get(key) ?? 0))} %. Keep this page open`
    : "Sending…";
}

/**
 * @param {HTMLElement} element
 * @param {Chat} chat
 * @param {Unsent} entry
 */
export function drawUnsent(element, chat, entry) {
  const state = stateOf(chat, entry);
  const mayDiscard =
    entry.number === undefined && (entry.failure || entry.file || chat.troubleSince !== undefined);
  element.classList.toggle("failed", Boolean(entry.failure));
  update(element, [state, mayDiscard], () => {
    const text = entry.file ? textWithFile(entry.text, entry.file.info) : entry.text;
    const shown =
      entry.kind === Kind.DELETION ? "Deletion of a message" : (KINDS[entry.kind] ?? "") + text;
    const resolve = (/** @type {"retry" | "discard"} */ action) => () =>
      attempt(() => chat.client.resolveUnsent(entry, action));
    const buttons = [
      Boolean(entry.failure) && button("Send again", resolve("retry"), { class: "link-button" }),
      Boolean(mayDiscard) && button("Discard", resolve("discard"), { class: "link-button" }),
    ];
    return [
      h("div", { class: "text" }, ...richText(shown, "")),
      h("div", { class: "state" }, foreign(state), ...buttons),
    ];
  });
}
