// Decides how many bytes of files may be on their way in one direction: enough to fill the line,
// and so few that a text behind them is hardly delayed. Cases: tests/shared/window.json.

import { LIMITS } from "../generated.js";

const FIRST_BYTES = 16 << 10;
const LEAST_BYTES = 4 << 10;
const MOST_BYTES = 2 << 20;
/** The time that bytes may spend in queues. */
const QUEUE_MS = 500;
/** The most that the window grows in a round trip. A line may pass a short burst above its rate. */
const GROWTH = 4;
const PARTS_PER_WINDOW = 3;

/** @type {(bytes: number, least: number) => number} */
const asPart = (bytes, least) =>
  Math.max(least, Math.min(2 ** Math.floor(Math.log2(bytes)), LIMITS.filePart));

export class FileWindow {
  /** In bytes. */
  size = FIRST_BYTES;
  /** The round trip without queues. */
  #baseMs = Infinity;

  get partBytes() {
    return asPart(this.size / PARTS_PER_WINDOW, LEAST_BYTES / 2);
  }

  /** The length of a part for a server of version 0.3.0, which knows only whole chunks. */
  get chunksBytes() {
    return asPart(this.size, LIMITS.fileChunk);
  }

  /** @param {number} roundTripMs Measured without load. */
  startOver(roundTripMs) {
    this.size = Math.min(this.size, FIRST_BYTES);
    this.#baseMs = roundTripMs;
  }

  /**
   * @param {{ahead: number, length: number}} part `ahead` bytes were in flight when it was sent.
   * @param {number} elapsedMs
   */
  onAnswer({ ahead, length }, elapsedMs) {
    const tookMs = Math.max(elapsedMs, 1);
    const load = ahead + length;
    this.#baseMs = Math.min(this.#baseMs, tookMs);
    const allowedMs = this.#baseMs + QUEUE_MS;
    if (tookMs <= allowedMs) {
      const fitting = Math.floor((load * allowedMs) / tookMs);
      this.size = Math.max(this.size, Math.min(fitting, GROWTH * load, MOST_BYTES));
      return;
    }
    const fitting = Math.floor((ahead * allowedMs) / tookMs);
    this.size = Math.max(LEAST_BYTES, Math.min(this.size, fitting));
    // Fewer bytes cannot be sent, so the delay is distance or other people's traffic.
    if (load <= LEAST_BYTES) this.#baseMs = tookMs;
  }
}
