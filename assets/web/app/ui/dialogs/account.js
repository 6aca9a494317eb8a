// The user's account: profile, password, second factor, devices, reachable servers, and logout.

import { isReachable } from "../../client/servers.js";
import * as storage from "../../client/storage.js";
import { offduty } from "../../commands/duty.js";
import { Feature } from "../../protocol/codes.js";
import { copyChoice } from "../copy-choice.js";
import { h } from "../dom.js";
import { ACTION_MODIFIER } from "../message-actions.js";
import { showPush } from "../push/dialog.js";
import { changePassword } from "../security/change-password.js";
import { followFactor } from "../security/factor.js";
import { toast } from "../toast.js";
import { button, field, verbatimInput } from "../widgets.js";
import { showAddPhone } from "./add-phone.js";
import { listDevices } from "./devices.js";
import { form, openDialog, openForm, submit } from "./dialog.js";
import { confirmLogout } from "./logout.js";

/** @import { Chat } from "../../model/chat.js" */

const KEYS = [
  ["Ctrl K", "find a room or person"],
  ["Ctrl Shift F", "search"],
  ["Alt ↑ ↓", "previous or next conversation; with Shift an unread one"],
  ["F9", "mentions and replies"],
  ["Shift Enter", "new line"],
  ["Ctrl B", "bold; likewise I italic, Shift C code, Shift X struck through"],
  ["↑", "edit your last message"],
  ["Shift ↑", "select a message; then ← → and Enter choose an action"],
  [`${ACTION_MODIFIER} R`, "quote it; likewise + reacts, E edits, D deletes, P pins, Y copies"],
  [
    `${ACTION_MODIFIER} T`,
    "reply in its thread; likewise L link, U unread, W who reacted, I sender",
  ],
  ["Esc", "back to the input"],
];

/** @type {(chat: Chat, model: import("../../model/model.js").Model) => void} */
function goOffDuty(chat, model) {
  const time = verbatimInput({ name: "until", required: true, autofocus: true });
  const children = [
    h("p", {}, "You get no pages and no push notifications on any device. Senders are told."),
    field("Away until", time, "For example 8h, 3d, 17:00, or the day of your return as YYYY-MM-DD"),
    submit("Stop paging me"),
  ];
  openForm("Go off duty", children, () => offduty({ chat, model }, time.value.trim()), toast);
}

/**
 * @param {HTMLElement} list
 * @param {Pick<storage.Device, "id">} device
 */
async function listServers(list, device) {
  for (const url of (await storage.load("urls")) ?? [location.origin]) {
    const state = h("small", {}, "Trying…");
    list.append(h("li", {}, h("span", { class: "title" }, url, state)));
    void isReachable(url, device).then((answers) => {
      state.textContent = answers
        ? "Answers"
        : "Down, or this browser does not trust its certificate";
    });
  }
}

/** @param {Chat} chat */
export function showAccount(chat) {
  const { model } = chat;
  if (!model) return;
  const person = model.people.byKey.get(model.me);
  const fullName = h("input", { name: "full-name", value: person?.fullName, autocomplete: "name" });
  const away = h("input", {
    name: "away",
    value: person?.away,
    placeholder: "Not away",
    autocomplete: "off",
  });
  const save = async () => {
    // Another device may have changed a value since it was shown.
    if (fullName.value !== fullName.defaultValue)
      await chat.setAttribute({ fullName: fullName.value.trim() });
    if (away.value !== away.defaultValue) await chat.setAttribute({ away: away.value.trim() });
  };
  const copy = copyChoice();
  copy.input.addEventListener("change", () =>
    dialog.attempt(async () => chat.copy?.choose(copy.input.checked)),
  );
  const devices = h("ul", { class: "entries" });
  const factor = model.supports(Feature.SECOND_FACTOR) && h("div", { class: "factor" });
  const servers = h("ul", { class: "entries" });
  const keys = h(
    "dl",
    {},
    ...KEYS.flatMap(([key, meaning]) => [h("dt", {}, h("kbd", {}, key)), h("dd", {}, meaning)]),
  );
  const dialog = openDialog(model.myName, [
    form(
      () => dialog.finish(save, () => toast("Saved")),
      field("Full name", fullName),
      field("Away message", away),
      submit("Save"),
    ),
    model.supports(Feature.PAGING) && button("Go off duty…", () => goOffDuty(chat, model)),
    h("h3", {}, "Devices"),
    button("Add your phone", () => showAddPhone(chat, reloadDevices), { class: "button primary" }),
    devices,
    factor,
    h("h3", {}, "This browser"),
    button("Push notifications", () => showPush(chat)),
    copy.element,
    h("h3", {}, "Servers"),
    servers,
    h("section", { class: "keys" }, h("h3", {}, "Keys"), keys),
    h(
      "div",
      { class: "buttons" },
      button("Change password", () => changePassword(chat, reloadDevices)),
      button("Log out", () => confirmLogout(chat)),
    ),
  ]);
  /** @type {() => Promise<void>} */
  const reloadDevices = () => dialog.attempt(() => listDevices(chat, devices, dialog.attempt));
  dialog.follow(() => (copy.input.checked = chat.copy?.choice === "on"));
  if (factor) followFactor(chat, factor, dialog);
  void reloadDevices();
  void dialog.attempt(() => listServers(servers, model.device));
}
