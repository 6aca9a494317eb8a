// Starts WebKit on a display of its own, and talks to its WebDriver. One browser has one profile.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { reserveSubnet } from "./subnet.js";
import { DEADLINE_MS, eventually } from "./wait.js";
import { WebKitPage } from "./webkit-page.js";

const DRIVER_PORT = 4444;
const LOG_CHARACTERS = 2000;

export class WebKit {
  #home = fs.mkdtempSync(path.join(os.tmpdir(), "rustchat-webkit-"));
  #environment = {
    PATH: process.env.PATH,
    HOME: this.#home,
    LANG: "C.UTF-8",
    // There is neither a desktop nor a graphics card.
    DBUS_SESSION_BUS_ADDRESS: "disabled:",
    GIO_USE_PROXY_RESOLVER: "dummy",
    GIO_USE_NETWORK_MONITOR: "base",
    GSETTINGS_BACKEND: "memory",
    NO_AT_BRIDGE: "1",
    WEBKIT_DISABLE_COMPOSITING_MODE: "1",
    WEBKIT_SKIA_ENABLE_CPU_RENDERING: "1",
    // Otherwise each profile scans the plugins for sound and video.
    GST_PLUGIN_SYSTEM_PATH: "",
  };
  #processes = [];
  #log = "";
  #url;
  #viewport;
  #pages = new Map();
  /** The session ends with its last window, so this one stays open, and empty. */
  #firstWindow;
  #currentWindow;
  #commands = Promise.resolve();

  static async launch(options) {
    const browser = new WebKit();
    try {
      await browser.#start(options);
      return browser;
    } catch (error) {
      await browser.close();
      throw new Error(`WebKit does not start:\n${browser.#log}`, { cause: error });
    }
  }

  async #start({ viewport, isPrivate, downloadBehavior, pageLoadStrategy, ...options }) {
    const { userDataDir = `${this.#home}/profile` } = options;
    this.#viewport = viewport;
    const screen = ["-screen", "0", "1600x1200x24", "-extension", "GLX"];
    const display = this.#spawn("Xvfb", ["-displayfd", "1", "-noreset", ...screen]);
    const [number] = await once(display, "line", { signal: AbortSignal.timeout(DEADLINE_MS) });
    this.#environment.DISPLAY = `:${number}`;

    const host = `${reserveSubnet()}.1`;
    this.#url = `http://${host}:${DRIVER_PORT}`;
    const driver = this.#spawn("WebKitWebDriver", [`--host=${host}`, `--port=${DRIVER_PORT}`]);
    driver.on("line", (line) => {
      const { handle, event, text } = JSON.parse(line);
      this.#pages.get(handle)?.onEvent(event, text);
    });
    await eventually(() => this.#request("GET /status"));

    const downloadPath = downloadBehavior?.downloadPath ?? this.#home;
    fs.mkdirSync(downloadPath, { recursive: true });
    const settings = JSON.stringify({ userDataDir: !isPrivate && userDataDir, downloadPath });
    const args = ["-m", path.join(import.meta.dirname, "webkit-browser.js"), settings];
    const alwaysMatch = {
      "webkitgtk:browserOptions": { binary: "gjs", args },
      pageLoadStrategy,
      timeouts: { script: DEADLINE_MS, pageLoad: DEADLINE_MS },
    };
    const { sessionId } = await this.#request("POST /session", { capabilities: { alwaysMatch } });
    this.#url += `/session/${sessionId}`;
    this.#firstWindow = await this.#request("GET /window");
  }

  /**
   * Returns the lines of its output. The program and all that it starts are a process group, which
   * ends when its standard input closes, so it never outlives the test.
   */
  #spawn(program, words) {
    const child = spawn("sh", ["-c", '"$@" & read -r _; kill 0', "sh", program, ...words], {
      env: this.#environment,
      detached: true,
    });
    child.stderr.on("data", (text) => (this.#log = (this.#log + text).slice(-LOG_CHARACTERS)));
    this.#processes.push({ child, closed: once(child, "close") });
    return createInterface(child.stdout);
  }

  async #request(command, body = {}) {
    const [method, route] = command.split(" ");
    const response = await fetch(this.#url + route, {
      method,
      body: method === "POST" ? JSON.stringify(body) : undefined,
      signal: AbortSignal.timeout(2 * DEADLINE_MS),
    }).catch((error) => assert.fail(`${command}: ${error}\n${this.#log}`));
    const { value } = await response.json();
    if (response.ok) return value;
    // The driver gives no reason when it loses the browser.
    throw new Error(`${command}: ${value.error}: ${value.message || this.#log}`);
  }

  /** Commands take turns, since WebDriver has one current window. */
  #command(handle, command, body) {
    const result = this.#commands.then(async () => {
      if (handle !== this.#currentWindow) await this.#request("POST /window", { handle });
      this.#currentWindow = handle;
      return this.#request(command, body);
    });
    this.#commands = result.catch(() => {});
    return result;
  }

  async newPage() {
    const { handle } = await this.#command(this.#firstWindow, "POST /window/new");
    const page = new WebKitPage((command, body) => this.#command(handle, command, body));
    this.#pages.set(handle, page);
    page.on("close", () => this.#pages.delete(handle));
    await page.prepare(handle, this.#viewport);
    return page;
  }

  pages = () => [...this.#pages.values()];

  async close() {
    for (const { child, closed } of this.#processes.toReversed()) {
      child.stdin.end();
      await closed;
    }
    fs.rmSync(this.#home, { recursive: true, force: true });
  }
}
