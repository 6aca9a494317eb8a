// Binds a typed response to the urgent message that was shown when the user began to type it.

import { Feature, Kind } from "../protocol/codes.js";
import { awaitingMe, callsIn, mayAcknowledge } from "./urgent.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Call } from "./urgent.js" */
/**
 * The messages in the bar. Unless it `isSettled`, the first one has only just replaced another.
 * @typedef {{calls: Call[], isSettled: boolean}} Shown
 */

/** Input within this time after a change was meant for what was there before. */
export const REACTION_MS = 1000;
/** As `Response::of` in crates/chat/src/messages/metadata.rs, without drill codes. */
const RESPONSE = /^(?:(@\S*|\S*[:,])\s+)?(?:(take)|ack(\s+all)?)\s*[.!]*$/i;

/** @type {Call[]} */
let drawn = [];
let replacedAt = -Infinity;

export class TargetChanged extends Error {
  constructor() {
    super(
      "nothing was acknowledged: a new urgent message has just appeared. Read it, then respond again",
    );
  }
}

/** Records what the bar shows. @param {Call[]} calls */
export function onShown(calls, now = performance.now()) {
  if (drawn.length > 0 && drawn[0].key !== calls.at(0)?.key) replacedAt = now;
  drawn = calls;
}

/** @returns {Shown} */
export const shownNow = (now = performance.now()) => ({
  calls: drawn,
  isSettled: now - replacedAt >= REACTION_MS,
});

/**
 * The message that a response is meant for, if any. Throws if the user cannot have read it.
 * @param {Chat} chat
 * @param {Conversation} here
 * @param {Shown | undefined} shown
 * @param {{isTake?: boolean, fits?: (call: Call) => boolean}} response
 */
export function targetOf(chat, here, shown, { isTake, fits = () => true } = {}) {
  const call = shown?.calls.find(fits);
  if (call && shown?.isSettled) return call;
  if (call || awaitingMe(chat).some(fits)) throw new TargetChanged();
  // A late acknowledgement counts, and a message can be taken after it was acknowledged.
  const earlier = chat.model ? callsIn(chat.model, here).filter(fits) : [];
  return earlier.findLast((one) => (isTake ? one.own && one.isOpen : mayAcknowledge(one)));
}

/**
 * The message to which a text such as `ack` is sent as a reply. Otherwise the servers would choose
 * one when the text arrives, which may be much later.
 * @param {Chat} chat
 * @param {Conversation} here
 * @param {Shown | undefined} shown
 * @param {string} text
 */
export function targetOfText(chat, here, shown, text) {
  const { model } = chat;
  const [response, to = "", take, all] = RESPONSE.exec(text.trim()) ?? [];
  if (!response || !model || ((take || all) && !model.supports(Feature.PAGING))) return undefined;
  const willWait = chat.troubleSince !== undefined;
  if (all && willWait)
    throw new Error(
      "“ack all” cannot wait for a server, as it would cover alerts that you have not seen. Send “ack”",
    );
  if (all) return undefined;
  const name = to.toLowerCase().replace(/^@|[:,]$/g, "");
  /** @param {Call} call */
  const fits = ({ conversation, sender }) => conversation === here && (!name || sender === name);
  const call = targetOf(chat, here, shown, { isTake: Boolean(take), fits });
  if (willWait) {
    // Nothing may page the user now, but something may by the time this is sent.
    const last = call ?? callsIn(model, here).findLast(fits);
    return last?.message ?? here.timeline?.messages.findLast(({ kind }) => kind === Kind.TEXT)?.id;
  }
  // Long after a page has ended, `ack` is an ordinary word again.
  return call?.isOpen || !shown?.isSettled ? call?.message : undefined;
}
