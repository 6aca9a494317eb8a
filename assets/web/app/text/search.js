// Reads what is typed into the search, as `rustchat search` does. Cases: tests/shared/search.json.

import { LIMITS } from "../generated.js";
import { toUtf8 } from "../protocol/bytes.js";
import { pointInTime } from "./time.js";

/** A phrase, whose last quote may be missing, or a word. */
const PART = /["“”„＂]([^"“”„＂]*)["“”„＂]?|\P{White_Space}+/gu;
const CONDITION = /^(from|in|after|before)[:：](.*)/i;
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

/** @param {string[]} words */
function checkWords(words) {
  if (words.length > LIMITS.searchWords || toUtf8(words.join("")).length > LIMITS.searchBytes) {
    throw new Error("the search has too many words, or too long ones");
  }
  const nothing = words.find((word) => NOTHING.test(word));
  if (nothing) throw new Error(`no text can contain ${nothing}`);
}

/**
 * Throws an error that says what to type instead.
 * @param {string} typed
 * @param {number} nowMs
 */
export function parseSearch(typed, nowMs) {
  /** @type {string[]} */
  const words = [];
  const search = { words, author: "", place: "", afterMs: 0n, beforeMs: 0n };
  const keys = new Set();
  for (const [part, word = part] of typed.matchAll(PART)) {
    const [, condition, value = ""] = CONDITION.exec(part) ?? [];
    if (!condition) {
      if (/\P{White_Space}/u.test(word)) words.push(word);
      continue;
    }
    const key = condition.toLowerCase();
    if (key === "from") search.author = nameOf(key, value);
    else if (key === "in") search.place = nameOf(key, value);
    else if (key === "after") search.afterMs = timeOf(key, value, nowMs);
    else search.beforeMs = timeOf(key, value, nowMs);
    if (keys.has(key)) throw new Error(`${key}: can be given only once`);
    keys.add(key);
  }
  if (words.length === 0 && keys.size === 0) {
    throw new Error("type what to look for, such as: disk full from:bob in:#ops after:2h");
  }
  if (search.beforeMs > 0n && search.afterMs >= search.beforeMs) {
    throw new Error("after: must be earlier than before:");
  }
  checkWords(words);
  return search;
}
