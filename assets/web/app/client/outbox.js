// The rules of the outbox, without I/O. A message gets the device's next number before it is first
// sent, and keeps it until it has an outcome. Servers accept each number once.

import { LIMITS } from "../generated.js";
import { hex, toUtf8 } from "../protocol/bytes.js";
import { Code, Kind, Refusal } from "../protocol/codes.js";

/** @import { Outcome } from "../generated.js" */
/** @import { Device, Unsent } from "./storage.js" */
/** @typedef {{device: Device, outbox: Unsent[]}} Outbox */
/** @typedef {Unsent & {number: bigint}} Numbered */
/** @typedef {{entry: Numbered, outcome: Outcome, seq: bigint}} Committed */

/** Messages in flight. Even the longest ones stay within the server's window. */
const WINDOW = 32;
/** Half of that window, which leaves room for the IDs of files. */
const WIDEST = { messages: LIMITS.windowMessages / 2, bytes: LIMITS.windowBytes / 2 };
/** A message that has waited longer is sent only if the user confirms it. */
const OVERDUE_MS = 24 * 3_600_000;
/** No conversation has this ID, so the servers reject a message to it. */
const NO_CONVERSATION = 2n ** 63n - 1n;

/**
 * A message that is sent only if the user asks for it again.
 * @param {Unsent} entry
 * @param {string} failure
 * @returns {Unsent}
 */
export const held = (entry, failure) => ({
  ...entry,
  number: undefined,
  isAccepted: false,
  failure: entry.failure ?? failure,
});

/**
 * Holds back the messages that have waited too long, and those whose age is unknown. Edits, deletions
 * and reactions are still sent. A message keeps its number, because a server may have it (see
 * `toSend`).
 * @param {Outbox} stored
 * @param {number} nowMs
 * @returns {boolean} Whether it has held any.
 */
export function holdOverdue(stored, nowMs) {
  /** @param {Unsent} entry */
  const isDue = ({ kind, failure, isAccepted, writtenAtMs, retriedAtMs }) =>
    kind === Kind.TEXT &&
    !failure &&
    !isAccepted &&
    nowMs - (retriedAtMs ?? writtenAtMs ?? -Infinity) > OVERDUE_MS;
  if (!stored.outbox.some(isDue)) return false;
  const failure = "it may have waited for more than a day";
  stored.outbox = stored.outbox.map((entry) =>
    isDue(entry) ? { ...entry, failure, isOverdue: true } : entry,
  );
  return true;
}

/**
 * Returns the message to send under an entry's number. An overdue message is replaced by a
 * placeholder that the servers reject. The servers decide each number once. If the original has
 * arrived, they return its outcome. Otherwise the rejection keeps a delayed copy from committing.
 * @param {Numbered} entry
 * @returns {Pick<Unsent, "to" | "kind" | "text" | "refersTo" | "isUnquoted" | "file" | "mustPage" | "writtenAtMs">}
 */
export const toSend = (entry) =>
  entry.isOverdue
    ? { to: { conversation: NO_CONVERSATION }, kind: Kind.TEXT, text: "withdrawn" }
    : entry;

/**
 * Messages that have a number, and no outcome yet, in order.
 * @param {Outbox} stored
 */
export function inFlight({ outbox }) {
  const numbered = outbox.filter((entry) => entry.number !== undefined && !entry.isAccepted);
  return /** @type {Numbered[]} */ (numbered).sort((a, b) => Number(a.number - b.number));
}

/**
 * The messages to send now. They reach to the last deletion: servers with full disks accept
 * nothing until they see one.
 * @param {Outbox} stored
 */
export function sendWindow(stored) {
  const all = inFlight(stored).slice(0, WIDEST.messages);
  const wide = all.slice(0, all.findLastIndex(({ kind }) => kind === Kind.DELETION) + 1);
  const bytes = wide.reduce((sum, { text }) => sum + toUtf8(text).length, 0);
  return wide.length > WINDOW && bytes <= WIDEST.bytes ? wide : all.slice(0, WINDOW);
}

/**
 * All numbers up to this one have an outcome.
 * @param {Outbox} stored
 */
export const confirmed = (stored) =>
  (inFlight(stored).at(0)?.number ?? stored.device.nextNumber) - 1n;

/**
 * Numbers the messages that are ready. That of a file waits for its upload, and delays no other.
 * @param {Outbox} stored
 * @param {(entry: Unsent) => boolean} awaitsJoin
 */
