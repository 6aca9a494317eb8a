// Starts the page, and draws it whenever the chat has changed.
//
// protocol → client → model → ui; text and files are beside them. All that this module imports
// delays the login form, so the rest comes through parts.js.

import { pause } from "./client/time.js";
import { Chat } from "./model/chat.js";
import { chatPart, emojiPart, rarePart } from "./parts.js";
import { explain } from "./protocol/codes.js";
import { closeDialogs, drawDialogs } from "./ui/dialogs/dialog.js";
import { NEEDS_HOME_SCREEN, arrange, fill, h } from "./ui/dom.js";
import { leaveDocument, replaceAddress } from "./ui/history.js";
import { drawLoading } from "./ui/loading.js";
import { LoginView } from "./ui/login-view.js";
import { Navigation, fragment } from "./ui/navigation.js";
import { announcements, warn, warnings } from "./ui/notices.js";
import { drawLinkOrChat, hasPasswordLink } from "./ui/password-link.js";
import { button } from "./ui/widgets.js";
import { Upgrades } from "./upgrades.js";

/** @import { Banner, HomeScreen, Notifications, Shell } from "./chat-part.js" */

/** A hidden tab gets no animation frames, but must update its title. */
const HIDDEN_DRAW_MS = 250;
/** Each step towards the offline copy waits at most this long for more urgent transfers. */
const YIELD_MS = 10_000;

const root = h("div", { class: "root" });
const loading = h("div", { class: "empty loading" });
const linkChoice = h("main", { class: "empty" });
const chat = new Chat();
const upgrades = new Upgrades();
const navigation = new Navigation(chat);
const login = new LoginView(chat);
/** @type {Shell | undefined} */
let shell;
/** @type {Banner | undefined} */
let banner;
/** @type {HomeScreen | undefined} */
let homeScreen;
/** @type {Notifications | undefined} */
let notifications;
/** @type {import("./rare-part.js").UrgentBar | undefined} */
let urgent;
/** @type {import("./rare-part.js").SecurityBar | undefined} */
let security;
/** @type {"login" | "chat" | "stopped" | undefined} */
let screen;
/** The last alert of each conversation, until `notifications` has loaded. */
const earlyNews = new Map();
let isDrawDue = false;
/** Unsent messages cause no question then, since the page opens again at once. */
let isRestarting = false;
/** @type {string | undefined} */
let lastServer;
let hasUpgrade = false;
/** The service worker would fetch no script that the page is still loading. */
let mayInstall = false;
let onLineFree = () => {};

const hasLink = () => fragment().has("invite") || fragment().has("device") || hasPasswordLink();

/**
 * @param {string} title
 * @param {string} text
 */
function stop(title, text) {
  screen = "stopped";
  closeDialogs();
  const reload = button("Reload", () => upgrades.reload(), { class: "button primary" });
  fill(root, h("main", { class: "empty" }, h("h1", {}, title), h("p", {}, text), reload));
}

/** Removes a link's secret from the address. */
function dropLink() {
  if (!hasLink()) return;
  if (screen !== "login") warn("This browser is logged in already. Log out first to use the link.");
  replaceAddress("/");
}

function restart() {
  isRestarting = true;
  upgrades.reload();
}

function drawLogin() {
  if (screen !== "login") {
    closeDialogs();
    shell?.clear();
    void login.begin();
  }
  screen = "login";
  homeScreen ??= chatPart.exports && new chatPart.exports.HomeScreen(login, scheduleDraw);
  drawLoading(loading, chatPart);
  arrange(root, [NEEDS_HOME_SCREEN && hasLink() ? (homeScreen?.draw() ?? loading) : login.element]);
  login.draw();
}

/** @param {import("./model/model.js").Model} model */
function drawChat(model) {
  // After a reset, the login form follows by itself, as soon as a server refuses the device.
  if (hasPasswordLink() && screen !== "login") {
    drawLinkOrChat(linkChoice, chat);
    return arrange(root, [linkChoice]);
  }
  dropLink();
  const views = chatPart.exports;
  if (!views) {
    if (screen === "login" && !chatPart.problem) return login.draw();
    arrange(root, [loading]);
    return drawLoading(loading, chatPart);
  }
  if (screen === "login") {
    login.end(model);
    // Browsers may otherwise delete the data of a page that is rarely used.
    void navigator.storage?.persist();
  }
  screen = "chat";
  notifications ??= new views.Notifications(chat);
  for (const [conversation, message] of earlyNews) notifications.onNews(conversation, message);
  earlyNews.clear();
  banner ??= new views.Banner(chat);
  shell ??= new views.Shell(chat, navigation);
  security ??= rarePart.exports && new rarePart.exports.SecurityBar(chat);
  const bars = [urgent?.element ?? [], banner.element, security?.element ?? []].flat();
  arrange(root, [...bars, shell.element]);
  if (hasUpgrade) banner.upgrade = restart;
  banner.draw();
  shell.draw(model);
  security?.draw(model);
}

