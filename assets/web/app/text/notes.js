// Changes of a room in words. proto/types.proto lists the notes.
// Cases: tests/shared/notes.json.

import { SWITCHES } from "../generated.js";

/**
 * Whether a note gives the outcome of an urgent message. It quotes that message, so it is not folded.
 * @param {string} note
 */
export const isOutcome = (note) => /^(unanswered|acknowledged|taken|cancelled)( |$)/.test(note);

/** A line has at most this many sentences, the newest. */
const MOST_SENTENCES = 6;

/**
 * The words around the people whom it is about. `plural` follows several of them.
 * @typedef {{before: string, names: Set<string>, after: string, plural: string}} Sentence
 */

/**
 * @param {string} by
 * @param {string} text
 * @param {string} message Describes the message that the note refers to.
 * @returns {Sentence}
 */
export function sentenceOf(by, text, message = "a message") {
  const [line, ...reason] = text.split("\n");
  const [word, ...others] = line.split(" ");
  const [name, value] = others;
  const rest = others.join(" ");
  const why = reason.length > 0 ? ` (${reason.join("\n")})` : "";
  /** @type {(action: string, who?: string, after?: string, plural?: string) => Sentence} */
  const did = (action, who, after = "", plural = after) => ({
    before: action && `${by} ${action}`,
    names: new Set(who === undefined ? [] : [who.replace(/^\*@/, "everybody in ")]),
    after: after + why,
    plural: plural + why,
  });
  switch (word) {
    case "created":
      return did("created the room");
    case "joined":
    case "left":
      return did("", by, ` ${word}`);
    case "invited":
    case "removed":
    case "banned":
    case "unbanned":
      return did(`${word} `, rest);
    case "role":
      if (!["member", "moderator", "owner"].includes(value)) break;
      return did("made ", name, ` ${value === "owner" ? "an" : "a"} ${value}`, ` ${value}s`);
    case "voice":
      return did(value === "on" ? "gave voice to " : "took voice from ", name);
    case "topic":
      return did(rest ? `set the topic: ${rest}` : "removed the topic");
    case "renamed":
      return did(`renamed the room to #${rest}`);
    case "set":
      if (rest === "deleted on") return did("deleted the room");
      return did(SWITCHES[rest] ?? `turned ${name} ${value}`);
    case "unanswered":
      return did(`got no answer from ${others.join(", ")} to ${message}`);
    case "acknowledged":
      return { ...did(""), before: `${others.join(", ")} acknowledged ${message}` };
    case "taken":
      return { ...did(""), before: `${rest} took ${message}` };
    case "cancelled":
      return did(`cancelled paging for ${message}`);
    case "pinned":
    case "unpinned":
      return did(`${word} ${message}`);
  }
  return did("changed the room");
}

/** @param {Sentence} sentence */
function inWords({ before, names, after, plural }) {
  const [first = "", second] = names;
  if (names.size < 2) return before + first + after;
  return `${before}${first} and ${names.size === 2 ? second : `${names.size - 1} others`}${plural}`;
}

/**
 * Turns system messages into sentences. People who did the same share a sentence, unless that would
 * reorder what happened to one of them.
 * @param {{by: string, text: string}[]} notes
 */
function sentencesOf(notes) {
  /** The newest first. @type {Sentence[]} */
  const sentences = [];
  for (const { by, text } of notes) {
    const next = sentenceOf(by || "an administrator", text);
    const [name] = next.names;
    /** @param {Sentence} one */
    const isAlike = (one) => one.before === next.before && one.after === next.after;
    const last = sentences.find((one) => !name || one.names.has(name) || isAlike(one));
    if (!last || !isAlike(last)) sentences.unshift(next);
    else if (name) last.names.add(name);
  }
  return sentences;
}

/**
 * Whether the summary of these system messages leaves out a name or a sentence.
 * @param {{by: string, text: string}[]} notes
 */
export function isAbridged(notes) {
  const sentences = sentencesOf(notes);
  return sentences.length > MOST_SENTENCES || sentences.some(({ names }) => names.size > 2);
}

/**
 * Summarizes consecutive system messages in one line.
 * @param {{by: string, text: string}[]} notes
 */
export function notesInWords(notes) {
  const sentences = sentencesOf(notes);
  const shown = sentences.slice(0, MOST_SENTENCES).map(inWords);
  if (sentences.length > MOST_SENTENCES) shown.push("…");
  return shown.reverse().join(" · ");
}

/**
 * One note as a sentence. Without `by`, the name of its sender is left out.
 * @type {(text: string, by?: string, message?: string) => string}
 */
export const noteInWords = (text, by = "", message) =>
  inWords(sentenceOf(by, text, message)).trimStart();
