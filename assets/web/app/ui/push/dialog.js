// The dialog with the switch for push, its test, and the user's other subscriptions.

import { PushKind, PushState } from "../../generated.js";
import { testPush } from "../../model/push-test.js";
import { Push } from "../../model/push.js";
import { hex } from "../../protocol/bytes.js";
import { Notify } from "../../protocol/codes.js";
import { openDialog } from "../dialogs/dialog.js";
import { NEEDS_HOME_SCREEN, h } from "../dom.js";
import { ADD_TO_HOME_SCREEN, homeScreenSteps } from "../home-screen.js";
import { render } from "../render.js";
import { copyText } from "../toast.js";
import { button, foreign } from "../widgets.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Progress } from "../../model/push-test.js" */

const OBSTACLES = {
  unsupported: "This browser has no push. Use another one, or a window that is not private.",
  old: "Push needs a newer version on all servers. Ask your administrator.",
  off: "Push is off on this server, so only an open page notifies you. Ask your administrator.",
  denied:
    "Notifications are blocked. Allow them for this site or app in the settings of your browser or phone.",
  waiting: "Waiting for a majority of the servers…",
  uninstalled:
    "This browser has not saved the page yet. If this stays, check that it trusts the certificate.",
};
const PAUSED = "Push is paused for everybody. Nothing is sent until an administrator resumes it.";
const NAMED_ROOMS = 5;

/** @type {(progress: Progress, push: Push) => string} */
const progressInWords = (progress, { own }) =>
  ({
    sending: "Sending…",
    unsent: `Not sent: no server has reached ${own?.host} yet. Tell your administrator.`,
    accepted: `Accepted by ${own?.host}. Waiting for this device…`,
    unconfirmed: `Accepted by ${own?.host}, but this device has not confirmed it. If you saw nothing, check its connection and its settings for notifications.`,
    shown: "Shown on this device. If you saw nothing, check Do Not Disturb.",
    rejected: `Rejected by ${own?.host}, with the status ${own?.rejection}. Turn push off and on. If that does not help, tell your administrator.`,
    gone: "The push service had ended this subscription, so the page makes a new one. Test again.",
  })[progress];

/** @type {(chat: Chat, level: number) => string} */
function roomsAt({ model }, level) {
  const rooms = [...(model?.conversations.values() ?? [])];
  const titles = rooms.filter(({ room }) => room?.notify === level).map(({ title }) => title);
  const more = titles.splice(NAMED_ROOMS).length;
  return titles.join(", ") + (more ? ` and ${more} more` : "");
}

/** @type {(element: HTMLElement, chat: Chat) => void} */
function drawLevels(element, chat) {
  const levels = { all: roomsAt(chat, Notify.ALL), nothing: roomsAt(chat, Notify.NOTHING) };
  render(element, levels, ({ all, nothing }) => [
    "Direct messages, mentions and replies that stay unread for a few seconds. ",
    all && foreign(`Every message in ${all}. `),
    nothing && foreign(`Nothing from ${nothing}. `),
    "Urgent messages always, unless you are off duty. /notify changes a room's level.",
  ]);
}

/**
 * @param {HTMLElement} element
 * @param {Push} push
 * @param {Map<string, string>} names
 * @param {(action: () => Promise<unknown>) => unknown} attempt
 */
function drawOthers(element, push, names, attempt) {
  const others = (push.info?.subscriptions ?? [])
    .filter((one) => one !== push.own)
    .map(({ device, kind, host, rejection }) => ({
      name: kind === PushKind.NTFY ? "ntfy" : (names.get(hex(device)) ?? "Another device"),
      state: rejection ? `${host} has rejected the last push` : host,
      remove: () => attempt(() => push.remove(device)),
    }));
  element.hidden = others.length === 0;
  render(element, { others }, ({ others }) => [
    h("h3", {}, "Also pushed to"),
    h(
      "ul",
      { class: "entries" },
      ...others.map(({ name, state, remove }) =>
        h(
          "li",
          {},
          h("span", { class: "title" }, h("strong", {}, foreign(name)), h("small", {}, state)),
          button("Remove", remove, { "aria-label": `Remove ${name}` }),
        ),
      ),
    ),
    h(
      "small",
      {},
      "A removed browser or IRC app subscribes again when it connects. To prevent that, turn push off there, or log it out.",
    ),
  ]);
}

