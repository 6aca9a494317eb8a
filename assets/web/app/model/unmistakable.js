// Finds the users whose full name may be shown without their login.

import { impliesLogin, lookalikeKey } from "../text/full-names.js";

/** @import { People } from "./people.js" */

/** @type {WeakMap<People["revision"], Set<string>>} */
const cache = new WeakMap();

/** @param {People} people */
function findAll({ byKey }) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { name, fullName } of byKey.values()) {
    for (const key of new Set([name, fullName].map(lookalikeKey)))
      counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const found = [...byKey].filter(
    ([, { name, fullName }]) =>
      impliesLogin(fullName, name) && counts.get(lookalikeKey(fullName)) === 1,
  );
  return new Set(found.map(([user]) => user));
}

/**
 * Whether the user's full name implies their login, and resembles no name of anybody else.
 * @param {People} people
 * @param {string} user
 */
export function isUnmistakable(people, user) {
  const found = cache.get(people.revision) ?? findAll(people);
  cache.set(people.revision, found);
  return found.has(user);
}
