// Makes a link that logs another browser in, and follows it until it is used or has ended.

import { pause } from "../client/time.js";
import { hex } from "../protocol/bytes.js";

/** @import { DeviceLink } from "../generated.js" */
/** @import { Client } from "../client/client.js" */

/** Servers do not announce a user's new device, so the page asks at this interval. */
const POLL_MS = 1500;

/** @param {string} url */
export const isLoopback = (url) =>
  /^(127(\.\d+){3}|0\.0\.0\.0|\[::1?\]|(.+\.)?localhost\.?)$/.test(new URL(url).hostname);

/**
 * The page's own address is known to work, unless it leads through a tunnel on this machine.
 * @param {string} own
 * @param {string[]} announced
 */
export const addressForPhone = (own, announced) =>
  [own, ...announced].find((url) => !isLoopback(url)) ?? own;

export class Pairing {
  /** @type {"waiting" | "used" | "ended"} */
  state = "waiting";
  /** A copied link is for later, so it stays valid when its dialog closes. */
  isCopied = false;
  #client;
  #endMs;

  /**
   * @param {Client} client
   * @param {DeviceLink} link
   */
  constructor(client, link) {
    this.#client = client;
    this.link = link;
    this.#endMs = Date.now() + Number(link.validMs);
  }

  get remainingMs() {
    return Math.max(this.#endMs - Date.now(), 0);
  }

  /**
   * Resolves when the link is used, or can be used no more. After an abort it withdraws the link,
   * since somebody may have photographed the screen. That outlasts a failover.
   * @param {AbortSignal} signal
   */
  async watch(signal) {
    await pause(POLL_MS, signal);
    while (!(signal.aborted && this.isCopied)) {
      const isExpired = this.remainingMs === 0;
      await this.#check(signal.aborted || isExpired).catch(() => {
        if (isExpired) this.state = "ended";
      });
      if (this.state !== "waiting") return;
      await pause(POLL_MS, signal.aborted ? undefined : signal);
    }
  }

  /** @param {boolean} isUnwanted */
  async #check(isUnwanted) {
    const { device } = this.link;
    const { deviceList } = await this.#client.request({ devices: {} });
    const found = deviceList?.devices.find(({ id }) => hex(id) === hex(device));
    if (found?.revoked) this.state = "ended";
    else if (found?.seenAtMs) this.state = "used";
    else if (isUnwanted) {
      await this.#client.request({ revoke: { device } });
      this.state = "ended";
    }
  }
}
