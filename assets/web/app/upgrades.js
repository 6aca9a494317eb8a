// Installs the service worker, which keeps a copy of the page, and offers a newer one when it is
// complete. The page never reloads unless the user asks for it.

import { backoffMs } from "./client/time.js";

const WORKER = "/service-worker.js";
/** During a rolling upgrade every server sends its clients elsewhere once, which causes a check. */
const CHECK_MS = 60 * 60_000;
const LONGEST_RETRY_MS = 60_000;

/** The content security policy allows scripts only from an address that this policy has passed. */
function workerUrl() {
  /** @type {{createPolicy: (name: string, rules: object) => {createScriptURL: (url: string) => string}} | undefined} */
  const trustedTypes = Reflect.get(window, "trustedTypes");
  return (
    trustedTypes
      ?.createPolicy("service-worker", { createScriptURL: () => WORKER })
      .createScriptURL(WORKER) ?? WORKER
  );
}

export class Upgrades {
  onReady = () => {};
  /** @type {ServiceWorkerRegistration | undefined} */
  #registration;
  #url = workerUrl();
  #failures = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;

  constructor() {
    setInterval(() => this.check(), CHECK_MS);
  }

  /** Fails silently while this page's own server is down. */
  async check() {
    try {
      if (this.#registration) await this.#registration.update();
      else await this.#register();
    } catch {
      this.#onFailure();
    }
  }

  reload() {
    const waiting = this.#registration?.waiting;
    if (!waiting) return location.reload();
    waiting.addEventListener(
      "statechange",
      () => waiting.state !== "activating" && location.reload(),
    );
    waiting.postMessage("activate");
  }

  /** Without a copy the page would not open in an outage, so the first one is tried more often. */
  #onFailure() {
    // The browser removes a registration whose first installation fails.
    if (!this.#registration?.active) this.#registration = undefined;
    const longestMs = this.#registration ? CHECK_MS : LONGEST_RETRY_MS;
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => this.check(), backoffMs(this.#failures++, longestMs));
  }

  async #register() {
    const registration =
      (await navigator.serviceWorker.getRegistration()) ??
      (await navigator.serviceWorker.register(this.#url));
    this.#registration = registration;
    const offer = () => registration.waiting && registration.active && this.onReady();
    const follow = () => {
      const worker = registration.installing;
      worker?.addEventListener("statechange", () => {
        if (worker.state === "redundant") this.#onFailure();
        offer();
      });
    };
    registration.addEventListener("updatefound", follow);
    follow();
    // The installation may have failed before it could be followed.
    if (!(registration.installing ?? registration.waiting ?? registration.active))
      this.#onFailure();
    offer();
  }
}
