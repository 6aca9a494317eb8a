// The protocol's codes, and refusals as errors.

import { CODES, REFUSALS } from "../generated.js";

export { Feature, Kind, Notify, Role } from "../generated.js";

export const Code = {
  ...CODES,
  /** Not from a server: the connection ended before the answer. */
  DISCONNECTED: 0,
};

export class Refusal extends Error {
  /**
   * @param {number} code
   * @param {string} [text] The server's own explanation.
   */
  constructor(code, text) {
    super(text || (REFUSALS[code] ?? `the server refuses, with the code ${code}`));
    this.code = code;
  }
}

export const disconnected = () =>
  new Refusal(Code.DISCONNECTED, "there is no connection to a server: try again in a moment");

/**
 * @param {unknown} error
 * @param {number[]} codes
 */
export const hasCode = (error, ...codes) => error instanceof Refusal && codes.includes(error.code);

/**
 * An error as a sentence for people.
 * @param {unknown} error
 */
export function explain(error) {
  const text = error instanceof Error ? error.message : String(error);
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");
}
