// This browser's subscription at its push service.

import { PushKind } from "../generated.js";
import { hex } from "../protocol/bytes.js";
import { pause } from "./time.js";

/** @import { Bytes } from "../protocol/bytes.js" */

/** A browser that cannot reach its service may never answer. This includes the user's decision. */
const SUBSCRIBE_MS = 60_000;
const UNSUBSCRIBE_MS = 3000;

export const hasPush = () => "PushManager" in globalThis && "Notification" in globalThis;

/** @param {ArrayBuffer | null} buffer */
const bytesOf = (buffer) => new Uint8Array(buffer ?? new ArrayBuffer(0));

/** @type {(subscription: PushSubscription, key: Bytes) => boolean} */
export const hasKey = ({ options }, key) => hex(bytesOf(options.applicationServerKey)) === hex(key);

/** @param {PushSubscription} subscription */
export const endpointOf = (subscription) => ({
  kind: PushKind.WEB,
  url: subscription.endpoint,
  publicKey: bytesOf(subscription.getKey("p256dh")),
  auth: bytesOf(subscription.getKey("auth")),
  page: location.origin,
  withText: true,
});

/**
 * iOS may report a granted permission as undecided, as after a tap on a notification. A subscription
 * proves that it was granted.
 * @param {PushManager} manager
 */
export async function isPermitted(manager) {
  const state = await manager.permissionState({ userVisibleOnly: true });
  if (state === "prompt") return (await manager.getSubscription()) !== null;
  return state === "granted";
}

/**
 * Returns the present subscription, if there is one. Within a gesture, it asks for the permission.
 * @param {PushManager} manager
 * @param {Bytes} applicationServerKey
 */
export async function subscribe(manager, applicationServerKey) {
  const asked = manager.subscribe({ userVisibleOnly: true, applicationServerKey });
  const subscription = await Promise.race([asked.catch(() => {}), pause(SUBSCRIBE_MS)]);
  if (subscription instanceof PushSubscription) return subscription;
  throw new Error(
    Notification.permission === "granted"
      ? "this browser cannot reach its push service: check the internet and its settings, and use no private window"
      : "push needs your permission: allow notifications for this site",
  );
}

/** Needs no server: the service refuses further pushes, and the servers then drop the endpoint. */
export async function unsubscribe() {
  if (!hasPush()) return;
  const end = async () => {
    const registration = await navigator.serviceWorker.getRegistration();
    await (await registration?.pushManager.getSubscription())?.unsubscribe();
  };
  await Promise.race([end().catch(console.warn), pause(UNSUBSCRIBE_MS)]);
}
