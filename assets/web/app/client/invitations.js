// Tracks the rooms to which the user is invited, during one session. The servers accept an invitee's
// messages only after the invitee has joined.

import { Role } from "../protocol/codes.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Requests } from "./requests.js" */

export class Invitations {
  /** @type {Set<bigint | undefined>} */
  #rooms = new Set();
  #requests;

  /** @param {Requests} requests */
  constructor(requests) {
    this.#requests = requests;
  }

  /** @param {ServerFrame} frame */
  onFrame({ conversations }) {
    for (const { id, room } of conversations?.conversations ?? []) {
      if (room?.role === Role.INVITED) this.#rooms.add(id);
      else this.#rooms.delete(id);
    }
  }

  /** @param {bigint | undefined} room */
  has(room) {
    return this.#rooms.has(room);
  }

  /**
   * Joins a room. Call this only for an open invitation, because it would demote a moderator.
   * @param {bigint | undefined} room
   */
  async accept(room) {
    await this.#requests.ask({ changeRoom: { room, action: { role: { role: Role.MEMBER } } } });
    this.#rooms.delete(room);
  }
}
