// Shows a QR code that logs the user's phone in.

import * as storage from "../../client/storage.js";
import { Pairing, addressForPhone, isLoopback } from "../../model/pairing.js";
import { Feature, disconnected } from "../../protocol/codes.js";
import { h } from "../dom.js";
import { icon } from "../icons.js";
import { render } from "../render.js";
import { copyText } from "../toast.js";
import { button, outline } from "../widgets.js";
import { openDialog } from "./dialog.js";

/** @import { DeviceLink } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */

/** Scanners need this many light modules around the code. */
const QUIET_ZONE = 4;
const SECOND_MS = 1000;

/** @param {DeviceLink} link */
function qrCode({ qr, qrWidth }) {
  const side = qrWidth + 2 * QUIET_ZONE;
  const modules = Array.from(qr, (isDark, at) =>
    isDark ? `M${at % qrWidth} ${Math.floor(at / qrWidth)}h1v1h-1z` : "",
  );
  const svg = outline(modules.join(""));
  svg.setAttribute("viewBox", `${-QUIET_ZONE} ${-QUIET_ZONE} ${side} ${side}`);
  return h("div", { class: "qr", role: "img", "aria-label": "QR code of the link" }, svg);
}

/** @param {Chat} chat */
async function newPairing(chat) {
  const url = addressForPhone(location.origin, (await storage.load("urls")) ?? []);
  if (!chat.status.server) throw disconnected();
  if (!chat.model?.supports(Feature.FAVOURITES)) {
    throw new Error(
      `this server is too old to make a code. Open ${url} on your phone, and log in with your password`,
    );
  }
  const { deviceLink } = await chat.commit({ newDeviceLink: { url } });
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
  const dialog = openDialog("Add your phone", [content], "small");
  const renew = async () => {
    if (isAsking) return;
    if (shown) shown.pairing.isCopied = false;
    wanted.abort();
    const { signal } = (wanted = new AbortController());
    shown = undefined;
    isAsking = true;
    draw();
    await dialog.attempt(async () => {
      const pairing = await newPairing(chat);
      shown = { pairing, code: qrCode(pairing.link) };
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
    const actions = { copy, renew, close: dialog.close };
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
