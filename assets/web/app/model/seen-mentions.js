// Stores on the servers which mentions the user has seen beyond the read marker, for all devices.

import { pause } from "../client/time.js";
import { Feature } from "../protocol/codes.js";

/** @import { Chat } from "./chat.js" */

const RETRY_MS = 2000;

/**
 * Sends what this tab has seen, and forgets what the servers have confirmed. Call this after each
 * change. With servers that cannot store them, seen mentions last as long as the tab.
 * @param {Chat} chat
 */
export function saveSeenMentions(chat) {
  const { model, status } = chat;
  if (status.phase !== "live" || !model?.supports(Feature.THREADS)) return;
  for (const { id, details, read, seenHere } of model.conversations.values()) {
    for (const seq of seenHere.keys())
      if (seq <= read || details?.seenMentions?.includes(seq)) seenHere.delete(seq);
    const seqs = [...seenHere.keys()].filter((seq) => seenHere.get(seq) === "unsent");
    if (seqs.length === 0) continue;
    for (const seq of seqs) seenHere.set(seq, "sent");
    chat.setAttribute({ seeMentions: { conversation: id, seqs } }).catch(async () => {
      await pause(RETRY_MS);
      for (const seq of seqs) if (seenHere.has(seq)) seenHere.set(seq, "unsent");
      chat.onChange();
    });
  }
}
