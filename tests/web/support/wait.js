// Waiting for a condition, with a deadline.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

export const DEADLINE_MS = 40_000;
const POLL_MS = 50;

/** Repeats `check` until it passes without throwing, and returns its result. */
export async function eventually(check, deadlineMs = DEADLINE_MS) {
  for (const end = Date.now() + deadlineMs; ; await setTimeout(POLL_MS)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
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
