// Sends a test push to this device, and follows how far it gets.

import { pause } from "../client/time.js";

/** @import { SubscriptionInfo } from "../generated.js" */
/** @typedef {"sending" | "unsent" | "accepted" | "unconfirmed" | "shown" | "rejected" | "gone"} Progress */

const POLL_MS = 500;
const POLLS = 80;

/**
 * Times are only compared for equality, since clocks may be wrong.
 * @param {SubscriptionInfo} before
 * @param {SubscriptionInfo | undefined} now
 * @returns {Progress}
 */
export function progressOf(before, now) {
  if (now?.sinceMs !== before.sinceMs) return "gone";
  if (now.testMs) return "sending";
  if (now.rejection) return "rejected";
  if (now.shownMs !== before.shownMs) return "shown";
  return now.acceptedMs === before.acceptedMs ? "sending" : "accepted";
}

/**
 * @param {import("./chat.js").Chat} chat
 * @param {import("./push.js").Push} push
 * @param {AbortSignal} signal
 * @param {(progress: Progress) => void} report
 */
export async function testPush(chat, push, signal, report) {
  await push.settle();
  const before = push.own;
  /** @type {Progress} */
  let progress = before ? "sending" : "gone";
  if (before) await chat.setAttribute({ testPush: before.device });
  for (let polls = 0; before && (progress === "sending" || progress === "accepted"); polls++) {
    if (signal.aborted) return;
    if (polls === POLLS) return report(progress === "sending" ? "unsent" : "unconfirmed");
    report(progress);
    await pause(POLL_MS, signal);
    try {
      await push.refresh();
      progress = progressOf(before, push.own);
    } catch {
      // The test outlasts a failover.
    }
  }
  if (progress === "gone") push.renewSoon();
  if (!signal.aborted) report(progress);
}
