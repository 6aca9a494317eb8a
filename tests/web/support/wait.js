// Waiting for a condition, with a deadline.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

export const DEADLINE_MS = 40_000;
/** The pause between two checks grows, since a check may start a program. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 500;

/** Repeats `check` until it passes without throwing, and returns its result. */
export async function eventually(check, deadlineMs = DEADLINE_MS) {
  const end = Date.now() + deadlineMs;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(1.2 * pauseMs, LONGEST_PAUSE_MS)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
    await setTimeout(pauseMs);
  }
}

/** Waits until `read` returns this value, or a text that matches this pattern. */
export const becomes = (read, expected, deadlineMs) =>
  eventually(async () => {
    const value = await read();
    if (expected instanceof RegExp) assert.match(String(value), expected);
    else assert.deepEqual(value, expected);
  }, deadlineMs);

export const numbered = (prefix, count) =>
  Array.from({ length: count }, (_, n) => `${prefix} ${n + 1}`);
