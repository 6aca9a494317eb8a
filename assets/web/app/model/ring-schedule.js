// Decides when urgent messages notify. In a storm they share notifications, and none is dropped.

/** @import { Call } from "./urgent.js" */

/** At most this many notifications sound within the window. */
const BURST = 3;
const WINDOW_MS = 30_000;

export class RingSchedule {
  /** The last round that has notified, by the key of its message. @type {Map<string, number>} */
  #rounds = new Map();
  /** The times of the last notifications. @type {number[]} */
  #times = [];

  /**
   * Returns the message whose notification stands for all that are due, or when to ask again.
   * @param {Call[]} calls All that await the user.
   * @param {number} now
   * @returns {{call?: Call, isNew?: boolean, waitMs?: number}}
   */
  next(calls, now) {
    const rounds = this.#rounds;
    const due = calls.filter(({ key, own }) => own && own.round > (rounds.get(key) ?? 0));
    if (due.length === 0) return {};
    const waitMs = (this.#times.at(-BURST) ?? -Infinity) + WINDOW_MS - now;
    if (waitMs > 0) return { waitMs };
    this.#times = [...this.#times, now].slice(-BURST);
    this.#rounds = new Map(calls.map(({ key, own }) => [key, own?.round ?? 0]));
    const real = due.filter(({ isDrill }) => !isDrill);
    const call = real.findLast(({ key }) => !rounds.has(key)) ?? real.at(0) ?? due[0];
    return { call, isNew: due.every(({ key }) => !rounds.has(key)) };
  }
}
