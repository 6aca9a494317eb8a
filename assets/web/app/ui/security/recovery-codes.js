// Shows new recovery codes. They stay in memory until the user says that they are saved, since the
// servers keep only their hashes.

import { toUtf8 } from "../../protocol/bytes.js";
import { openDialog } from "../dialogs/dialog.js";
import { h } from "../dom.js";
import { save } from "../save.js";
import { copyText } from "../toast.js";
import { button } from "../widgets.js";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../../model/model.js").Model} model
 */
export function showRecoveryCodes(chat, model) {
  const codes = model.unsavedRecoveryCodes ?? [];
  const account = `${model.myName}@${model.device.cluster?.name ?? location.hostname}`;
  const text = `rustchat recovery codes of ${account}. Each works once.\n\n${codes.join("\n")}\n`;
  const finish = () => {
    model.unsavedRecoveryCodes = undefined;
    dialog.close();
    chat.onChange();
  };
  const children = [
    h(
      "p",
      {},
      "Your second factor is on. If you lose your app, each of these codes works once in its place. Keep them apart from your phone: they are shown only now.",
    ),
    h(
      "ul",
      { class: "recovery-codes", translate: "no" },
      ...codes.map((code) => h("li", {}, h("code", {}, code))),
    ),
    h(
      "div",
      { class: "buttons" },
      button("Copy", () => copyText(text, "Codes copied")),
      button("Download", () => save(`rustchat-recovery-codes-${account}.txt`, toUtf8(text))),
      button("I have saved them", finish, { class: "button primary" }),
    ),
  ];
  const dialog = openDialog("Save your recovery codes", children, "small");
}
