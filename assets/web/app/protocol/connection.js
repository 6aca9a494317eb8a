// Frames over a WebSocket. Its messages are pieces of one stream, in which each frame follows its
// length.

import { LIMITS } from "../generated.js";
import { concat } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { disconnected } from "./codes.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Request } from "./codec.js" */

const LENGTH_BYTES = 4;

export class Connection {
  /** When bytes last arrived, by `performance.now()`. */
  heardAt = performance.now();
  isClosed = false;
  #socket;
  #partial = concat([]);
  /** @type {ServerFrame[]} */
  #frames = [];
  #wake = () => {};

  /**
   * @param {string} url The origin of a server's page.
   * @param {Request} hello
   */
  constructor(url, hello) {
    this.url = url;
    this.#socket = new WebSocket(`${url.replace(/^http/, "ws")}/socket`);
    this.#socket.binaryType = "arraybuffer";
    this.#socket.onopen = () => this.send(hello);
    this.#socket.onmessage = (event) => this.#receive(new Uint8Array(event.data));
    this.#socket.onclose = () => this.close();
  }

  /** @param {Request} frame */
  send(frame) {
    if (this.#socket.readyState !== WebSocket.OPEN) return;
    const payload = encode(frame);
    const bytes = concat([new Uint8Array(LENGTH_BYTES), payload]);
    new DataView(bytes.buffer).setUint32(0, payload.length);
    for (let at = 0; at < bytes.length; at += LIMITS.socketMessage) {
      this.#socket.send(bytes.subarray(at, at + LIMITS.socketMessage));
    }
  }

  /** Rejects once the connection is closed, and all that arrived before was taken. */
  async next() {
    for (;;) {
      const frame = this.#frames.shift();
      if (frame) return frame;
      if (this.isClosed) throw disconnected();
      await new Promise((resolve) => (this.#wake = () => resolve(undefined)));
    }
  }

  close() {
    this.isClosed = true;
    this.#socket.onmessage = null;
    this.#socket.close();
    this.#wake();
  }

  /** @param {import("./bytes.js").Bytes} piece */
  #receive(piece) {
    this.heardAt = performance.now();
    // Events still arrive in a hidden tab, whose timers are too slow for pings.
    if (piece.length === 0) this.send({ ping: {} });
    let bytes = concat([this.#partial, piece]);
    while (bytes.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
      if (bytes.length < end) break;
      try {
        this.#frames.push(decode(bytes.subarray(LENGTH_BYTES, end)));
      } catch {
        return this.close();
      }
      bytes = bytes.subarray(end);
    }
    this.#partial = bytes;
    this.#wake();
  }
}
