// The part of Puppeteer's Page that the tests use, for a window of WebKit. Puppeteer itself cannot
// drive WebKit. Keys and clicks go through WebDriver, so the page gets them as a user's.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { middleOf } from "./click.js";
import { DEADLINE_MS, becomes, eventually } from "./wait.js";

const FRAMES_UNTIL_PAINTED = 4;
/** WebDriver's codes for keys. */
const KEYS = {
  "\n": "\ue006",
  Alt: "\ue00a",
  ArrowDown: "\ue015",
  ArrowLeft: "\ue012",
  ArrowRight: "\ue014",
  ArrowUp: "\ue013",
  Backspace: "\ue003",
  Control: "\ue009",
  Delete: "\ue017",
  End: "\ue010",
  Enter: "\ue006",
  Escape: "\ue00c",
  Home: "\ue011",
  PageDown: "\ue00f",
  F9: "\ue039",
  PageUp: "\ue00e",
  Shift: "\ue008",
  Tab: "\ue004",
};

const keyDown = (key) => ({ type: "keyDown", value: KEYS[key] ?? key });
const keyUp = (key) => ({ type: "keyUp", value: KEYS[key] ?? key });
const keyPress = (key) => [keyDown(key), keyUp(key)];
const moveTo = (x, y) => ({ type: "pointerMove", x: Math.round(x), y: Math.round(y), duration: 0 });
const [DOWN, UP] = ["pointerDown", "pointerUp"].map((type) => ({ type, button: 0 }));

const callOf = (run, values) =>
  `(${run})(${values.map((value) => JSON.stringify(value) ?? "undefined")})`;

/** Runs in the page. */
function reportErrors() {
  const report = (error) =>
    window.webkit.messageHandlers.browser.postMessage([
      "emit",
      "pageerror",
      `${error}\n${error?.stack}`,
    ]);
  addEventListener("error", ({ error }) => error && report(error));
  addEventListener("unhandledrejection", ({ reason }) => report(reason));
}

export class WebKitPage extends EventEmitter {
  #command;
  #viewport;
  #url;

  keyboard = {
    down: (key) => this.#perform("key", [keyDown(key)]),
    up: (key) => this.#perform("key", [keyUp(key)]),
    press: (key) => this.#perform("key", keyPress(key)),
    type: (text) => this.#perform("key", [...text].flatMap(keyPress)),
  };

  mouse = {
    move: (x, y) => this.#perform("pointer", [moveTo(x, y)]),
    click: (x, y) => this.#perform("pointer", [moveTo(x, y), DOWN, UP]),
    down: () => this.#perform("pointer", [DOWN]),
    up: () => this.#perform("pointer", [UP]),
  };

  constructor(command) {
    super();
    this.#command = command;
  }

  async prepare(handle, viewport) {
    await this.#tellBrowser("setHandle", handle);
    await this.evaluateOnNewDocument(reportErrors);
    await this.setViewport(viewport);
    await this.bringToFront();
  }

  onEvent(event, text) {
    if (event === "pageerror") this.emit(event, new Error(text));
    else if (event === "request") this.emit(event, { url: () => text });
    else this.emit(event);
  }

  #perform(type, actions) {
    return this.#command("POST /actions", { actions: [{ type, id: type, actions }] });
  }

  /** Runs a command of webkit-browser.js. */
  #tellBrowser(...message) {
    return this.evaluate(
      (message) => void window.webkit.messageHandlers.browser.postMessage(message),
      message,
    );
  }

  /** `run` is a function, or the text of a script without a result. */
  evaluate(run, ...values) {
    return this.#valueOf(callOf(typeof run === "string" ? `() => {${run}\n}` : run, values));
  }

  async #valueOf(expression) {
    const script = `return (async () => JSON.stringify({ value: await ${expression}, url: location.href }))()`;
    const { value, url } = JSON.parse(
      await this.#command("POST /execute/sync", { script, args: [] }),
    );
    this.#url = url;
    return value;
  }

  evaluateOnNewDocument(run, ...values) {
    return this.#tellBrowser("addScript", callOf(run, values));
  }

  $$eval(selector, run, ...values) {
    const withAll = `(selector, ...values) => (${run})([...document.querySelectorAll(selector)], ...values)`;
    return this.#valueOf(callOf(withAll, [selector, ...values]));
  }

  $eval(selector, run, ...values) {
    const withFirst = `([first], selector, ...values) => {
      if (!first) throw new Error("nothing matches " + selector);
      return (${run})(first, ...values);
    }`;
    return this.$$eval(selector, withFirst, selector, ...values);
  }

  waitForFunction(run, _options, ...values) {
    return eventually(async () => assert(await this.evaluate(run, ...values), String(run)));
  }

  waitForSelector(selector, { visible = false } = {}) {
    return eventually(async () => {
      const isVisible = await this.$eval(selector, (element) => element.checkVisibility());
      assert(isVisible || !visible, `${selector} is hidden`);
    });
  }

  async hover(selector) {
    await this.mouse.move(...(await eventually(() => this.evaluate(middleOf, selector))));
  }

  async click(selector, { button = "left" } = {}) {
    await this.hover(selector);
    const number = { left: 0, right: 2 }[button];
    await this.#perform(
      "pointer",
      [DOWN, UP].map((action) => ({ ...action, button: number })),
    );
  }

  async setViewport(viewport) {
    const size = [viewport.width, viewport.height];
    this.#viewport = viewport;
    await this.#tellBrowser("resize", ...size);
    await becomes(() => this.evaluate(() => [innerWidth, innerHeight]), size);
  }

  /** It knows only the feature prefers-color-scheme. */
  async emulateMediaFeatures([{ name, value }]) {
    await this.#tellBrowser("preferDark", value === "dark");
    const matches = (query) => matchMedia(query).matches;
    await becomes(() => this.evaluate(matches, `(${name}: ${value})`), true);
  }

  async bringToFront() {
    await this.#tellBrowser("present");
    await this.waitForFunction(() => document.hasFocus());
  }

  /** WebDriver's own command for this sometimes never answers. */
  async screenshot({ path }) {
    for (let frame = 0; frame < FRAMES_UNTIL_PAINTED; frame++)
      await this.evaluate(() => new Promise(requestAnimationFrame));
    const saved = once(this, "screenshot", { signal: AbortSignal.timeout(DEADLINE_MS) });
    await this.#tellBrowser("screenshot", path);
    await saved;
  }

  async close() {
    await this.#command("DELETE /window");
    this.emit("close");
  }

  focus = (selector) => this.$eval(selector, (element) => element.focus());
  goto = (url) => this.#command("POST /url", { url });
  goBack = () => this.#command("POST /back");
  reload = () => this.#command("POST /refresh");
  title = () => this.evaluate(() => document.title);
  viewport = () => this.#viewport;
  /** As of the last script. */
  url = () => this.#url;
}
