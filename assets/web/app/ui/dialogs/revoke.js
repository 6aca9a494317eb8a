// Logs out another device of the user, and offers to end the access that it has created.

import { hex } from "../../protocol/bytes.js";
import { Feature } from "../../protocol/codes.js";
import { h } from "../dom.js";
import { button, foreign, time } from "../widgets.js";
import { openDialog } from "./dialog.js";

/** @import { DeviceSummary } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Bytes } from "../../protocol/bytes.js" */

const SHORT_ID_DIGITS = 12;
const ONE_OF_SEVERAL =
  "This logs out one device, but a computer can have several. " +
  "If the computer is lost, change your password to log out all of them.";

/** @param {{id: Bytes, name?: string}} device */
export const deviceLabel = ({ id, name }) => name || hex(id).slice(0, SHORT_ID_DIGITS);

/**
 * @param {string} introduction
 * @param {DeviceSummary[]} devices
 */
function listOf(introduction, devices) {
  /** @param {DeviceSummary} device */
  const item = (device) => {
    const details = h("small", {}, "Added ", time(Number(device.addedAtMs), "date"));
    const name = h("strong", {}, foreign(deviceLabel(device)));
    return h("li", {}, h("span", { class: "title" }, name, details));
  };
  if (devices.length === 0) return [];
  return [h("p", {}, introduction), h("ul", { class: "entries" }, ...devices.map(item))];
}

/**
 * @param {Chat} chat
 * @param {Bytes} device
 */
async function descendantsOf(chat, device) {
  if (!chat.model?.supports(Feature.SECOND_FACTOR)) return [];
  const { descendants } = await chat.client.request({ askDescendants: { device } });
  return descendants?.devices ?? [];
}

/**
 * @param {Chat} chat
 * @param {{id: Bytes, name?: string}} device
 * @param {() => unknown} onRevoked
 */
export async function confirmRevocation(chat, device, onRevoked) {
  const descendants = await descendantsOf(chat, device.id);
  const unused = descendants.filter((one) => one.isUnused && hex(one.addedBy) === hex(device.id));
  const others = descendants.filter((one) => !unused.includes(one));
  /** @param {boolean} withDescendants */
  const revoke = (withDescendants) =>
    dialog.finish(() => chat.commit({ revoke: { device: device.id, withDescendants } }), onRevoked);
  const primary = { class: "button primary" };
  const choices =
    others.length === 0
      ? [button("Log it out", () => revoke(false), primary)]
      : [
          button("Only this one", () => revoke(false)),
          button(`Log out all ${others.length + 1}`, () => revoke(true), primary),
        ];
  // A key that was meant for something else must not confirm.
  const cancel = button("Cancel", () => dialog.close(), { autofocus: true });
  const children = [
    h("p", {}, ONE_OF_SEVERAL),
    ...listOf("Its unused links and tokens are cancelled:", unused),
    ...listOf(
      "It has added these, directly or through another device. They keep their access unless you log them out too:",
      others,
    ),
    h("div", { class: "buttons" }, cancel, ...choices),
  ];
  const dialog = openDialog(`Log out ${deviceLabel(device)}?`, children, "small");
}
