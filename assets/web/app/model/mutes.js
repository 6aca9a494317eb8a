// Mutes conversations for a time. As in the terminal client, that holds only on this device.

/** @import { Conversation } from "./conversation.js" */

export const USUAL_MUTE_MS = 3_600_000;
/** The bookmarks of each tab listen to this channel. */
export const MUTES_CHANNEL = "rustchat mutes";

/**
 * Tells all tabs, including this one.
 * @param {Conversation} conversation
 * @param {number} ms With 0, the mute ends.
 */
export function mute({ key }, ms) {
  new BroadcastChannel(MUTES_CHANNEL).postMessage({ key, untilMs: ms && Date.now() + ms });
}
