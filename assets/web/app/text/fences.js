// Rewrites code fences as people type them in Slack, anywhere in a line, to fences on their own lines.
// Only those are code for the servers and for other clients (see code.js).

import { findCode } from "./code.js";
import { LANGUAGE } from "./markdown.js";

const BARE_FENCE = /^\s*`{3,}\s*$/;

/**
 * Splits a line at its first run of three or more backticks that is not part of a code span.
 * @param {string} line
 */
function splitAtFence(line) {
  if (!line.includes("```")) return undefined;
  const spans = findCode(line).map(({ whole }) => whole);
  const run = [...line.matchAll(/`{3,}/g)].find(
    ({ index }) => !spans.some(({ start, end }) => start <= index && index < end),
  );
  if (!run) return undefined;
  const [fence] = run;
  return { before: line.slice(0, run.index), fence, after: line.slice(run.index + fence.length) };
}

/** @param {string} text */
const unlessBlank = (text) => (text.trim() ? [text] : []);

/**
 * Returns the rewritten lines, and whether the last fence is never closed.
 * @param {string} text
 */
function rewrite(text) {
  const rest = text.split("\n");
  /** @type {string[]} */
  const lines = [];
  for (let at = 0; at < rest.length;) {
    const opening = splitAtFence(rest[at]);
    if (!opening) {
      lines.push(rest[at++]);
      continue;
    }
    const info = opening.after.trim();
    const isLanguage = info === "" || LANGUAGE.test(info);
    /** @param {(line: string) => unknown} isEnd */
    const findEnd = (isEnd) => rest.findIndex((line, index) => index > at && isEnd(line));
    const bareEnd = findEnd((line) => BARE_FENCE.test(line));
    // A block that is valid as it stands may contain backticks, and is left alone.
    if (!opening.before.trim() && isLanguage && bareEnd >= 0) {
      lines.push(...rest.slice(at, bareEnd + 1));
      at = bareEnd + 1;
      continue;
    }
    const end = findEnd(splitAtFence);
    const closing = end >= 0 && splitAtFence(rest[end]);
    if (!closing) return { lines: [...lines, ...rest.slice(at)], isOpen: true };
    // If the code ends with a backtick, that has joined the closing fence.
    const lastLine =
      closing.before + (closing.before.trim() && closing.fence.slice(opening.fence.length));
    // A word after the opening fence is a language only in Markdown's style. In Slack's, it is code.
    const head =
      isLanguage && end === bareEnd ? ["```" + info] : ["```", ...unlessBlank(opening.after)];
    lines.push(...unlessBlank(opening.before), ...head);
    lines.push(...rest.slice(at + 1, end), ...unlessBlank(lastLine), "```");
    // The text after the closing fence may open another block.
    rest[end] = closing.after.trimStart();
    at = rest[end] ? end : end + 1;
  }
  return { lines, isOpen: false };
}

/** Puts the fences of each code block on their own lines. @param {string} text */
export const normalizeFences = (text) => rewrite(text).lines.join("\n");

/** Whether the text opens a code block and does not close it. @param {string} text */
export const hasOpenFence = (text) => rewrite(text).isOpen;
