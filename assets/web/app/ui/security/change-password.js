// The dialog that changes the user's password.

import { preparedPassword } from "../../text/password.js";
import { openForm, submit } from "../dialogs/dialog.js";
import { h } from "../dom.js";
import { NewPassword } from "../new-password.js";
import { field } from "../widgets.js";

/** @param {string} name */
export const currentPassword = (name, autofocus = true) =>
  h("input", {
    name,
    type: "password",
    autocomplete: "current-password",
    required: true,
    autofocus,
  });

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {() => unknown} [onChanged]
 */
export function changePassword(chat, onChanged) {
  const old = currentPassword("old");
  const fresh = new NewPassword("New password", "new", () => chat.model?.myName ?? "");
  fresh.setPolicy(chat.model?.security?.minPasswordChars ?? 0);
  const keep = h("input", { name: "keep", type: "checkbox" });
  const change = async () => {
    const passwords = { old: preparedPassword(old.value), new: fresh.read() };
    await chat.client.request({ changePassword: { ...passwords, keepDevices: keep.checked } });
  };
  const others = h("label", { class: "check" }, keep, "Keep my other devices logged in");
  openForm(
    "Change the password",
    [field("Present password", old), ...fresh.fields, others, submit("Change password")],
    change,
    onChanged,
  );
}