/** Whether the user waits neither for a login nor for the messages of a conversation. */
function isLineFree() {
  const { status, open } = chat;
  if (!chatPart.exports) return false;
  if (status.phase === "logged-out") return true;
  return status.server !== undefined && (open?.timeline?.isLoaded ?? true);
}

/** Each new connection may be the result of an upgrade. */
function checkVersion() {
  const url = chat.status.server?.url;
  if (url && url !== lastServer) {
    if (!mayInstall || !isLineFree()) return;
    void upgrades.check();
  }
  lastServer = url;
}

function draw() {
  if (!isDrawDue || screen === "stopped") return;
  isDrawDue = false;
  chat.copy ??= rarePart.exports && new rarePart.exports.SavedCopy(chat);
  chat.push ??= rarePart.exports && new rarePart.exports.Push(chat);
  chat.push?.follow();
  urgent ??= rarePart.exports && new rarePart.exports.UrgentBar(chat, navigation);
  urgent?.draw();
  if (chat.model) drawChat(chat.model);
  else drawLogin();
  drawDialogs();
  notifications?.draw();
  if (isLineFree()) onLineFree();
  checkVersion();
}

/** @param {BeforeUnloadEvent} event */
function askIfUnsent(event) {
  const isSent = isRestarting || chat.outbox.every(({ isAccepted }) => isAccepted);
  if (screen !== "chat" || (isSent && chat.drafts.isStored)) return;
  event.preventDefault();
  // Chrome before version 119 needs this.
  event.returnValue = "unsent";
}

function scheduleDraw() {
  if (isDrawDue) return;
  isDrawDue = true;
  requestAnimationFrame(draw);
  setTimeout(draw, HIDDEN_DRAW_MS);
}

/** Loads all parts before they are used, since their server may be dead or upgraded by then. */
async function loadRest() {
  void chatPart.load();
  const loadLate = () => rarePart.load().then(() => emojiPart.load());
  if (navigator.serviceWorker?.controller) {
    void loadLate();
  } else {
    const lineFree = new Promise((resolve) => (onLineFree = () => resolve(undefined)));
    await Promise.race([lineFree, pause(YIELD_MS)]);
    await Promise.race([loadLate(), pause(YIELD_MS)]);
  }
  await upgrades.check();
  mayInstall = true;
}

async function start() {
  if (!navigator.locks || !AbortSignal.any) {
    return stop(
      "This browser cannot run the chat",
      "It needs an address with https, and Chrome 116, Firefox 124, Safari 17.4 or later.",
    );
  }
  chat.onWarning = warn;
  chat.onNews = (conversation, message) => {
    if (notifications) notifications.onNews(conversation, message);
    else if (conversation.isAlert(message.seq)) earlyNews.set(conversation, message);
  };
  chat.client.onForgotten = () => {
    screen = "stopped";
    leaveDocument(() => (hasPasswordLink() ? location.reload() : location.replace("/")));
  };
  chat.client.onOutdated = () =>
    stop("A newer version is open in another tab", "Your drafts and unsent messages are kept.");
  upgrades.onReady = () => {
    hasUpgrade = true;
    scheduleDraw();
  };
  // iOS reports a tap on a notification while the page is still starting.
  navigator.serviceWorker?.addEventListener("message", ({ data }) =>
    data.startsWith("#") ? location.assign(data) : navigation.open(data),
  );
  void loadRest();
  await chat.start();
  chat.onChange = scheduleDraw;
  chatPart.onChange = scheduleDraw;
  rarePart.onChange = scheduleDraw;
  emojiPart.onChange = scheduleDraw;
  addEventListener("beforeunload", askIfUnsent);
  addEventListener("focus", scheduleDraw);
  document.addEventListener("visibilitychange", scheduleDraw);
  addEventListener("hashchange", () => (screen === "login" ? login.begin() : scheduleDraw()));
  scheduleDraw();
}

fill(document.body, root, warnings, announcements);
start().catch((/** @type {unknown} */ error) =>
  stop("The chat cannot start", `${explain(error)} Allow this site to store data.`),
);
