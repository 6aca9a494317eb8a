// The bar that tells the user of new devices, wrong codes, a reset password, a removed or missing
// second factor, and unsaved recovery codes.

import { showDevices } from "../dialogs/devices.js";
import { deviceLabel } from "../dialogs/revoke.js";
import { h } from "../dom.js";
import { attempt } from "../notices.js";
import { render } from "../render.js";
import { button, counted, foreign, timeInWords } from "../widgets.js";
import { changePassword } from "./change-password.js";
import { showEnrolment } from "./factor.js";
import { showRecoveryCodes } from "./recovery-codes.js";

/** @import { DeviceSummary } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */

/** More names would fill a phone's screen. The list of devices marks all new ones. */
const NAMED_DEVICES = 3;

/** Empty if there are none. @param {DeviceSummary[]} devices */
function newDevicesInWords(devices) {
  const newest = devices.toSorted((a, b) => Number(b.addedAtMs - a.addedAtMs));
  const names = newest
    .slice(0, NAMED_DEVICES)
    .map((device) => deviceLabel(device) + (device.isRevoked ? " (logged out)" : ""));
  if (newest.length === 0) return "";
  if (newest.length === 1)
    return `New device on your account: ${names[0]}, ${timeInWords(Number(newest[0].addedAtMs), "date")}.`;
  if (newest.length > names.length) names.push(`${newest.length - names.length} more`);
  return `${newest.length} new devices on your account: ${names.join(", ")}.`;
}

/**
 * @param {object} props
 * @param {boolean} props.hasUnsavedCodes
 * @param {number} props.wrongCodes
 * @param {boolean} props.isEnrolled
 * @param {boolean} props.mustEnrol
 * @param {string} props.resetTime When an administrator removed the factor; empty if none has.
 * @param {string} props.passwordResetTime Likewise for a reset of the password.
 * @param {string} props.newDevices
 * @param {Record<"showCodes" | "change" | "setUp" | "review" | "dismiss", () => unknown>} props.actions
 */
function barView(props) {
  const { hasUnsavedCodes, wrongCodes, isEnrolled, mustEnrol, newDevices, actions } = props;
  const { resetTime, passwordResetTime } = props;
  const link = { class: "link-button" };
  return [
    hasUnsavedCodes &&
      h(
        "p",
        {},
        "Your recovery codes are lost when this page closes.",
        button("Save them now", actions.showCodes, link),
      ),
    wrongCodes > 0 &&
      h(
        "p",
        { class: "wrong-codes" },
        `Somebody gave ${counted(wrongCodes, "wrong code")} for your account. If that was not you, they have your password or one of your devices.`,
        button("Change your password", actions.change, link),
      ),
    resetTime !== "" &&
      h(
        "p",
        { class: "factor-reset" },
        `An administrator removed your second factor (${resetTime}).`,
        isEnrolled && " Somebody has set up a new one since.",
        " If you did not ask for that, report it.",
        !isEnrolled && button("Set it up again", actions.setUp, link),
        button("Dismiss", actions.dismiss, { ...link, name: "dismiss-reset" }),
      ),
    passwordResetTime !== "" &&
      h(
        "p",
        { class: "password-reset" },
        `An administrator reset your password (${passwordResetTime}).`,
        " If you did not ask for that, report it.",
        button("Dismiss", actions.dismiss, { ...link, name: "dismiss-password-reset" }),
      ),
    mustEnrol &&
      h(
        "p",
        {},
        "Your administrator requires a second factor.",
        button("Set it up", actions.setUp, link),
      ),
    newDevices !== "" &&
      h(
        "p",
        { class: "new-devices" },
        foreign(newDevices),
        button("Review devices", actions.review, link),
        button("Dismiss", actions.dismiss, { ...link, name: "dismiss-devices" }),
      ),
  ];
}

export class SecurityBar {
  element = h("div", { class: "security-bar", role: "status" });
  #chat;
  /** The recovery codes whose dialog has opened by itself. @type {string[] | undefined} */
  #shownCodes;

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("beforeunload", (event) => {
      if (chat.model?.unsavedRecoveryCodes) event.preventDefault();
    });
  }

  /**
   * Call this after the shell has opened its first conversation, which closes all dialogs.
   * @param {import("../../model/model.js").Model} model
   */
  draw(model) {
    const chat = this.#chat;
    const codes = model.unsavedRecoveryCodes;
    if (codes && codes !== this.#shownCodes) showRecoveryCodes(chat, model);
    this.#shownCodes = codes;
    const { wrongCodes = 0, isRequired, isEnrolled, newDevices = [] } = model.security ?? {};
    const resetAtMs = model.security?.factorResetAtMs;
    const passwordResetAtMs = model.security?.passwordResetAtMs;
    const addedAtMs = newDevices.map((device) => device.addedAtMs);
    const devicesSeenMs = [resetAtMs ?? 0n, passwordResetAtMs ?? 0n, ...addedAtMs].reduce((a, b) =>
      a > b ? a : b,
    );
    const props = {
      hasUnsavedCodes: codes !== undefined,
      wrongCodes,
      isEnrolled: Boolean(isEnrolled),
      mustEnrol: Boolean(isRequired && !isEnrolled),
      resetTime: resetAtMs ? timeInWords(Number(resetAtMs), "date") : "",
      passwordResetTime: passwordResetAtMs ? timeInWords(Number(passwordResetAtMs), "date") : "",
      newDevices: newDevicesInWords(newDevices),
      actions: {
        showCodes: () => showRecoveryCodes(chat, model),
        change: () => changePassword(chat),
        setUp: () => showEnrolment(chat),
        review: () => showDevices(chat),
        dismiss: () => attempt(() => chat.setAttribute({ devicesSeenMs })),
      },
    };
    render(this.element, props, barView);
  }
}
