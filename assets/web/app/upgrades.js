// Installs the service worker, which keeps a copy of the page, and offers a newer one when it is
// complete. The page never reloads unless the user asks for it.

const WORKER = "/service-worker.js";
/** During a rolling upgrade every server sends its clients elsewhere once, which causes a check. */
const CHECK_MS = 60 * 60_000;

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

  constructor() {
    setInterval(() => this.check(), CHECK_MS);
  }

  /** Fails silently while this page's own server is down. */
  async check() {
    try {
      if (this.#registration) await this.#registration.update();
      else await this.#register();
    } catch {
      // The next session checks again.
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

  async #register() {
    const registration =
      (await navigator.serviceWorker.getRegistration()) ??
      (await navigator.serviceWorker.register(this.#url));
    this.#registration = registration;
    const offer = () => registration.waiting && registration.active && this.onReady();
    const follow = () => {
      const worker = registration.installing;
      worker?.addEventListener("statechange", () => {
        // The browser removes a registration whose first installation fails.
        if (worker.state === "redundant" && !registration.active) this.#registration = undefined;
        offer();
      });
    };
    registration.addEventListener("updatefound", follow);
    follow();
    offer();
  }
}
