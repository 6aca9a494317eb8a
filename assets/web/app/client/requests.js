// Numbers the requests of a session, and gives each its answer.

import { LIMITS } from "../generated.js";
import { Code, Refusal, disconnected } from "../protocol/codes.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { Connection } from "../protocol/connection.js" */
/** @typedef {(frame: ServerFrame) => void} OnPart Gets the answers before the last one. */
/**
 * @typedef {object} Pending
 * @property {Request} frame
 * @property {OnPart} [onPart]
 * @property {(frame: ServerFrame) => void} resolve
 * @property {(error: unknown) => void} reject
 */

const WAITING = 1000;

export class Requests {
  #connection;
  #lastNumber = 0;
  #isClosed = false;
  /** @type {Pending[]} */
  #waiting = [];
  /** @type {Map<number, Pending>} */
  #open = new Map();

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  get isIdle() {
    return this.#open.size === 0;
  }

  /**
   * @param {Request} frame
   * @param {OnPart} [onPart]
   * @returns {Promise<ServerFrame>}
   */
  ask(frame, onPart) {
    if (this.#isClosed) return Promise.reject(disconnected());
    if (this.#waiting.length >= WAITING) return Promise.reject(new Refusal(Code.OVERLOADED));
    return new Promise((resolve, reject) => {
      this.#waiting.push({ frame, onPart, resolve, reject });
      this.#sendWaiting();
    });
  }

  /**
   * Returns whether the frame is an answer.
   * @param {ServerFrame} frame
   */
  onFrame(frame) {
    const [content] = Object.values(frame);
    // A pushed frame has the request 0.
    if (!content || !("request" in content) || content.request === 0) return false;
    const pending = this.#open.get(content.request);
    if (frame.matches) {
      pending?.onPart?.(frame);
      return true;
    }
    const refused = frame.refused ?? frame.uploadRefused;
    if (refused) pending?.reject(new Refusal(refused.code, refused.text));
    else pending?.resolve(frame);
    this.#open.delete(content.request);
    this.#sendWaiting();
    return true;
  }

  close() {
    this.#isClosed = true;
    for (const { reject } of [...this.#open.values(), ...this.#waiting]) reject(disconnected());
  }

  #sendWaiting() {
    while (this.#open.size < LIMITS.requests) {
      const pending = this.#waiting.shift();
      if (!pending) return;
      if (pending.frame.search) this.#endSearches();
      const request = ++this.#lastNumber;
      const [[name, content]] = Object.entries(pending.frame);
      this.#open.set(request, pending);
      this.#connection.send({ [name]: { ...content, request } });
    }
  }

  /** The server ends a search without an answer when another one begins. */
  #endSearches() {
    for (const [request, { frame, reject }] of this.#open) {
      if (!frame.search) continue;
      reject(new Error("another search has begun"));
      this.#open.delete(request);
    }
  }
}
