// Encodes and decodes protobuf by the tables that the server generates. All 64-bit numbers are
// bigints, since IDs use their whole range.

import { MESSAGES } from "../generated.js";
import { concat, fromUtf8, toUtf8 } from "./bytes.js";

/** @import { ClientFrame, ServerFrame } from "../generated.js" */
/** @import { Bytes } from "./bytes.js" */

/**
 * A message in which any field may be left out.
 * @template T
 * @typedef {T extends Bytes ? T : T extends (infer E)[] ? Partly<E>[]
 *   : T extends object ? {[K in keyof T]?: Partly<T[K]>} : T} Partly
 */
/** @typedef {Partly<ClientFrame>} Request */

const VARINT = 0;
const FIXED_64 = 1;
const LENGTH_DELIMITED = 2;
const FIXED_32 = 5;

/** @type {Record<string, ((number: bigint) => unknown) | undefined>} */
const VARINTS = { TYPE_BOOL: Boolean, TYPE_UINT32: Number, TYPE_UINT64: BigInt };

class Reader {
  #at = 0;
  #bytes;

  /** @param {Bytes} bytes */
  constructor(bytes) {
    this.#bytes = bytes;
  }

  get hasMore() {
    return this.#at < this.#bytes.length;
  }

  varint() {
    let number = 0n;
    for (let shift = 0n; shift < 70n && this.hasMore; shift += 7n) {
      const byte = this.#bytes[this.#at++];
      number |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
    throw new RangeError("a number does not end");
  }

  /** @param {number} length */
  take(length) {
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new RangeError("a field is truncated");
    return this.#bytes.slice(this.#at - length, this.#at);
  }

  /** @param {number} wireType */
  value(wireType) {
    if (wireType === VARINT) return this.varint();
    if (wireType === LENGTH_DELIMITED) return this.take(Number(this.varint()));
    if (wireType === FIXED_64) return this.take(8);
    if (wireType === FIXED_32) return this.take(4);
    throw new RangeError("a field has an unknown wire type");
  }
}

/**
 * The values in one field, of which a packed one has several.
 * @param {string} type
 * @param {bigint | Bytes} raw
 * @returns {unknown[]}
 */
function decodeValues(type, raw) {
  const convert = VARINTS[type];
  if (typeof raw === "bigint") {
    if (!convert) throw new RangeError("a field has the wrong wire type");
    return [convert(raw)];
  }
  if (type === "TYPE_BYTES") return [raw];
  if (type === "TYPE_STRING") return [fromUtf8(raw)];
  if (!convert) return [decodeMessage(type, raw)];
  const packed = [];
  for (const reader = new Reader(raw); reader.hasMore;) packed.push(convert(reader.varint()));
  return packed;
}

/**
 * @param {string} name
 * @param {Bytes} bytes
 */
function decodeMessage(name, bytes) {
  /** @type {Record<string, unknown>} */
  const message = {};
  for (const [field, type, label] of MESSAGES[name].filter((it) => it !== undefined)) {
    if (label === "repeated") message[field] = [];
    if (!label) [message[field]] = decodeValues(type, VARINTS[type] ? 0n : concat([]));
  }
  for (const reader = new Reader(bytes); reader.hasMore;) {
    const key = Number(reader.varint());
    const raw = reader.value(key & 7);
    const definition = MESSAGES[name][key >>> 3];
    if (!definition) continue;
    const [field, type] = definition;
    const list = message[field];
    for (const value of decodeValues(type, raw)) {
      if (Array.isArray(list)) list.push(value);
      else message[field] = value;
    }
  }
  return message;
}

/** @param {bigint | number} value */
function varint(value) {
  const bytes = [];
  let rest = BigInt(value);
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}

/**
 * @param {string} name
 * @param {object} message
 * @returns {Bytes}
 */
function encodeMessage(name, message) {
  const parts = [];
  for (const [number, definition] of MESSAGES[name].entries()) {
    if (!definition) continue;
    const [field, type] = definition;
    for (const value of [Reflect.get(message, field) ?? []].flat()) {
      if (VARINTS[type]) {
        parts.push(varint((number << 3) | VARINT), varint(value));
        continue;
      }
      const scalar = type === "TYPE_STRING" ? toUtf8(value) : value;
      const bytes = type in MESSAGES ? encodeMessage(type, value) : scalar;
      parts.push(varint((number << 3) | LENGTH_DELIMITED), varint(bytes.length), bytes);
    }
  }
  return concat(parts);
}

/** @param {Request} frame */
export const encode = (frame) => encodeMessage("ClientFrame", frame);

/**
 * @param {Bytes} bytes
 * @returns {ServerFrame}
 */
export const decode = (bytes) => decodeMessage("ServerFrame", bytes);

/**
 * Metadata whose other fields have their defaults.
 * @param {Partial<import("../generated.js").Metadata>} fields
 */
export const metadataWith = (fields) =>
  /** @type {import("../generated.js").Metadata} */ ({
    ...decodeMessage("Metadata", concat([])),
    ...fields,
  });
