// Loads the parts of the page that the login does not need. src/page/mod.rs lists their entries in
// the same order, and serves each with its modules as one file. A part has styles of the same name.

import { backoffMs, pause } from "./client/time.js";

/** A request to a machine without power gets no error, so another one joins it after this time. */
const STALLED_MS = 30_000;
const LONGEST_RETRY_MS = 8000;
const NOT_FOUND = 404;

/** @param {string} href */
const loadStyles = (href) =>
  new Promise((resolve, reject) => {
    const link = document.createElement("link");
    // While styles for the screen are loading, WebKit draws no new element, such as a message.
    Object.assign(link, { rel: "stylesheet", media: "print", fetchPriority: "high", href });
    link.addEventListener("load", () => resolve((link.media = "all")), { once: true });
    link.onerror = () => {
      link.remove();
      reject(new Error(`${href} has not loaded`));
    };
    document.head.append(link);
  });

/** @template T The exports of its entry. */
export class Part {
  onChange = () => {};
  /** @type {T | undefined} */
  exports;
  /** With "replaced", the server has another version. @type {"failed" | "replaced" | undefined} */
  problem;
  #url;
  #previous;
  #isStyled;
  /** @type {Promise<T> | undefined} */
  #loaded;

  /**
   * @param {string} entry
   * @param {Part<unknown>} [previous] Has modules that this part uses.
   */
  constructor(entry, previous, isStyled = true) {
    this.#isStyled = isStyled;
    this.#url = new URL(entry, import.meta.url).href;
    this.#previous = previous;
  }

  /** Tries until it succeeds. */
  load() {
    return (this.#loaded ??= new Promise((resolve) => void this.#retry(resolve)));
  }

  /** @param {(exports: T) => void} resolve */
  async #retry(resolve) {
    await this.#previous?.load();
    /** @type {T | undefined} */
    let script;
    let hasStyles = !this.#isStyled;
    for (let failures = 0; !this.exports; failures++) {
      // A browser remembers a failed module by its address.
      const url = failures === 0 ? this.#url : `${this.#url}?retry=${failures}`;
      const attempt = Promise.all([
        script ?? import(url).then((/** @type {T} */ exports) => (script = exports)),
        hasStyles ||
          loadStyles(url.replace("-part.js", "-part.css")).then(() => (hasStyles = true)),
      ]).then(([exports]) => {
        this.exports = exports;
        resolve(exports);
        this.onChange();
      });
      await Promise.race([attempt.catch(console.warn), pause(STALLED_MS)]);
      if (this.exports) return;
      void this.#findProblem();
      await pause(backoffMs(failures, LONGEST_RETRY_MS));
    }
  }

  /** A failed import does not tell its status. */
  async #findProblem() {
    const signal = AbortSignal.timeout(LONGEST_RETRY_MS);
    const response = await fetch(this.#url, { method: "HEAD", signal }).catch(() => undefined);
    this.problem = response?.status === NOT_FOUND ? "replaced" : "failed";
    this.onChange();
  }
}

/** @type {Part<typeof import("./chat-part.js")>} */
export const chatPart = new Part("chat-part.js");
/** @type {Part<typeof import("./rare-part.js")>} */
export const rarePart = new Part("rare-part.js", chatPart);
/** @type {Part<typeof import("./emoji-part.js")>} */
export const emojiPart = new Part("emoji-part.js", chatPart, false);
