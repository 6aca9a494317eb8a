// A real browser, and the page as its user sees it.

import assert from "node:assert/strict";
import fs from "node:fs";
import path from "node:path";
import { after } from "node:test";
import { setTimeout } from "node:timers/promises";
import puppeteer from "puppeteer-core";
import { click } from "./click.js";
import { passwordOf } from "./cluster.js";
import { DEADLINE_MS, becomes, eventually } from "./wait.js";
import { WebKit } from "./webkit.js";

const BROWSER = process.env.RUSTCHAT_TEST_BROWSER || "chromium";
export const IS_CHROMIUM = BROWSER === "chromium";
export const IS_FIREFOX = BROWSER === "firefox";
export const IS_WEBKIT = BROWSER === "webkit";
/** The options of a test that needs Chromium's own protocol. */
export const ONLY_CHROMIUM = { skip: !IS_CHROMIUM && "needs Chromium's debugging protocol" };
/** The options of a test that WebKit cannot run, for this reason. */
export const notInWebKit = (reason) => (IS_WEBKIT ? { skip: reason } : {});
export const DESKTOP = { width: 1440, height: 900 };
export const PHONE = { width: 360, height: 740, hasTouch: IS_CHROMIUM, isMobile: IS_CHROMIUM };
const ACTIONS = {
  "+": "react",
  r: "reply",
  y: "copy",
  p: "pin",
  e: "edit",
  d: "delete",
  t: "thread",
  u: "unread",
  l: "link",
};
/** A request to close a page is repeated after this time. */
const CLOSE_AGAIN_MS = 1000;
/** The topmost dialog, or the page if none is open. */
const ON_TOP = ":is(dialog[open]:not(:has(~ dialog[open])), body:not(:has(> dialog[open])))";

function executable() {
  const names = IS_FIREFOX
    ? ["firefox", "firefox-esr"]
    : ["chromium", "chromium-browser", "google-chrome"];
  const paths = process.env.PATH.split(":").flatMap((dir) =>
    names.map((name) => path.join(dir, name)),
  );
  return paths.find((file) => fs.existsSync(file)) ?? assert.fail(`${names[0]} is not in PATH`);
}

function launch({ args = [], ...options } = {}) {
  if (IS_WEBKIT) return WebKit.launch({ viewport: DESKTOP, ...options });
  const sandbox = process.getuid() === 0 ? ["--no-sandbox"] : [];
  const quiet = [
    "--disable-gpu",
    "--disable-quic",
    "--disable-component-update",
    "--no-proxy-server",
    // Otherwise each window starts renderers for its address bar and for a next page.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
  ];
  const mouse = "--blink-settings=primaryHoverType=2,primaryPointerType=4";
  const extraPrefsFirefox = {
    // The panel of downloads would take the arrow keys.
    "browser.download.alwaysOpenPanel": false,
    // A mouse: a fine pointer (2) that can hover (4).
    "ui.primaryPointerCapabilities": 6,
  };
  const own = IS_FIREFOX
    ? { browser: "firefox", extraPrefsFirefox }
    : { args: [...sandbox, ...quiet, mouse, ...args], pipe: true };
  return puppeteer.launch({
    executablePath: executable(),
    defaultViewport: DESKTOP,
    timeout: 2 * DEADLINE_MS,
    ...own,
    ...options,
  });
}

/** A browser of its own, for a profile on disk. It is closed before the test removes that. */
export async function withBrowser(options, use) {
  const browser = await launch(options);
  try {
    return await use(browser);
  } finally {
    await browser.close();
  }
}

/**
 * Closes a page, even if it is navigating. Chromium forgets a request to close a page if a navigation
 * replaces the document before the old one has unloaded, so the request is repeated.
 */
function closePage(page) {
  if (!IS_CHROMIUM) return page.close();
  return eventually(async () => {
    if (page.isClosed()) return;
    await Promise.race([page.close(), setTimeout(CLOSE_AGAIN_MS, undefined, { ref: false })]);
    assert(page.isClosed(), `${page.url()} does not close`);
  });
}

let shared;
after(async () => (await shared)?.close());

/** Storage of its own, as on another machine. It is private, but in WebKit only with `isPrivate`. */
export async function profile(t, options) {
  const context = IS_WEBKIT
    ? await launch(options)
    : await (await (shared ??= launch())).createBrowserContext(options);
  t.after(async () => {
    for (const page of t.passed ? [] : await context.pages()) {
      const shown = await page.evaluate(() => document.body.innerText.slice(-600)).catch(String);
      t.diagnostic(`${page.url()} shows: ${shown.replace(/\s+/g, " ")}`);
    }
    // Chromium would ask each page to close only once, and could then wait forever.
    if (IS_CHROMIUM) await Promise.all((await context.pages()).map(closePage));
    await context.close();
  });
  return context;
}

/**
 * Runs in the page. The program joins the modules; in the working tree and in 0.3.0 each is a file.
 * @param {string[]} modules
 */
