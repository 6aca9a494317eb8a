// Sorts the conversations into the sections of the list.

/** @import { Conversation } from "./conversation.js" */
/** @typedef {"needs" | "favourites" | "rooms" | "people"} SectionName */
/** @typedef {Record<SectionName, Conversation[]>} Sections */
/** @typedef {(a: Conversation, b: Conversation) => number} Order */

/** @type {Order} */
const byName = (a, b) => (a.title < b.title ? -1 : 1);
/** @type {Order} */
const latestFirst = (a, b) => b.lastAtMs - a.lastAtMs;

/** @param {Conversation} conversation */
const isForUser = ({ isPersonal, mentions }) => isPersonal || mentions > 0;

/** @param {Conversation[]} conversations */
export const alertsIn = (conversations) => conversations.reduce((sum, one) => sum + one.alerts, 0);

/**
 * Puts each conversation into one section. Those that need the user keep their order, however busy
 * they are, and the open one neither enters nor leaves that section.
 * @param {Conversation[]} all
 * @param {object} state
 * @param {Conversation[]} [state.needs] The first section of the last result.
 * @param {Conversation} [state.open]
 * @param {boolean} [state.keepsRead] Conversations stay in that section although they are read.
 * @returns {Sections}
 */
export function inSections(all, { needs: before = [], open, keepsRead = false }) {
  const listed = all.filter((one) => !one.isClosed || one === open);
  const staying = before.filter(
    (one) => listed.includes(one) && (one.alerts > 0 || one === open || keepsRead),
  );
  const entering = listed
    .filter((one) => one.alerts > 0 && one !== open && !before.includes(one))
    .sort(latestFirst);
  const needs = [...new Set([...entering.filter(isForUser), ...staying, ...entering])];
  const rest = listed.filter((one) => !needs.includes(one)).sort(byName);
  const plain = rest.filter(({ details }) => !details?.favourite);
  return {
    needs,
    favourites: rest.filter(({ details }) => details?.favourite),
    rooms: plain.filter(({ isPersonal }) => !isPersonal),
    people: plain.filter(({ isPersonal }) => isPersonal).sort(latestFirst),
  };
}
