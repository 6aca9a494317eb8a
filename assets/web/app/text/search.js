// Reads what is typed into the search, as `rustchat search` does. Cases: tests/shared/search.json.

import { LIMITS } from "../generated.js";
import { toUtf8 } from "../protocol/bytes.js";
import { pointInTime } from "./time.js";

/** @import { Search } from "../generated.js" */
/** @typedef {Omit<Search, "request" | "limit" | "hideBots" | "publicRooms">} Query */

const KEY = /^(-?from|-?in|after|before|word)[:：]/i;
/** The last quote may be missing. */
const PHRASE = /^["“”„＂]([^"“”„＂]*)["“”„＂]?/;
const WORD = /^\P{White_Space}*/u;
const SPACE = /^\p{White_Space}+/u;
/** Accents and invisible characters, which searches ignore. Servers know those of more scripts. */
const NOTHING = /^[\u0300-\u0362\p{Default_Ignorable_Code_Point}]+$/u;

/** @type {(key: string, value: string) => string} */
function nameOf(key, value) {
  const name = value.replace(/^@+/, "");
  if (name) return name;
  const room = key === "in" ? "a room such as #ops, or " : "";
  throw new Error(`${key}: wants ${room}a name such as bob`);
}

/** @type {(key: string, value: string, nowMs: number) => bigint} */
function timeOf(key, value, nowMs) {
  const ms = pointInTime(value, nowMs);
  if (ms >= 0) return BigInt(Math.max(ms, 1));
  throw new Error(`${key}: wants a date such as 2026-12-01, or 2h`);
}

/** @param {string} text */
const isBlank = (text) => text.replace(SPACE, "") === "";

/**
 * Yields the words, and the values of conditions with their keys. Words and the value of `word:` may
 * be quoted.
 * @param {string} typed
 */
function* partsOf(typed) {
  let rest = typed.replace(SPACE, "");
  while (rest) {
    const [prefix = "", written = ""] = KEY.exec(rest) ?? [];
    const key = written.toLowerCase();
    rest = rest.slice(prefix.length);
    const phrase = key === "" || key === "word" ? PHRASE.exec(rest) : null;
    const [part = "", value = part] = phrase ?? WORD.exec(rest) ?? [];
    if (key || !isBlank(value)) yield { key, value };
    rest = rest.slice(part.length).replace(SPACE, "");
  }
}

/** @param {Query} query */
function check({ words, wholeWords, excludedAuthors, excludedPlaces, afterMs, beforeMs }) {
  if (beforeMs > 0n && afterMs >= beforeMs) throw new Error("after: must be earlier than before:");
  const all = [...words, ...wholeWords];
  const longest = Math.max(all.length, excludedAuthors.length, excludedPlaces.length);
  if (longest > LIMITS.searchWords || toUtf8(all.join("")).length > LIMITS.searchBytes) {
    throw new Error("the search has too many words, or too long ones");
  }
  const nothing = all.find((word) => NOTHING.test(word));
  if (nothing) throw new Error(`no text can contain ${nothing}`);
}

/**
 * Throws an error that says what to type instead.
 * @param {string} typed
 * @param {number} nowMs
 */
export function parseSearch(typed, nowMs) {
  const parts = [...partsOf(typed)];
  if (parts.length === 0) {
    throw new Error("type what to look for, such as: disk full from:bob in:#ops after:2h");
  }
  /** @type {Query} */
  const query = {
    words: [],
    wholeWords: [],
    author: "",
    place: "",
    excludedAuthors: [],
    excludedPlaces: [],
    afterMs: 0n,
    beforeMs: 0n,
  };
  const given = new Set();
  for (const { key, value } of parts) {
    if (key === "word" && isBlank(value)) throw new Error("word: wants a word such as db1");
    if (key === "") query.words.push(value);
    else if (key === "word") query.wholeWords.push(value);
    else if (key === "-from") query.excludedAuthors.push(nameOf("from", value));
    else if (key === "-in") query.excludedPlaces.push(nameOf("in", value));
    else {
      if (key === "from") query.author = nameOf(key, value);
      else if (key === "in") query.place = nameOf(key, value);
      else query[key === "after" ? "afterMs" : "beforeMs"] = timeOf(key, value, nowMs);
      if (given.has(key)) throw new Error(`${key}: can be given only once`);
      given.add(key);
    }
  }
  check(query);
  return query;
}