async function exportsOf(modules) {
  const main = document.querySelector("script[type=module]").src;
  const { $modules } = await import(main);
  const all = modules.map((name) => $modules?.[name] ?? import(new URL(name, main)));
  return Object.assign({}, ...(await Promise.all(all)));
}

export class Tab {
  /** Uncaught errors, which fail the test. */
  errors = [];
  /** How often the page has asked before it was left. The answer is always to leave. */
  questions = 0;

  static async open(t, context, url, { viewport, before } = {}) {
    const tab = new Tab();
    tab.page = await context.newPage();
    tab.context = context;
    if (!IS_WEBKIT) tab.page.setDefaultTimeout(DEADLINE_MS);
    tab.page.on("pageerror", (error) => {
      // Firefox also reports failed sockets and imports, and refused HTML, even if they are caught.
      if (/ wss?:\/\/|^Loading module|^Content-Security-Policy.*injection sink/.test(error.message))
        return;
      // Beside a picture, Firefox itself asks for this file, also if the server is dead.
      if (error.message.includes("/favicon.ico")) return;
      tab.errors.push(error);
      t.diagnostic(`uncaught in the page: ${error.stack}`);
    });
    tab.page.on("dialog", (dialog) => {
      tab.questions++;
      // Firefox may have answered by itself.
      dialog.accept().catch(() => {});
    });
    t.after(() => assert.deepEqual(tab.errors, []));
    if (viewport) await tab.page.setViewport(viewport);
    await before?.(tab.page);
    await tab.page.goto(url);
    return tab;
  }

  /** A new user in a new profile, with #ops open, all servers known and all parts loaded. */
  static async join(t, cluster, name, options = {}) {
    const tab = await Tab.open(
      t,
      options.context ?? (await profile(t)),
      options.url ?? cluster.url(1),
      options,
    );
    await tab.press("switch");
    await becomes(() => tab.text("h1"), "Create your account");
    await tab.logIn(name);
    if (options.viewport === PHONE) await tab.press("#ops");
    await tab.page.waitForSelector(".message");
    await becomes(
      async () =>
        ((await tab.call("client/storage.js", "load", "urls"))?.length ?? 1) >= cluster.ids.length,
      true,
    );
    // The page of 0.3.0 has no parts.
    if (await tab.count("link[href*='-part.css']")) await tab.loaded();
    return tab;
  }

  /** Waits for the last parts. Until then, a dialog opens late and takes only text. */
  loaded() {
    const hasAll = ({ rarePart, emojiPart }) => Boolean(rarePart.exports && emojiPart.exports);
    return becomes(() => this.evaluateWith(["parts.js"], hasAll), true);
  }

  async logIn(name, password = passwordOf(name)) {
    await this.fill("username", name);
    await this.fill("password", password);
    if (await this.count("[name=repeated]")) await this.fill("repeated", password);
    await this.page.keyboard.press("Enter");
  }

  /** Calls a function that one of the page's modules exports. Bigints return as strings. */
  call(module, name, ...values) {
    const run = async (exports, name, values) => {
      const result = await exports[name](...values);
      const replace = (_, value) => (typeof value === "bigint" ? String(value) : value);
      return JSON.parse(JSON.stringify(result ?? null, replace));
    };
    return this.evaluateWith([module], run, name, values);
  }

  /** Runs a function in the page. Its first argument has all exports of these modules. */
  evaluateWith(modules, run, ...values) {
    const code = `return (${exportsOf})(modules).then((all) => (${run})(all, ...values));`;
    return this.page.evaluate(new Function("modules", "values", code), modules, values);
  }

  /** Clicks the control with this name; in the topmost dialog, if one is open. */
  press(name, within = "") {
    return this.click(`${within || ON_TOP} [name="${name}"]`);
  }

  /**
   * Presses a control that loads another document, and waits for that. `waitForNavigation` would
   * also return when the old document changes its history, as it does when a dialog closes.
   */
  async pressAndLoad(name, within) {
    await this.page.evaluate(() => void (window.isOldDocument = true));
    await this.press(name, within);
    const hasLoaded = () => !window.isOldDocument && document.readyState === "complete";
    await becomes(() => this.page.evaluate(hasLoaded), true);
  }

  /** Use this instead of `page.close()`, which can hang. */
  close() {
    return closePage(this.page);
  }

  /** Waits until the element can be clicked. */
  async click(selector) {
    // Firefox does not draw a window that another one covers.
    if (IS_FIREFOX) await this.page.bringToFront();
    await click(this.page, selector);
  }

  async fill(name, text) {
    const selector = `:is(input, textarea)[name="${name}"]`;
    await this.page.waitForSelector(selector, { visible: true });
    // It is one step, since the page may meanwhile put a stored name or draft into the field.
    const replace = (element, text) => {
      element.focus();
      element.select();
      document.execCommand("insertText", false, text);
    };
    await this.page.$eval(selector, replace, text);
  }

  insert(text) {
    return this.page.evaluate((text) => document.execCommand("insertText", false, text), text);
  }

