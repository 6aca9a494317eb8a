// Tells readers that a message was written long before it arrived, as after an outage.

import { DAY_MS } from "../text/time.js";
import { timeInWords } from "./widgets.js";

/**
 * Empty unless the message was delayed.
 * @param {import("../model/message.js").Message} message
 */
export function delayInWords({ atMs, metadata }) {
  if (metadata?.writtenAtMs === undefined) return "";
  const writtenMs = Number(metadata.writtenAtMs);
  const isSameDay = timeInWords(writtenMs, "day") === timeInWords(atMs, "day");
  const days = Math.floor((Date.now() - writtenMs) / DAY_MS);
  if (!isSameDay && days > 1) return `written ${days} days ago`;
  return `written ${timeInWords(writtenMs, isSameDay ? "clock" : "date")}`;
}
