// The cluster's users, and who of them is online or writing.

import { LIMITS } from "../generated.js";
import { userKey } from "../protocol/bytes.js";

/** @import { Person, Presence, UserNumbers } from "../generated.js" */

/** @param {UserNumbers[]} groups */
const keysOf = (groups) =>
  groups.flatMap(({ cluster, numbers }) => {
    let number = 0n;
    return numbers.map((step) => userKey({ cluster, number: (number += step) }));
  });

export class People {
  /** @type {Map<string, Person>} */
  byKey = new Map();
  /** Replaced whenever `byKey` changes, so that it can be the key of a cache. */
  revision = {};
  /** @type {import("../generated.js").TeamInfo[]} */
  teams = [];
  /** @type {Set<string>} */
  online = new Set();
  /** Of the larger rooms: how many members are online. @type {Map<bigint, number>} */
  onlineInRoom = new Map();
  /** @type {{conversation: bigint, user: string, until: number}[]} */
  #writers = [];

  /** @param {Person[]} people */
  onPeople(people) {
    for (const person of people) this.byKey.set(userKey(person.user), person);
    this.revision = {};
  }

  /** @param {Presence} presence */
  onPresence({ online, offline, rooms, writing }) {
    for (const key of keysOf(online)) this.online.add(key);
    for (const key of keysOf(offline)) this.online.delete(key);
    for (const { room, online: count } of rooms) this.onlineInRoom.set(room, count);
    for (const { conversation, user } of writing) {
      this.stopWriting(conversation, userKey(user));
      this.#writers.push({
        conversation,
        user: userKey(user),
        until: performance.now() + LIMITS.writingMs,
      });
    }
  }

  /**
   * @param {bigint} conversation
   * @param {string} user
   */
  stopWriting(conversation, user) {
    const isOther = (/** @type {{conversation: bigint, user: string}} */ one) =>
      one.conversation !== conversation || one.user !== user;
    this.#writers = this.#writers.filter((one) => isOther(one) && one.until > performance.now());
  }

  /** @param {bigint | undefined} conversation */
  writers(conversation) {
    const current = this.#writers.filter(
      (one) => one.conversation === conversation && one.until > performance.now(),
    );
    return current.map(({ user }) => user);
  }

  /** @param {string} name */
  named(name) {
    return [...this.byKey.values()].find((person) => name && person.name === name);
  }

  /** Those who can be written to, by name. */
  get active() {
    const all = [...this.byKey.values()].filter(({ name, disabled }) => name && !disabled);
    return all.sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}
