// Reads the system messages about urgent messages, as crates/client-core/src/paging.rs does.

import { ONLY_GROUP } from "../generated.js";
import { Kind } from "../protocol/codes.js";
import { isMentionLine } from "../text/urgency.js";

/** @import { Message } from "./message.js" */

/**
 * The note that a message is or stands for. Direct conversations have no notes, so the servers
 * record the outcome of an urgent message there as a text.
 * @param {Message} message
 * @param {string} other The member who is not its sender.
 */
export function noteOf({ kind, id, written, metadata }, other) {
  if (kind === Kind.NOTE) return written;
  if (kind !== Kind.TEXT || id.group === ONLY_GROUP) return undefined;
  const first = metadata?.acknowledgements.at(0);
  if (first) return `${first.isTaken ? "taken" : "acknowledged"} ${first.name}`;
  if (metadata?.isCancelled) return "cancelled";
  return metadata?.isUnanswered ? `unanswered ${other}` : undefined;
}

/**
 * A long alert has its mention line as a message of its own. Returns the ID of the rest.
 * @param {Message} message
 */
export const continuationOf = ({ id, metadata, written }) =>
  metadata?.urgency !== undefined && isMentionLine(written)
    ? { ...id, number: id.number + 1n }
    : undefined;
