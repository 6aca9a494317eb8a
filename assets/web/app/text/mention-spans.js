// Styles the mentions that the servers have resolved, from a message's metadata.

import { fromUtf8, toUtf8 } from "../protocol/bytes.js";
import { Mark } from "./markdown.js";
import { FOR_ALL } from "./mentions.js";
import { locateRanges } from "./ranges.js";

/** @import { Version } from "./alert-labels.js" */
/** @import { Position } from "./ranges.js" */
/** @typedef {Position & {mark: number}} MarkedMention */

/** Values of `outcome` in the protocol's MentionSpan. All others are failures. */
const NOTIFIED = 0;
const UNVERIFIED = 6;

/** @type {WeakMap<Version, (Position & {name: string, outcome: number})[]>} */
const located = new WeakMap();

/** @param {Version} version */
function locate({ written, metadata }) {
  const bytes = toUtf8(written);
  return locateRanges(written, metadata?.mentions ?? []).map(([position, span]) => {
    const name = span.name || fromUtf8(bytes.slice(span.start, span.end));
    return { ...position, name: name.replace(/^[@＠]/, "").toLowerCase(), outcome: span.outcome };
  });
}

/**
 * The mentions in a message's current text. Missing if the servers have recorded none.
 * @param {Version & {lastEdit?: Version}} message
 * @param {string[]} reader The names that mention the user.
 * @returns {MarkedMention[] | undefined}
 */
export function mentionsIn(message, reader) {
  const version = message.lastEdit ?? message;
  // The offline cache of version 0.4.0 lacks this list.
  if (!version.metadata?.mentions?.length) return undefined;
  if (!located.has(version)) located.set(version, locate(version));
  return located.get(version)?.map(({ name, outcome, ...position }) => {
    if (outcome !== NOTIFIED && outcome !== UNVERIFIED)
      return { ...position, mark: Mark.UNNOTIFIED };
    const isReader = reader.includes(name) || FOR_ALL.includes(name);
    return { ...position, mark: isReader ? Mark.MENTION : Mark.ADDRESSEE };
  });
}