  async keys(...names) {
    if (IS_FIREFOX) await this.page.bringToFront();
    for (const name of names) {
      const [key, ...held] = name.split("-").reverse();
      for (const one of held) await this.page.keyboard.down(one);
      await this.page.keyboard.press(key);
      for (const one of held) await this.page.keyboard.up(one);
    }
  }

  /** Types each text and Enter without waiting, then waits until the input is empty. */
  async say(...texts) {
    await this.page.waitForSelector("textarea", { visible: true });
    await this.page.focus("textarea");
    for (const text of texts) {
      await this.insert(text);
      await this.keys(this.page.viewport().hasTouch ? "Control-Enter" : "Enter");
    }
    await becomes(() => this.input(), "");
  }

  /** Fills the input, and waits until the page has stored it. */
  async writeDraft(text) {
    await this.fill("message", text);
    await becomes(async () => (await this.storedDrafts()).includes(text), true);
  }

  /** Their texts. This uses none of the page's modules, which differ between releases. */
  storedDrafts() {
    return this.page.evaluate(async () => {
      const result = (request) =>
        new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const database = await result(indexedDB.open("rustchat"));
      const drafts = await result(database.transaction("drafts").objectStore("drafts").getAll());
      database.close();
      return drafts.flatMap(({ text }) => text ?? []);
    });
  }

  /** Those of these texts that are anywhere in the browser's databases. */
  storedOf(texts) {
    return this.page.evaluate(async (texts) => {
      const result = (request) =>
        new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const flatten = (value) => {
        if (value instanceof Uint8Array) return new TextDecoder().decode(value);
        return value instanceof Object ? Object.values(value).map(flatten).join("\n") : value;
      };
      let all = "";
      for (const { name } of await indexedDB.databases()) {
        const database = await result(indexedDB.open(name));
        for (const store of database.objectStoreNames)
          all += flatten(await result(database.transaction(store).objectStore(store).getAll()));
        database.close();
      }
      return texts.filter((text) => all.includes(text));
    }, texts);
  }

  /** Pastes or drops a file, as the browser reports that. */
  give(how, name, bytes) {
    return this.page.evaluate(
      (how, name, base64) => {
        const data = new DataTransfer();
        data.items.add(new File([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))], name));
        const event = new Event(how, { bubbles: true, cancelable: true });
        document
          .querySelector("textarea")
          .dispatchEvent(Object.assign(event, { clipboardData: data, dataTransfer: data }));
      },
      how,
      name,
      bytes.toString("base64"),
    );
  }

  /** Opens a room or person by the keyboard. */
  async goTo(name) {
    await this.keys("Control-k");
    await this.fill("find", name);
    await becomes(
      () => this.text("[aria-selected=true] .name"),
      new RegExp(`(^| )${name.replace("#", "")}$`),
    );
    await this.keys("Enter");
    await becomes(() => this.text("main .bar .title > *"), new RegExp(`^${name}`, "m"));
  }

  /** Presses a button of the last message with this text, by its key in ACTIONS. */
  act(text, key) {
    const press = (text, name) => {
      const row = [...document.querySelectorAll(".message")].findLast((row) =>
        row.querySelector(".text")?.textContent.includes(text),
      );
      if (!row) throw new Error(`no message has "${text}"`);
      row.focus();
      row.dispatchEvent(new Event("pointerenter"));
      const inToolbar = row.querySelector(`.actions [name=${name}]`);
      if (!inToolbar) row.querySelector(".actions [name=more]").click();
      const button = inToolbar ?? document.querySelector(`dialog[open] [name=${name}]`);
      if (button) return button.click();
      // The role that allows the action may still be on its way, and a menu does not change.
      document.querySelector("dialog.menu[open]").close();
      throw new Error(`"${text}" has no action ${name}`);
    };
    return eventually(() => this.page.evaluate(press, text, ACTIONS[key]));
  }

  // Not by $$eval, which takes milliseconds for each element.
  texts = (selector) =>
    this.page.evaluate(
      (selector) => Array.from(document.querySelectorAll(selector), (one) => one.textContent),
      selector,
    );
  text = async (selector) => (await this.texts(selector)).join("\n");
  count = (selector) =>
    this.page.evaluate((selector) => document.querySelectorAll(selector).length, selector);
  messages = () => this.texts(".message .text");
  input = () => this.page.evaluate(() => document.querySelector("textarea").value);

  /** Waits until it has a server, and returns the node ID. */
  server() {
    return eventually(async () => {
      const found = /Server (\d+)/.exec(await this.text(".account small"));
      assert(found, "the page has no server");
      return Number(found[1]);
    });
  }

  /** Reloads, and waits for a server, since the saved copy stands in for a slow one. */
  async reconnect() {
    await this.page.reload();
    await this.server();
  }

  /** Waits until the browser has a copy of the page. */
  async installed() {
    await becomes(
      () => this.page.evaluate(() => navigator.serviceWorker.controller?.state),
      "activated",
    );
  }
}
