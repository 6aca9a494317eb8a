// Finds the states of alerts from a message's metadata.

import { SIGN, findHeads } from "./alert-state.js";
import { locateRanges } from "./ranges.js";

/** @import { Metadata } from "../generated.js" */
/** @import { Head, State } from "./alert-state.js" */
/** @import { Line } from "./markdown.js" */
/** @typedef {{written: string, metadata?: Metadata}} Version */
/** @typedef {import("./ranges.js").Position & {state: State}} Label */

/** By their numbers in the protocol. @type {State[]} */
const STATES = ["neutral", "bad", "warning", "good"];
const BULLET = "- ";

/** @type {WeakMap<Version, Label[]>} */
const located = new WeakMap();

/** @type {(version: Version) => Label[]} */
const locate = ({ written, metadata }) =>
  locateRanges(written, metadata?.labels ?? []).map(([position, { state }]) => ({
    ...position,
    state: STATES[state] ?? "neutral",
  }));

/**
 * The labels of a message's current text. Missing if it has no metadata.
 * @param {Version & {lastEdit?: Version}} message
 */
export function labelsIn(message) {
  const version = message.lastEdit ?? message;
  if (!version.metadata && !message.metadata) return undefined;
  if (!located.has(version)) located.set(version, locate(version));
  return located.get(version);
}

/** @type {(text: string, label: Label) => Head | undefined} */
function headAt(text, { length, after, state }) {
  const end = Math.max(text.length - after, 0);
  const start = Math.max(end - length, 0);
  const before = text.slice(0, start);
  const label = text.slice(start, end);
  if (!label) return undefined;
  if (before === BULLET) return { state, label: before + label, start: 0, isItem: true };
  const sign = SIGN.exec(before + label)?.[0];
  // Without a tag, the server's label includes the title after the sign.
  return { state, label: sign && label.startsWith(sign) ? sign : label, start, sign };
}

/**
 * Returns one entry for each line.
 * @param {Line[]} lines
 * @param {Label[]} [labels] Without them, the states are guessed from the words.
 */
export function headsFor(lines, labels) {
  if (!labels) return findHeads(lines);
  return lines.map(({ number, text }) => {
    const label = labels.find(({ line }) => line === number);
    return label && headAt(text, label);
  });
}
