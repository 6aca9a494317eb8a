// Computes SHA-256 (FIPS 180-4) in short steps. Chromium's own function blocks the page until it has
// hashed the whole file.

import { concat } from "../protocol/bytes.js";
import { pacer } from "../client/pace.js";

/** @import { Bytes } from "../protocol/bytes.js" */

const BLOCK = 64;
const STEP = 1024 * BLOCK;
const ROUNDS = 64;

/** @type {number[]} */
const PRIMES = [];
for (let n = 2; PRIMES.length < ROUNDS; n++) if (PRIMES.every((prime) => n % prime)) PRIMES.push(n);
/** The array keeps the first 32 bits after the point. */
const CONSTANTS = Int32Array.from(PRIMES, (prime) => Math.cbrt(prime) * 2 ** 32);

/** @type {(word: number, bits: number) => number} */
const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));

/**
 * @param {Int32Array} state
 * @param {Bytes} blocks
 */
function compress(state, blocks) {
  const view = new DataView(blocks.buffer, blocks.byteOffset);
  const words = new Int32Array(ROUNDS);
  for (let at = 0; at < blocks.length; at += BLOCK) {
    for (let t = 0; t < 16; t++) words[t] = view.getInt32(at + 4 * t);
    for (let t = 16; t < ROUNDS; t++) {
      const far = words[t - 15];
      const near = words[t - 2];
      const sigma0 = rotate(far, 7) ^ rotate(far, 18) ^ (far >>> 3);
      const sigma1 = rotate(near, 17) ^ rotate(near, 19) ^ (near >>> 10);
      words[t] = words[t - 16] + sigma0 + words[t - 7] + sigma1;
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let t = 0; t < ROUNDS; t++) {
      const sum0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
      const sum1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
      const majority = (a & b) ^ (a & c) ^ (b & c);
      const mixed = (h + sum1 + ((e & f) ^ (~e & g)) + CONSTANTS[t] + words[t]) | 0;
      h = g;
      g = f;
      f = e;
      e = (d + mixed) | 0;
      d = c;
      c = b;
      b = a;
      a = (mixed + sum0 + majority) | 0;
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => (state[index] += word));
  }
}

/**
 * @param {Bytes} bytes
 * @param {AbortSignal} signal
 */
export async function checksum(bytes, signal) {
  const state = Int32Array.from(PRIMES.slice(0, 8), (prime) => Math.sqrt(prime) * 2 ** 32);
  const pace = pacer(signal);
  let at = 0;
  for (; at + STEP <= bytes.length; at += STEP) {
    compress(state, bytes.subarray(at, at + STEP));
    await pace();
  }
  const padding = new Uint8Array(BLOCK - ((bytes.length + 8) % BLOCK) + 8);
  padding[0] = 0x80;
  new DataView(padding.buffer).setBigUint64(padding.length - 8, BigInt(8 * bytes.length));
  compress(state, concat([bytes.subarray(at), padding]));
  const digest = new DataView(new ArrayBuffer(state.byteLength));
  state.forEach((word, index) => digest.setInt32(4 * index, word));
  return new Uint8Array(digest.buffer);
}
