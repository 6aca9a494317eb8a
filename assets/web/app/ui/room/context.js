// Defines what the panels of a room's dialog share.

import { h } from "../dom.js";
import { openForm, submit } from "../dialogs/dialog.js";
import { button, field, foreign } from "../widgets.js";

/** @import { Child } from "../dom.js" */
/**
 * @typedef {object} RoomContext
 * @property {import("../../model/chat.js").Chat} chat
 * @property {import("../../model/model.js").Model} model
 * @property {import("../../model/conversation.js").Conversation} conversation
 * @property {import("../../model/roster.js").Roster} roster
 * @property {import("../navigation.js").Navigation} navigation
 * @property {(action: () => Promise<unknown>) => Promise<void>} attempt
 */
/** @typedef {{element: HTMLElement, draw: () => void}} Panel */

/** @type {(title: string, about: string | Node, ...controls: Child[]) => HTMLElement} */
export function settingRow(title, about, ...controls) {
  const details = typeof about === "string" ? h("small", {}, foreign(about)) : about;
  return h("div", { class: "setting" }, h("div", {}, h("strong", {}, title), details), ...controls);
}

/** @type {(label: string, name: string, click: () => unknown) => HTMLElement} */
export const rowButton = (label, name, click) => button(label, click, { name, "aria-label": name });

/**
 * Edits the topic or the name. Another user's change is overwritten only after it was shown.
 * @param {RoomContext} context
 * @param {{key: "topic" | "name", label: string, hint: string, read: () => string}} setting
 */
export function editSetting({ chat, conversation }, { key, label, hint, read }) {
  let seen = read();
  const input = h("input", { name: key, value: seen, autofocus: true, autocomplete: "off" });
  const save = async () => {
    if (read() !== seen) {
      seen = read();
      throw new Error(
        `somebody has just changed the ${key} to “${seen}”. Save again to replace it`,
      );
    }
    const { id, room } = conversation;
    await chat.changeRoom(id, { [key]: input.value.trim(), version: room?.version });
  };
  openForm(`Change the ${key}`, [field(label, input, hint), submit("Save")], save);
}