export function assignNumbers(stored, awaitsJoin) {
  let { nextNumber } = stored.device;
  stored.outbox = stored.outbox.map((entry) => {
    const isReady =
      entry.number === undefined &&
      !entry.failure &&
      (entry.file?.isUploaded ?? true) &&
      !awaitsJoin(entry);
    return isReady ? { ...entry, number: nextNumber++ } : entry;
  });
  if (nextNumber !== stored.device.nextNumber) stored.device = { ...stored.device, nextNumber };
}

/**
 * Whether a message with this outcome must be sent again under its number.
 * @param {Outcome} outcome
 */
export const isUndecided = ({ refusal }) =>
  refusal === Code.OVERLOADED || refusal === Code.UNKNOWN_DEVICE;

/**
 * @param {Outcome[]} outcomes
 * @param {bigint | undefined} number
 */
const outcomeOf = (outcomes, number = 0n) =>
  outcomes.findLast(
    ({ firstNumber, count }) => firstNumber <= number && number < firstNumber + BigInt(count),
  );

/**
 * Applies outcomes. Returns the messages that are committed, and so have left the outbox.
 * @param {Outbox} stored
 * @param {Outcome[]} outcomes
 */
export function settle(stored, outcomes) {
  /** @type {Committed[]} */
  const committed = [];
  stored.outbox = stored.outbox.flatMap((entry) => {
    const { number } = entry;
    const outcome = outcomeOf(outcomes, number);
    if (!outcome || !number || isUndecided(outcome)) return [entry];
    if (outcome.refusal) return [held(entry, new Refusal(outcome.refusal).message)];
    // An overdue message may turn out to have been accepted long ago.
    const accepted = { ...entry, isAccepted: true, failure: undefined, isOverdue: false };
    if (outcome.firstSeq === 0n) return [entry.isAccepted ? entry : accepted];
    const seq = outcome.firstSeq + number - outcome.firstNumber;
    committed.push({ entry: { ...entry, number }, outcome, seq });
    return [];
  });
  return committed.sort((a, b) => Number(a.seq - b.seq));
}

/**
 * Removes the accepted messages that have arrived in their rooms.
 * @param {Outbox} stored
 * @param {Outcome[]} unplaced All those that have not.
 */
export function keepUnplaced(stored, unplaced) {
  stored.outbox = stored.outbox.filter(
    (entry) => !entry.isAccepted || outcomeOf(unplaced, entry.number),
  );
  settle(stored, unplaced);
}

/**
 * Compares the outbox with the cluster's record of the device, at the start of a session. Returns
 * false if the cluster may have lost sent messages, acknowledged or not. Linked clusters may still
 * have them, so their numbers must not be used again, and the device is of no further use.
 * @param {Outbox} stored
 * @param {object} session
 * @param {bigint} session.lastNumber
 * @param {Outcome[]} session.unplaced The accepted messages that are not in their rooms.
 * @param {NonNullable<Device["cluster"]>} session.cluster
 */
export function resume(stored, { lastNumber, unplaced, cluster }) {
  const before = stored.device.cluster ?? cluster;
  const isRestored = hex(before.id) !== hex(cluster.id) || before.generation !== cluster.generation;
  const isIntact = lastNumber >= (isRestored ? stored.device.nextNumber - 1n : confirmed(stored));
  // A new device would never learn the outcome of a message that is still in flight.
  const isKnown = (/** @type {Unsent} */ { number, isAccepted }) =>
    number !== undefined && number <= lastNumber && (isIntact || isAccepted);
  let { nextNumber } = stored.device;
  if (isRestored || !isIntact) {
    // The ID of a conversation that was lost may now be that of another one.
    const why = "the cluster was restored to an earlier state; check where this goes";
    // The question about an overdue message would hide this warning.
    const warned = (/** @type {Unsent} */ entry) =>
      held(entry.isOverdue ? { ...entry, isOverdue: false, failure: why } : entry, why);
    stored.outbox = stored.outbox.map((entry) => (isKnown(entry) ? entry : warned(entry)));
    nextNumber = 0n;
  }
  if (nextNumber <= lastNumber) nextNumber = lastNumber + 1n;
  // Each write makes the session's start wait for the disk.
  const isKnownCluster = stored.device.cluster && !isRestored && before.name === cluster.name;
  if (!isKnownCluster || nextNumber !== stored.device.nextNumber)
    stored.device = { ...stored.device, cluster, nextNumber };
  keepUnplaced(stored, unplaced);
  if (!isIntact) stored.outbox = stored.outbox.filter((entry) => !isKnown(entry));
  return isIntact;
}
