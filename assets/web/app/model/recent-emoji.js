// The emoji that the user has chosen last. They are a convenience, so failures are not reported.

import * as storage from "../client/storage.js";

const MOST = 14;

export const recentEmoji = async () => (await storage.load("recentEmoji").catch(() => [])) ?? [];

/** @param {string} emoji */
export async function rememberEmoji(emoji) {
  const all = new Set([emoji, ...(await recentEmoji())]);
  await storage.save("recentEmoji", [...all].slice(0, MOST)).catch(() => {});
}
