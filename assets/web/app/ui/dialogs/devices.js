// The user's devices, in the dialog of their account and in one of their own.

import { hex } from "../../protocol/bytes.js";
import { fill, h } from "../dom.js";
import { changePassword } from "../security/change-password.js";
import { button, field, foreign, time } from "../widgets.js";
import { openDialog, openForm, submit } from "./dialog.js";
import { confirmRevocation, deviceLabel } from "./revoke.js";

/** @import { DeviceInfo } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */

/**
 * @param {Chat} chat
 * @param {HTMLElement} list
 * @param {(action: () => Promise<unknown>) => unknown} attempt
 */
export async function listDevices(chat, list, attempt) {
  const { client } = chat;
  const [{ deviceList }, { deviceNames }] = await Promise.all([
    client.request({ devices: {} }),
    client.request({ askDeviceNames: {} }),
  ]);
  const names = new Map(deviceNames?.devices.map(({ device, name }) => [hex(device), name]));
  const nameOf = (/** @type {DeviceInfo["id"]} */ id) =>
    deviceLabel({ id, name: names.get(hex(id)) });
  const devices = deviceList?.devices.filter(({ revoked }) => !revoked) ?? [];
  const newIds = new Set(chat.model?.security?.newDevices.map(({ id }) => hex(id)));
  const reload = () => listDevices(chat, list, attempt);

  /** @param {DeviceInfo} device */
  const item = ({ id, own, seenAtMs, addedBy }) => {
    const name = nameOf(id);
    const revoke = () => confirmRevocation(chat, { id, name }, () => attempt(reload));
    const rename = () => {
      const input = h("input", {
        name: "name",
        value: name,
        required: true,
        autofocus: true,
        autocomplete: "off",
      });
      const save = () =>
        chat.setAttribute({ deviceName: { device: id, name: input.value.trim() } });
      openForm("Rename the device", [field("Name", input), submit("Save")], save, () =>
        attempt(reload),
      );
      input.select();
    };
    const seen = own
      ? ["This device"]
      : seenAtMs
        ? ["Last login ", time(Number(seenAtMs), "date")]
        : ["Never used"];
    const mark = newIds.has(hex(id)) && h("mark", { class: "new-device" }, "New");
    const title = h(
      "span",
      { class: "title" },
      h("strong", {}, foreign(name)),
      h("small", {}, mark, mark && " ", ...seen),
      addedBy.length > 0 && h("small", {}, "Added by ", foreign(nameOf(addedBy))),
    );
    return h(
      "li",
      {},
      title,
      button("Rename", rename, {
        class: "link-button",
        name: `rename ${name}`,
        "aria-label": `Rename ${name}`,
      }),
      !own &&
        button("Log out", () => attempt(revoke), {
          class: "link-button",
          name: `revoke ${name}`,
          "aria-label": `Log out ${name}`,
        }),
    );
  };
  fill(list, ...devices.map(item));
}

/** @param {Chat} chat */
export function showDevices(chat) {
  const list = h("ul", { class: "entries" });
  /** @type {() => Promise<void>} */
  const reload = () => dialog.attempt(() => listDevices(chat, list, dialog.attempt));
  const dialog = openDialog("Your devices", [
    h("p", {}, "If you do not recognise a device, change your password. That logs out all others."),
    list,
    h(
      "div",
      { class: "buttons" },
      button("Change password", () => changePassword(chat, reload)),
    ),
  ]);
  void reload();
}
