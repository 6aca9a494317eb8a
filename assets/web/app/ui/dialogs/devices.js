// The user's devices, in the dialog of their account.

import { hex } from "../../protocol/bytes.js";
import { fill, h } from "../dom.js";
import { button, field, foreign, time } from "../widgets.js";
import { confirm, openForm, submit } from "./dialog.js";

/** @import { DeviceInfo } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */

const SHORT_ID_DIGITS = 12;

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
  const reload = () => listDevices(chat, list, attempt);

  /** @param {DeviceInfo} device */
  const item = ({ id, own, seenAtMs }) => {
    const name = names.get(hex(id)) ?? hex(id).slice(0, SHORT_ID_DIGITS);
    const revoke = async () => {
      const effect =
        "This logs out one device, but a computer can have several. " +
        "If the computer is lost, change your password to log out all of them.";
      if (!(await confirm(`Log out ${name}?`, effect, "Log it out"))) return;
      await client.request({ revoke: { device: id } });
      await reload();
    };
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
    return h(
      "li",
      {},
      h("span", { class: "title" }, h("strong", {}, foreign(name)), h("small", {}, ...seen)),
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
  fill(list, ...(deviceList?.devices.filter(({ revoked }) => !revoked).map(item) ?? []));
}
