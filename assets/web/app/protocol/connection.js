// Frames over a WebSocket. Its messages are pieces of one stream, in which each frame follows its
// length.

import { LIMITS } from "../generated.js";
import { concat } from "./bytes.js";
import { decode, encode } from "./codec.js";
import { disconnected } from "./codes.js";
import { takeEarlySocket } from "./early-socket.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Bytes } from "./bytes.js" */
/** @import { Request } from "./codec.js" */

const LENGTH_BYTES = 4;

/** @param {Request} frame */
function framed(frame) {
  const payload = encode(frame);
  const bytes = concat([new Uint8Array(LENGTH_BYTES), payload]);
  new DataView(bytes.buffer).setUint32(0, payload.length);
  return bytes;
}

/**
 * With the hello in a socket's address, the welcome comes a round trip earlier.
 * @param {string} url The origin of a server's page.
 * @param {Request} hello
 */
export function socketAddress(url, hello) {
  const base64 = btoa(String.fromCharCode(...framed(hello)));
  const value = base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  return `${url.replace(/^http/, "ws")}/socket?hello=${value}`;
}

export class Connection {
  /** When bytes last arrived, by `performance.now()`. */
  heardAt = performance.now();
  isClosed = false;
  /** The least time that a ping has taken. */
  roundTripMs = Infinity;
  #socket;
  /** The start of the next frame. @type {Bytes[]} */
  #pieces = [];
  /** The bytes that it lacks, or that its length lacks. */
  #missing = LENGTH_BYTES;
  /** The token 0 is that of pongs that measure nothing. */
  #lastToken = 0n;
  /** @type {Map<bigint, () => void>} */
  #pings = new Map();
  /** @type {ServerFrame[]} */
  #frames = [];
  #wake = () => {};

  /**
   * @param {string} url The origin of a server's page.
   * @param {Request} hello
   */
  constructor(url, hello) {
    this.url = url;
    this.address = socketAddress(url, hello);
    const early = takeEarlySocket(this.address);
    this.#socket = early?.socket ?? new WebSocket(this.address);
    this.#socket.binaryType = "arraybuffer";
    if (this.#socket.readyState === WebSocket.OPEN) this.send(hello);
    else this.#socket.onopen = () => this.send(hello);
    this.#socket.onmessage = (event) => this.#receive(new Uint8Array(event.data));
    this.#socket.onclose = () => this.close();
    for (const { data } of early?.events ?? []) this.#receive(new Uint8Array(data));
  }

  /** @param {Request} frame */
  send(frame) {
    if (this.#socket.readyState !== WebSocket.OPEN) return;
    const bytes = framed(frame);
    for (let at = 0; at < bytes.length; at += LIMITS.socketMessage) {
      this.#socket.send(bytes.subarray(at, at + LIMITS.socketMessage));
    }
  }

  /** Resolves with the round trip in milliseconds, and never without a pong. */
  async ping() {
    const token = ++this.#lastToken;
    const sentAt = performance.now();
    this.send({ ping: { token } });
    await new Promise((resolve) => this.#pings.set(token, () => resolve(undefined)));
    this.#pings.delete(token);
    const tookMs = performance.now() - sentAt;
    this.roundTripMs = Math.min(this.roundTripMs, tookMs);
    return tookMs;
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

  /** @param {Bytes} piece */
  #receive(piece) {
    this.heardAt = performance.now();
    // Events still arrive in a hidden tab, whose timers are too slow for pings.
    if (piece.length === 0) this.send({ ping: {} });
    this.#pieces.push(piece);
    this.#missing -= piece.length;
    if (this.#missing > 0) return;
    let bytes = concat(this.#pieces);
    for (;;) {
      const view = new DataView(bytes.buffer, bytes.byteOffset);
      const end = LENGTH_BYTES + (bytes.length < LENGTH_BYTES ? 0 : view.getUint32(0));
      this.#missing = end - bytes.length;
      if (this.#missing > 0) break;
      try {
        const frame = decode(bytes.subarray(LENGTH_BYTES, end));
        if (frame.pong) this.#pings.get(frame.pong.token)?.();
        else this.#frames.push(frame);
      } catch {
        return this.close();
      }
      bytes = bytes.subarray(end);
    }
    this.#pieces = [bytes];
    this.#wake();
  }
}
