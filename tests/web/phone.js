// The browser of `benches/compare --jobs phone`. Each line of standard input is a step and its
// arguments in JSON, and is answered with a number. Times are milliseconds since the navigation.

import { createInterface } from "node:readline";
import { PHONE, Tab, withBrowser } from "./support/browser.js";

class Phone extends Tab {
  /** @param {string} url */
  async visit(url) {
    const [at] = await Promise.all([this.#shown("[name=password]"), this.page.goto(url)]);
    return at;
  }

  /**
   * Logs in, opens the room, and waits until the browser has a copy of the page.
   * @param {string} user
   * @param {string} password
   * @param {string} room
   */
  async enter(user, password, room) {
    await this.logIn(user, password);
    await this.#shown(`[name="${room}"]`);
    await this.press(room);
    await this.#shown(".message .text");
    await this.page.waitForFunction(
      () => navigator.serviceWorker.controller?.state === "activated",
    );
  }

  /** @param {string} text of the last message */
  async reload(text) {
    await this.page.evaluate(() => (window.isLeaving = true));
    const [at] = await Promise.all([this.see(text), this.page.reload()]);
    return at;
  }

  /** @param {string} room */
  async openPictures(room) {
    await this.goTo(room);
    await this.#shown(".attachment");
  }

  loadingPictures() {
    return this.count(".attachment:not(:has(img))");
  }

  /** @param {string} text of a message */
  see(text) {
    return this.#shown(".message .text", text);
  }

  /**
   * Resolves with the time of the first frame that has such an element.
   * @param {string} selector
   */
  async #shown(selector, text = "") {
    const shownAt = (selector, text) => {
      const matches = (element) => element.textContent.includes(text) && element.checkVisibility();
      const isShown = !window.isLeaving && [...document.querySelectorAll(selector)].some(matches);
      return isShown && performance.now();
    };
    return (await this.page.waitForFunction(shownAt, {}, selector, text)).jsonValue();
  }
}

// The caller has the deadline, which depends on the line.
const options = {
  args: ["--ignore-certificate-errors"],
  defaultViewport: PHONE,
  protocolTimeout: 0,
};
await withBrowser(options, async (browser) => {
  const phone = new Phone();
  phone.page = await browser.newPage();
  phone.page.setDefaultTimeout(0);
  console.log("ready");
  for await (const line of createInterface(process.stdin)) {
    const [step, ...values] = JSON.parse(line);
    console.log(String((await phone[step](...values)) ?? 0));
  }
}).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
