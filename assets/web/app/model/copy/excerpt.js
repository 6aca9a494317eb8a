// The saved messages of one conversation: a range of seqs without gaps, and older pins.
//
// All changes up to the range's end are applied to both, so the messages after it are all that is
// needed to bring an excerpt up to date.

import { concat, messageKey } from "../../protocol/bytes.js";
import { metadataWith } from "../../protocol/codec.js";
import { Kind } from "../../protocol/codes.js";
import { Message, isLost } from "../message.js";

/** @import { Pin, Run } from "../../generated.js" */
/** @import { Kept } from "../../client/copy-store.js" */
/** @typedef {{isRoom: boolean, firstSeq: bigint, pins: Pin[], bytes: number}} Rules */

export const MOST_MESSAGES = 100;
/** The longest range, with edits, reactions and deletions. */
const MOST_SEQS = 400;
const MOST_PIN_REACTIONS = 50;
/** Pins leave at least the rest of the bytes to the range. */
const PINS_SHARE = 0.75;
/** About the stored size of a message without its text. */
const OVERHEAD_BYTES = 300;

/** @type {WeakMap<Run, Message>} */
const parsed = new WeakMap();

/** @param {Run} run Its message is shared, so no change may be applied to it. */
export function messageOf(run) {
  const message = parsed.get(run) ?? new Message(run, 0);
  parsed.set(run, message);
  return message;
}

/** The key of the message that this one changes, or "". @param {Run} run */
export function subjectOf(run) {
  const { isChange, refersTo } = messageOf(run);
  return isChange && refersTo ? messageKey(refersTo) : "";
}

/** @param {Run[]} runs */
export const bytesOf = (runs) =>
  runs.reduce((sum, { bodies }) => sum + bodies[0].data.length + OVERHEAD_BYTES, 0);

/** @type {(run: Run) => Run[]} */
const split = (run) =>
  run.bodies.map((body, index) => ({
    ...run,
    firstSeq: run.firstSeq + BigInt(index),
    firstNumber: run.firstNumber + BigInt(index),
    bodies: [body],
  }));

/** @type {(run: Run) => Run} */
function tombstone(run) {
  const { isChange, refersTo, thread } = messageOf(run);
  const body = { kind: Kind.DELETED, data: concat([]), refersTo: isChange ? refersTo : undefined };
  return { ...run, bodies: [thread ? { ...body, metadata: metadataWith({ thread }) } : body] };
}

/** @type {(to: bigint) => Kept} */
export const emptyAt = (to) => ({ runs: [], from: to + 1n, to, floor: 1n, fetchedPins: [] });

/**
 * Removes the texts of deleted messages, and of their edits and reactions.
 * @param {Run[]} runs
 * @param {boolean} isRoom
 */
function withoutDeleted(runs, isRoom) {
  const byKey = new Map(runs.map(messageOf).map((message) => [message.key, message]));
  const deleted = new Set();
  for (const run of runs) {
    const message = messageOf(run);
    if (message.isDeleted) deleted.add(message.key);
    if (message.kind !== Kind.DELETION || !message.isChange) continue;
    // A message that is too old to be saved can have edits that are saved.
    const target = byKey.get(subjectOf(run));
    if (!target || message.deletes(target, isRoom)) deleted.add(subjectOf(run));
  }
  return runs.map((run) => {
    const { key, kind, isDeleted } = messageOf(run);
    const hasText = !isDeleted && kind !== Kind.DELETION;
    return hasText && (deleted.has(key) || deleted.has(subjectOf(run))) ? tombstone(run) : run;
  });
}

/**
 * The pins that fit, each with its last edit and its reactions. The newest go first.
 * @param {Run[]} runs
 * @param {Rules} rules
 */
