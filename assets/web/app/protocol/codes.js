// The numbers that the comments in proto/client.proto and proto/types.proto define.

import { REFUSALS } from "../generated.js";

export const VERSION = 1;
export const PURPOSE_CHAT = 1;
/** Rooms, edits, presence, all refusals, warnings, reading without a leader, and details. */
export const CLIENT_FEATURES = 2n | 4n | 8n | 16n | 32n | 64n | 128n;
/** The request number of a refusal that only warns. */
export const WARNING = 0xffffffff;

export const Feature = { SUCCEEDS: 2n, EDITS: 16n, READ_ONLY: 256n };
export const Kind = {
  TEXT: 1,
  NOTE: 2,
  EDIT: 3,
  DELETION: 4,
  REACTION: 5,
  TOMBSTONE: 6,
  FILE: 0x66696c65,
};
export const Role = { NONE: 0, INVITED: 1, MEMBER: 2, MODERATOR: 3, OWNER: 4, BANNED: 5 };
export const Notify = { MENTIONS: 0, EVERYTHING: 1, NOTHING: 2 };
export const Code = {
  /** Not from a server: the connection ended before the answer. */
  DISCONNECTED: 0,
  NO_SUCH_USER: 3,
  UNKNOWN_DEVICE: 7,
  BAD_CREDENTIALS: 8,
  DEVICE_TAKEN: 9,
  OVERLOADED: 10,
  INVITATION_NEEDED: 16,
  UNREACHABLE: 20,
  NO_EDITS_YET: 33,
  HOLDERS_DOWN: 47,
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
