// Keeps the browser's subscription and the servers' record of it in line with the user's choice.
// Either can end without notice, so they are compared in each session.

import { PushState } from "../generated.js";
import * as storage from "../client/storage.js";
import {
  endpointOf,
  hasKey,
  hasPush,
  isPermitted,
  subscribe,
  unsubscribe,
} from "../client/subscription.js";
import { hex } from "../protocol/bytes.js";
import { Code, Feature, explain, hasCode } from "../protocol/codes.js";

/** @import { PushInfo } from "../generated.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/** @import { Chat } from "./chat.js" */

const RENEW_MS = 3_600_000;
const RETRY_MS = 10_000;
/** Names the lock of all tabs, and the channel on which they and the worker report a change. */
const SHARED = "rustchat push";

/** @param {unknown} error */
const isTemporary = (error) => hasCode(error, Code.DISCONNECTED, Code.OVERLOADED);

export class Push {
  /** Missing until the user has chosen. @type {boolean | undefined} */
  isWanted;
  /** The choice was read from the storage. */
  isLoaded = false;
  /** @type {PushInfo | undefined} */
  info;
  /** Explains the failure of the last renewal. */
  problem = "";
  #chat;
  /** @type {PushManager | undefined} */
  #manager;
  #channel = new BroadcastChannel(SHARED);
  /** The circumstances of the last renewal. */
  #renewedFor = "";

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    this.#channel.onmessage = () => this.renewSoon();
    if (!hasPush()) return;
    void navigator.serviceWorker?.ready.then(({ pushManager }) => {
      this.#manager = pushManager;
      this.renewSoon();
    });
  }

  /** The servers' record of this device's subscription. */
  get own() {
    const id = this.#chat.model?.device.id;
    return id && this.info?.subscriptions.find(({ device }) => hex(device) === hex(id));
  }

  /** Names the reason, if push cannot be turned on. */
  get obstacle() {
    const { model, status, troubleSince } = this.#chat;
    if (!hasPush()) return "unsupported";
    if (status.server && !model?.supports(Feature.PUSH)) return "old";
    if (this.info?.state === PushState.OFF) return "off";
    if (Notification.permission === "denied") return "denied";
    if (!this.info || troubleSince !== undefined) return "waiting";
    return this.#manager ? undefined : "uninstalled";
  }

  get isWorking() {
    return Boolean(this.isWanted && this.own && this.info?.state === PushState.ON);
  }

  /** Call this whenever the chat has changed. */
  follow() {
    const { model, status, troubleSince } = this.#chat;
    const circumstances = [
      status.phase,
      status.server?.url,
      model?.features,
      troubleSince,
      hasPush() && Notification.permission,
      Math.floor(Date.now() / RENEW_MS),
    ].join();
    if (circumstances === this.#renewedFor) return;
    this.#renewedFor = circumstances;
    this.#inTurn(() => this.#renew()).catch((/** @type {unknown} */ error) => {
      if (isTemporary(error)) setTimeout(() => this.renewSoon(), RETRY_MS);
      else this.problem = explain(error);
    });
  }

  renewSoon() {
    this.#renewedFor = "";
    this.#chat.onChange();
  }

  /** Call this within the user's gesture: Safari asks for the permission at no other time. */
  async turnOn() {
    const manager = this.#manager;
    const key = this.info?.key;
    if (!manager || !key) return;
    const permitted = subscribe(manager, key);
    const register = async () => {
      await permitted;
      // A renewal that was under way may have ended the first subscription.
      await this.#register(manager, key);
      this.isWanted = true;
      await storage.save("wantsPush", true);
    };
    try {
      await Promise.all([permitted, this.#inTurn(register)]);
      this.#channel.postMessage("changed");
    } catch (error) {
      this.renewSoon();
      throw error;
    }
  }

  /** Works without a server, too. */
  async turnOff() {
    await this.#inTurn(async () => {
      this.isWanted = false;
      await storage.save("wantsPush", false);
      await unsubscribe();
    });
    this.#channel.postMessage("changed");
    this.renewSoon();
  }

  /** The next user of this browser must find no notification, even if the servers were not told. */
  async onLogout() {
    if (!this.#manager) return;
    await unsubscribe();
    const registration = await navigator.serviceWorker.ready;
    for (const shown of await registration.getNotifications().catch(() => [])) shown.close();
  }

  /** @param {Bytes} device */
  async remove(device) {
    await this.#chat.setAttribute({ unsubscribe: device });
    await this.refresh();
  }

  /** Waits for a renewal that is under way, which may replace the subscription. */
  async settle() {
    await navigator.locks.request(SHARED, () => this.refresh());
  }

  async refresh() {
    this.info = (await this.#chat.client.request({ askPush: {} })).pushInfo;
    const { model } = this.#chat;
    if (model) model.people.teams = this.info?.teams ?? [];
    this.#chat.onChange();
  }

  /** @param {() => Promise<void>} change */
  async #inTurn(change) {
    try {
      await navigator.locks.request(SHARED, change);
      this.problem = "";
    } finally {
      this.#chat.onChange();
    }
  }

  async #renew() {
    const { model, troubleSince } = this.#chat;
    if (!model) this.info = undefined;
    this.isWanted = await storage.load("wantsPush");
    this.isLoaded = true;
    if (!this.isWanted) await unsubscribe();
    if (!model?.supports(Feature.PUSH) || troubleSince !== undefined) return;
    await this.refresh();
    const { info, own } = this;
    const manager = this.#manager;
    if (!this.isWanted || !hasPush() || (manager && !(await isPermitted(manager)))) {
      // Otherwise senders and drills would take this device for reachable.
      if (own) await this.remove(own.device);
      if (this.isWanted) throw new Error("this browser has withdrawn the permission to notify");
      return;
    }
    if (!manager || !info || info.state === PushState.OFF) return;
    const present = await manager.getSubscription();
    // The servers drop an endpoint that its service has ended, while the browser may still have it.
    if (present && !(own && hasKey(present, info.key))) await unsubscribe();
    try {
      await this.#register(manager, info.key);
    } catch (error) {
      // Nothing has replaced the subscription, so the servers must not count on it either.
      if (own && !(await manager.getSubscription())) await this.remove(own.device);
      throw error;
    }
  }

  /**
   * @param {PushManager} manager
   * @param {Bytes} key
   */
  async #register(manager, key) {
    // Outside a gesture, iOS may refuse to subscribe even if it has a subscription.
    const present = await manager.getSubscription();
    const subscription = present && hasKey(present, key) ? present : await subscribe(manager, key);
    try {
      await this.#chat.setAttribute({ subscribe: endpointOf(subscription) });
    } catch (cause) {
      if (isTemporary(cause)) throw cause;
      const { host } = new URL(subscription.endpoint);
      throw new Error(`${explain(cause)} This browser's service is ${host}.`, { cause });
    }
    await this.refresh();
    // The key was rotated in between, and the servers would sign with the wrong one.
    if (this.info && hex(this.info.key) !== hex(key)) this.renewSoon();
  }
}