/** @param {Chat} chat */
function showHomeScreen(chat) {
  const newLink = async () =>
    (await chat.commit({ newDeviceLink: { url: location.origin } })).deviceLink?.link ?? "";
  const copy = () => copyText(newLink(), "Link copied. It works once, within 10 minutes.");
  const steps = homeScreenSteps(button("Copy a login link", copy, { class: "button primary" }));
  openDialog(ADD_TO_HOME_SCREEN, steps, "small");
}

/**
 * @param {Chat} chat
 * @param {string} [first] "on" turns push on at once, and "test" sends a test.
 */
export function showPush(chat, first) {
  if (NEEDS_HOME_SCREEN) return showHomeScreen(chat);
  const push = (chat.push ??= new Push(chat));
  /** The position of the switch while it is being changed. @type {boolean | undefined} */
  let pending;
  let testing = new AbortController();
  /** @type {Map<string, string>} */
  const names = new Map();
  /** @param {string} text */
  const drawResult = (text) => render(result, { text }, ({ text }) => [text]);
  const endTest = () => {
    testing.abort();
    testing = new AbortController();
    drawResult("");
  };
  /** @param {boolean} isOn */
  const choose = async (isOn) => {
    chat.onChange();
    if (pending !== undefined) return;
    pending = isOn;
    endTest();
    await dialog.attempt(() => (isOn ? push.turnOn() : push.turnOff()));
    pending = undefined;
    chat.onChange();
  };
  /** @param {Progress} progress */
  const report = (progress) => drawResult(progressInWords(progress, push));
  const test = () => {
    endTest();
    void dialog.attempt(() => testPush(chat, push, testing.signal, report));
  };
  const input = h("input", { type: "checkbox", role: "switch", name: "push" });
  input.addEventListener("change", () => choose(input.checked));
  const about = h(
    "small",
    {},
    "Also while the chat is closed. The push service cannot read the text.",
  );
  const state = h("div", { class: "push-state" });
  const result = h("p", { role: "status" });
  const levels = h("p");
  const others = h("section");
  const dialog = openDialog(
    "Push notifications",
    [
      h("label", { class: "check explained" }, input, h("span", {}, "Push to this device", about)),
      state,
      result,
      h("h3", {}, "What is pushed"),
      levels,
      h(
        "small",
        {},
        "Delivery depends on the internet and on your browser's maker. It replaces no pager.",
      ),
      others,
    ],
    "small push",
  );
  dialog.element.addEventListener("close", endTest);
  dialog.follow(() => {
    const { obstacle, problem, isWanted, isWorking, info } = push;
    input.checked = pending ?? Boolean(isWanted);
    input.disabled = !input.checked && obstacle !== undefined;
    const props = {
      caution: obstacle
        ? OBSTACLES[obstacle]
        : problem || (info?.state === PushState.PAUSED && PAUSED),
      isBusy: pending !== undefined,
      repair: !obstacle && problem !== "" && (() => choose(true)),
      test: !obstacle && isWorking && test,
    };
    render(state, props, ({ caution, isBusy, repair, test }) => {
      if (isBusy) return ["One moment…"];
      return [
        caution && h("p", { class: "caution", role: "status" }, foreign(caution)),
        repair && button("Turn on again", repair, { class: "button primary" }),
        test && button("Send a test", test),
      ];
    });
    drawLevels(levels, chat);
    drawOthers(others, push, names, dialog.attempt);
  });
  if (first === "on") void choose(true);
  else push.renewSoon();
  if (first === "test" && push.isWanted) test();
  const loadNames = async () => {
    const { deviceNames } = await chat.client.request({ askDeviceNames: {} });
    for (const { device, name } of deviceNames?.devices ?? []) names.set(hex(device), name);
    chat.onChange();
  };
  // The dialog says by itself that no server answers.
  loadNames().catch(() => {});
}
