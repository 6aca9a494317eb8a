// Mutes conversations for a time. As in the terminal client, that holds only on this device.

import { mutesOf, setMutedUntil } from "./bookmarks.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

export const USUAL_MUTE_MS = 3_600_000;
const CHANNEL = "rustchat mutes";
const EXPIRY_CHECK_MS = 30_000;

/** @param {Chat} chat */
export function applyMutes(chat) {
  const mutes = mutesOf(chat);
  for (const conversation of chat.model?.conversations.values() ?? []) {
    const wasMuted = conversation.isMuted;
    conversation.isMuted = (mutes?.get(conversation.key) ?? 0) > Date.now();
    if (conversation.isMuted !== wasMuted) chat.onChange();
  }
}

/** The tab that notifies may be another one than that in which the user mutes. @param {Chat} chat */
export function followMutes(chat) {
  new BroadcastChannel(CHANNEL).onmessage = ({ data: { key, untilMs } }) => {
    setMutedUntil(chat, key, untilMs);
    applyMutes(chat);
  };
  setInterval(() => applyMutes(chat), EXPIRY_CHECK_MS);
}

/**
 * Tells all tabs, including this one.
 * @param {Conversation} conversation
 * @param {number} ms With 0, the mute ends.
 */
export function mute({ key }, ms) {
  new BroadcastChannel(CHANNEL).postMessage({ key, untilMs: ms && Date.now() + ms });
}
