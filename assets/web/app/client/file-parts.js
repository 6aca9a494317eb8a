// Lets the parts of all tabs' files take turns on a session's connection, within the window of
// their direction. All other frames pass them.

import { LIMITS } from "../generated.js";
import { Feature } from "../protocol/codes.js";
import { FileWindow } from "./window.js";

/** @import { FileRange, ServerFrame } from "../generated.js" */
/** @import { Partly, Request } from "../protocol/codec.js" */
/** @import { Requests } from "./requests.js" */
/** @import { Greeted } from "./servers.js" */
/**
 * A place in the window for `length` bytes. Only the end of `ask` frees it.
 * @typedef {{length: number, ask: (frame: Request) => Promise<ServerFrame>}} Turn
 */
/** @typedef {{offset: number, most: number, resolve: (turn: Turn) => void}} Waiter */

/** The session's other requests are kept for history and the like. */
export const OPEN_PARTS = LIMITS.requests - 2;
/** A window starts over after a pause of this length, since the line may have changed. */
const IDLE_MS = 10_000;

class Direction {
  window = new FileWindow();
  /** An upload has one of them at most, and a download `OPEN_PARTS`. @type {Waiter[]} */
  waiters = [];
  openParts = 0;
  openBytes = 0;
  answeredAt = -Infinity;

  get isBusy() {
    return this.openParts + this.waiters.length > 0;
  }
}

export class FileParts {
  #up = new Direction();
  #down = new Direction();
  #connection;
  #requests;

  /**
   * @param {Greeted} greeted
   * @param {Requests} requests
   */
  constructor({ connection, welcome }, requests) {
    /** Parts may have any offset and length, and those of an upload need not wait for each other. */
    this.hasPieces = Boolean(welcome.features & Feature.FILE_PIECES);
    this.#connection = connection;
    this.#requests = requests;
  }

  get isBusy() {
    return this.#up.isBusy || this.#down.isBusy;
  }

  /** A server of version 0.3.0 gives no sign of life while a part arrives. */
  get isSendingChunks() {
    return !this.hasPieces && this.#up.isBusy;
  }

  /**
   * @param {number} offset
   * @param {number} most
   */
  turnToUpload(offset, most) {
    return this.#turn(this.#up, offset, most);
  }

  /**
   * Requests as many of the range's first bytes as suit the line.
   * @param {Partly<FileRange>} range
   */
  async fetch({ message, offset = 0n, length: most = 0 }) {
    const skipped = this.hasPieces ? 0 : Number(offset) % LIMITS.fileChunk;
    const from = Number(offset) - skipped;
    const { length, ask } = await this.#turn(this.#down, from, skipped + most);
    const answer = await ask({ fetchFile: { range: { message, offset: BigInt(from), length } } });
    const part = answer.fetchedFile?.part;
    if (part) part.data = part.data.subarray(skipped, length);
    return answer;
  }

  /** @type {(direction: Direction, offset: number, most: number) => Promise<Turn>} */
  #turn(direction, offset, most) {
    if (!direction.isBusy && performance.now() > direction.answeredAt + IDLE_MS)
      direction.window.startOver(this.#connection.roundTripMs);
    return new Promise((resolve) => {
      direction.waiters.push({ offset, most, resolve });
      this.#giveTurns();
    });
  }

  #giveTurns() {
    const share = this.#up.isBusy && this.#down.isBusy ? OPEN_PARTS / 2 : OPEN_PARTS;
    const hasRoom = (/** @type {Direction} */ { openParts, openBytes, window }) =>
      this.#up.openParts + this.#down.openParts < OPEN_PARTS &&
      openParts < share &&
      openBytes < window.size;
    for (const direction of [this.#up, this.#down]) {
      while (hasRoom(direction)) {
        const waiter = direction.waiters.shift();
        if (!waiter) break;
        waiter.resolve(this.#reserve(direction, waiter));
      }
    }
  }

  /** @type {(direction: Direction, waiter: Waiter) => Turn} */
  #reserve(direction, { offset, most }) {
    const { window, openBytes: ahead } = direction;
    const suitable = this.hasPieces ? window.partBytes : window.chunksBytes;
    const length = Math.min(suitable, most, LIMITS.filePart - (offset % LIMITS.filePart));
    direction.openParts++;
    direction.openBytes += length;
    const ask = async (/** @type {Request} */ frame) => {
      const sentAt = performance.now();
      try {
        const answer = await this.#requests.ask(frame);
        direction.answeredAt = performance.now();
        window.onAnswer({ ahead, length }, direction.answeredAt - sentAt);
        return answer;
      } finally {
        direction.openParts--;
        direction.openBytes -= length;
        this.#giveTurns();
      }
    };
    return { length, ask };
  }
}
