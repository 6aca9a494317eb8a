// Starts the page, and draws it whenever the chat has changed.
//
// protocol → client → model → ui; text and files are beside them.

import { Chat } from "./model/chat.js";
import { explain } from "./protocol/codes.js";
import { closeDialogs, drawDialogs } from "./ui/dialogs/dialog.js";
import { arrange, fill, h } from "./ui/dom.js";
import { LoginView } from "./ui/login-view.js";
import { Navigation, fragment } from "./ui/navigation.js";
import { announcements, warn, warnings } from "./ui/notices.js";
import { Notifications } from "./ui/notifications.js";
import { Shell } from "./ui/shell.js";
import { Banner } from "./ui/status.js";
import { button } from "./ui/widgets.js";
import { Upgrades } from "./upgrades.js";

/** A hidden tab gets no animation frames, but must update its title. */
const HIDDEN_DRAW_MS = 250;

const root = h("div", { class: "root" });
const chat = new Chat();
const upgrades = new Upgrades();
const navigation = new Navigation(chat);
const notifications = new Notifications(chat);
const banner = new Banner(chat);
const login = new LoginView(chat);
/** @type {Shell | undefined} */
let shell;
/** @type {"login" | "chat" | "stopped" | undefined} */
let screen;
let isDrawDue = false;
/** Unsent messages cause no question then, since the page opens again at once. */
let isRestarting = false;
/** @type {string | undefined} */
let lastServer;

const hasLink = () => fragment().has("invite") || fragment().has("device");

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
  history.replaceState(null, "", "/");
}

function draw() {
  if (!isDrawDue || screen === "stopped") return;
  isDrawDue = false;
  const { model, status } = chat;
  if (model) {
    dropLink();
    if (screen === "login") {
      login.end();
      // Browsers may otherwise delete the data of a page that is rarely used.
      void navigator.storage?.persist();
    }
    screen = "chat";
    shell ??= new Shell(chat, navigation);
    arrange(root, [banner.element, shell.element]);
    banner.draw();
    shell.draw(model);
  } else {
    if (screen !== "login") {
      closeDialogs();
      shell?.clear();
      void login.begin();
    }
    screen = "login";
    arrange(root, [login.element]);
    login.draw();
  }
  drawDialogs();
  notifications.draw();
  if (status.server && status.server.url !== lastServer) void upgrades.check();
  lastServer = status.server?.url;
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

async function start() {
  if (!navigator.locks || !AbortSignal.any) {
    return stop(
      "This browser cannot run the chat",
      "It needs an address with https, and Chrome 116, Firefox 124, Safari 17.4 or later.",
    );
  }
  void upgrades.check();
  chat.onWarning = warn;
  chat.onNews = (conversation, message) => notifications.onNews(conversation, message);
  chat.client.onForgotten = () => {
    screen = "stopped";
    location.replace("/");
  };
  chat.client.onOutdated = () =>
    stop("A newer version is open in another tab", "Your drafts and unsent messages are kept.");
  upgrades.onReady = () => {
    banner.upgrade = () => {
      isRestarting = true;
      upgrades.reload();
    };
    scheduleDraw();
  };
  await chat.start();
  chat.onChange = scheduleDraw;
  addEventListener("beforeunload", askIfUnsent);
  addEventListener("focus", scheduleDraw);
  document.addEventListener("visibilitychange", scheduleDraw);
  addEventListener("hashchange", () => screen === "login" && login.begin());
  navigator.serviceWorker?.addEventListener("message", ({ data }) => navigation.open(data));
  scheduleDraw();
}

fill(document.body, root, warnings, announcements);
start().catch((/** @type {unknown} */ error) =>
  stop("The chat cannot start", `${explain(error)} Allow this site to store data.`),
);
