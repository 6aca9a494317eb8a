// Mutes conversations for a time: on the servers if possible, and otherwise in this browser.

import { Code, Feature, hasCode } from "../protocol/codes.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

export const USUAL_MUTE_MS = 3_600_000;
/** The bookmarks of each tab listen to this channel. */
export const MUTES_CHANNEL = "rustchat mutes";

/** @param {Conversation} conversation */
export const isMutedOnServers = ({ details }) => Number(details?.mutedUntilMs) > Date.now();

/**
 * Returns whether the servers have stored the change.
 * @type {(chat: Chat, conversation: Conversation, untilMs: number) => Promise<boolean>}
 */
async function store(chat, conversation, untilMs) {
  const { id } = conversation;
  // A local mute cannot shorten one on the servers, so that change must succeed or be reported.
  const isRequired = isMutedOnServers(conversation);
  const isPossible = chat.status.phase === "live" && id !== undefined;
  if (!chat.model?.supports(Feature.PAGING) || !(isPossible || isRequired)) return false;
  try {
    // The servers reduce a later time to their own "forever".
    const end = BigInt(Math.min(untilMs, Number.MAX_SAFE_INTEGER));
    await chat.setAttribute({ mute: { conversation: id, untilMs: end } });
    return true;
  } catch (error) {
    if (isRequired || !hasCode(error, Code.DISCONNECTED, Code.OVERLOADED)) throw error;
    return false;
  }
}

/**
 * Returns where the change applies, in words.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {number} ms With 0, the mute ends.
 */
export async function mute(chat, conversation, ms) {
  const untilMs = ms && Date.now() + ms;
  const isStored = await store(chat, conversation, untilMs);
  // A remaining local mute would outlast an unmute on another device.
  new BroadcastChannel(MUTES_CHANNEL).postMessage({
    key: conversation.key,
    untilMs: isStored ? 0 : untilMs,
  });
  return isStored ? "on all your devices" : "in this browser only";
}
