// Keeps other people's text from reordering or hiding anything, as crates/chat/src/text/mod.rs does.
// Tabs and line breaks stay.

import { LIMITS } from "../generated.js";

const CONTROL = /(?![\t\n\x80-\x9f])\p{Cc}/gu;
/** Joiners and variation selectors are invisible too, but words and emoji need them. */
const INVISIBLE =
  /(?![\u200c\u200d]|\p{Variation_Selector}|\u034f)[\x80-\x9f\p{Default_Ignorable_Code_Point}\u2028\u2029\ufff9-\ufffb]/gu;
const JOINER = /[\u200c\u200d](?=(.?))/gsu;
const ZERO_WIDTH = /[\p{Mn}\p{Cf}]/u;
const FIRST_JOINING = "\u0300";
const PILED_MARKS = new RegExp(`([\\p{Mn}\\p{Me}]{${LIMITS.marks}})[\\p{Mn}\\p{Me}]+`, "gu");
/** Soft hyphens, direction marks, and a phone number as address books copy it. */
const HARMLESS =
  /([\u00ad\u061c\u200e\u200f]|[\u202a\u202d][\d\p{Zs}\p{Pd}+()./]+\u202c|[\u2066\u2068][\d\p{Zs}\p{Pd}+()./]+\u2069)/u;
// eslint-disable-next-line no-control-regex -- the codes begin with an escape
const COLOUR = /\x1b(?:\[[\d:;]*(?:m\x0f?|K)|\(B)/g;

/** @param {string} text */
export const withoutColours = (text) => text.replace(COLOUR, "");

/**
 * A joiner is valid only between two emoji or two letters of a joining script. In WebKit, a
 * lookbehind would not match the emoji before it.
 * @type {(joiner: string, next: string, at: number, text: string) => string}
 */
function shownJoiner(joiner, next, at, text) {
  const joins = text.charAt(at - 1) >= FIRST_JOINING && next >= FIRST_JOINING;
  return joins && !ZERO_WIDTH.test(next) ? joiner : "\ufffd";
}

/** @param {string} text */
export const printable = (text) =>
  text
    .replace(CONTROL, (c) => String.fromCharCode(0x2400 + Math.min(c.charCodeAt(0), 0x21)))
    .replace(JOINER, shownJoiner)
    .replace(INVISIBLE, "\ufffd")
    .replace(PILED_MARKS, "$1");

/**
 * Keeps the invisible characters that sentences need. In code, links and names they would deceive.
 * @param {string} text
 */
export const printableProse = (text) =>
  text
    .split(HARMLESS)
    .map((piece, at) => (at % 2 ? piece : printable(piece)))
    .join("");
