// Shows a QR code that logs the user's phone in.

import * as storage from "../../client/storage.js";
import { Pairing, addressForPhone, isLoopback } from "../../model/pairing.js";
import { Code, Feature, disconnected, hasCode } from "../../protocol/codes.js";
import { codeField } from "../code-field.js";
import { h } from "../dom.js";
import { icon } from "../icons.js";
import { qrCode } from "../qr-code.js";
import { render } from "../render.js";
import { copyText } from "../toast.js";
import { button } from "../widgets.js";
import { form, openDialog, submit } from "./dialog.js";

/** @import { Chat } from "../../model/chat.js" */

const SECOND_MS = 1000;
const ENROL_FIRST =
  "your administrator requires a second factor: close this, and choose “Set up a second factor” first";

/**
 * @param {Chat} chat
 * @param {string} code Of the second factor; empty until a server has asked for it.
 */
async function newPairing(chat, code) {
  const url = addressForPhone(location.origin, (await storage.load("urls")) ?? []);
  if (!chat.status.server) throw disconnected();
  if (!chat.model?.supports(Feature.FAVOURITES)) {
    throw new Error(
      `this server is too old to make a code. Open ${url} on your phone, and log in with your password`,
    );
  }
  const { deviceLink } = await chat.commit({ newDeviceLink: { url, code } });
  if (!deviceLink) throw new Error("the server has made no code: try again");
  return new Pairing(chat.client, deviceLink);
}

/**
 * @param {object} props
 * @param {Pairing["state"] | "asking" | "failed"} props.state
 * @param {string} props.link
 * @param {HTMLElement | undefined} props.code
 * @param {HTMLElement} props.timer
 * @param {Record<"copy" | "renew" | "close", () => unknown>} props.actions
 */
function pairingView({ state, link, code, timer, actions: { copy, renew, close } }) {
  if (state === "used") {
    return [
      h("div", { class: "paired" }, icon("check")),
      h("strong", { role: "alert" }, "Your phone is logged in."),
      h("p", {}, "If that was not you, log it out in the list of your devices."),
      button("Done", close, { class: "button primary" }),
    ];
  }
  if (state !== "waiting") {
    return [
      state === "asking" && h("p", {}, "Making a code…"),
      state === "ended" && h("p", { role: "alert" }, "This code has expired."),
      button(state === "failed" ? "Try again" : "New code", renew, { name: "New code" }),
    ];
  }
  const { host } = new URL(link);
  const unreachable = `A phone cannot reach ${host}, which is on this computer. Ask your administrator for the chat's address in the network.`;
  return [
    h(
      "p",
      {},
      "Scan this with your phone's camera. It logs one browser in as you, so show it to nobody.",
    ),
    code,
    isLoopback(link) ? h("p", { class: "caution" }, unreachable) : h("strong", {}, host),
    timer,
    h("div", { class: "buttons" }, button("Copy link", copy), button("New code", renew)),
  ];
}

/** @param {Pairing} pairing */
function validity({ remainingMs, isCopied }) {
  const seconds = Math.ceil(remainingMs / SECOND_MS);
  const time = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
  return `Valid for ${time}, ${isCopied ? "also after" : "or until"} you close this.`;
}

/**
 * @param {Chat} chat
 * @param {() => unknown} onDevicesChanged
 */
export function showAddPhone(chat, onDevicesChanged) {
  /** @type {{pairing: Pairing, code: HTMLElement} | undefined} */
  let shown;
  let isAsking = false;
  let wanted = new AbortController();
  const timer = h("small", { role: "timer" });
  const content = h("div", { class: "pairing", tabindex: -1 });
  const factor = codeField("Code of your second factor");
  const factorForm = form(() => renew(factor.input.value), factor.element, submit("Continue"));
  factorForm.className = "stack";
  factorForm.hidden = true;
  const dialog = openDialog("Add your phone", [factorForm, content], "small");
  /** @param {boolean} isShown */
  const askForCode = (isShown) => {
    const hadFocus = factorForm.contains(document.activeElement);
    factorForm.hidden = !isShown;
    content.hidden = isShown;
    factor.input.value = "";
    if (isShown) factor.input.focus();
    else if (hadFocus) content.focus();
  };
  const renew = async (code = "") => {
    if (isAsking) return;
    if (shown) shown.pairing.isCopied = false;
    wanted.abort();
    const { signal } = (wanted = new AbortController());
    shown = undefined;
    isAsking = true;
    draw();
    await dialog.attempt(async () => {
      factor.input.select();
      const pairing = await newPairing(chat, code).catch((/** @type {unknown} */ error) => {
        if (hasCode(error, Code.ENROLMENT_NEEDED)) throw new Error(ENROL_FIRST);
        if (!hasCode(error, Code.CODE_NEEDED)) throw error;
      });
      askForCode(!pairing);
      if (!pairing) return;
      shown = { pairing, code: qrCode(pairing.link, "QR code of the link") };
      void pairing.watch(signal).then(draw).then(onDevicesChanged);
    });
    isAsking = false;
    draw();
  };
  const copy = () => {
    if (!shown) return;
    shown.pairing.isCopied = true;
    void copyText(shown.pairing.link.link, "Link copied");
    draw();
  };
  const draw = () => {
    const { pairing, code } = shown ?? {};
    const state = pairing?.state ?? (isAsking ? "asking" : "failed");
    const actions = { copy, renew: () => renew(), close: dialog.close };
    timer.textContent = pairing ? validity(pairing) : "";
    render(content, { state, link: pairing?.link.link ?? "", code, timer, actions }, pairingView);
  };
  const ticks = setInterval(draw, SECOND_MS);
  dialog.element.addEventListener("close", () => {
    clearInterval(ticks);
    wanted.abort();
  });
  void renew();
}