function pinnedOf(runs, { pins, bytes }) {
  /** @type {Run[]} */
  const pinned = [];
  const subjects = runs.map(subjectOf);
  for (const { message } of pins.toReversed()) {
    const key = message && messageKey(message);
    const ofKind = (/** @type {number} */ kind) =>
      runs.filter((run, index) => subjects[index] === key && messageOf(run).kind === kind);
    const pin = runs.find((run) => messageOf(run).key === key);
    if (!pin) continue;
    const reactions = ofKind(Kind.REACTION).slice(0, MOST_PIN_REACTIONS);
    const whole = [pin, ...ofKind(Kind.EDIT).slice(-1), ...reactions];
    if (bytesOf(pinned) + bytesOf(whole) <= PINS_SHARE * bytes) pinned.push(...whole);
  }
  return pinned;
}

/**
 * Keeps the pins, and as much of the range's end as fits beside them.
 * @param {Kept} kept
 * @param {Rules} rules
 * @returns {Kept}
 */
function bounded({ runs, from, to, floor, fetchedPins }, rules) {
  const chosen = new Set(pinnedOf(runs, rules));
  let bytes = bytesOf([...chosen]);
  let messages = 0;
  for (const run of runs.filter(({ firstSeq }) => firstSeq >= from).reverse()) {
    if (!chosen.has(run)) bytes += bytesOf([run]);
    if (bytes > rules.bytes || messages === MOST_MESSAGES || to - run.firstSeq >= MOST_SEQS) {
      floor = from = run.firstSeq + 1n;
      break;
    }
    if (!messageOf(run).isChange) messages++;
    chosen.add(run);
  }
  return { runs: runs.filter((run) => chosen.has(run)), from, to, floor, fetchedPins };
}

/**
 * Adds messages. Of those beyond a gap, only the deletions have an effect.
 * @param {Kept} before
 * @param {Run[]} added One from before the range must come with its changes.
 * @param {Rules} rules
 */
export function merge(before, added, rules) {
  const singles = added.flatMap(split);
  // A message that was lost before it arrived may have been a deletion, so the excerpt starts anew.
  const lost = singles.findLast((run) => isLost(run) && run.firstSeq > before.to);
  const kept = lost ? emptyAt(lost.firstSeq - 1n) : before;
  let { from, to, floor } = kept;
  let { firstSeq } = rules;
  const bySeq = new Map(kept.runs.map((run) => [run.firstSeq, run]));
  for (const run of singles) {
    const { seq, isPlaceholder, isDeleted } = messageOf(run);
    if (isPlaceholder && seq >= firstSeq) firstSeq = seq + 1n;
    else if (isDeleted || !bySeq.has(seq)) bySeq.set(seq, run);
  }
  if (floor < firstSeq) floor = firstSeq;
  if (from < floor) from = floor;
  if (to < from) to = from - 1n;
  while (bySeq.has(to + 1n)) to++;
  while (from > floor && bySeq.has(from - 1n)) from--;
  const sorted = [...bySeq.values()].sort((a, b) => Number(a.firstSeq - b.firstSeq));
  const cleared = withoutDeleted(sorted, rules.isRoom);

  // An old pin has only its last edit, so it is fetched again if that is undone.
  const edits = new Set(
    [...kept.runs, ...sorted].flatMap((run) =>
      messageOf(run).kind === Kind.EDIT ? run.firstSeq : [],
    ),
  );
  const isUndone = (/** @type {Run} */ run) => edits.has(run.firstSeq) && messageOf(run).isDeleted;
  const subjects = new Set(cleared.filter(isUndone).map(subjectOf));
  const outdated = cleared
    .filter((run) => run.firstSeq < from && subjects.has(messageOf(run).key))
    .map((run) => run.firstSeq);

  const runs = cleared.filter(
    ({ firstSeq: seq }) => firstSeq <= seq && seq <= to && !outdated.includes(seq),
  );
  const fetchedPins = kept.fetchedPins.filter(
    (seq) => rules.pins.some((pin) => pin.seq === seq) && !outdated.includes(seq),
  );
  return bounded({ runs, from, to, floor, fetchedPins }, rules);
}
