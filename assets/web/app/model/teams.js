// The cluster's teams. The servers do not report changes, so the list is read when it is needed.

import { Feature } from "../protocol/codes.js";

/** @import { Chat } from "./chat.js" */
/** @import { Model } from "./model.js" */

const FRESH_MS = 10_000;

let refreshedAt = -Infinity;
/** The newest mention for which the teams were read. */
let lastMention = "";

/** @param {Chat} chat */
export async function loadTeams(chat) {
  const { model } = chat;
  if (!model?.supports(Feature.PAGING)) return [];
  const { pushInfo } = await chat.client.request({ askPush: {} });
  model.people.teams = pushInfo?.teams ?? [];
  chat.onChange();
  return model.people.teams;
}

/**
 * Reads the teams in the background, unless that was done recently.
 *
 * @param {Chat} chat
 * @returns {boolean} Whether a read has started.
 */
export function refreshTeams(chat) {
  if (performance.now() - refreshedAt < FRESH_MS) return false;
  refreshedAt = performance.now();
  loadTeams(chat).catch(() => (refreshedAt = -Infinity));
  return true;
}

/**
 * A new mention in the open conversation may be for a team that the user has just joined. The
 * servers may report the mention after its message.
 *
 * @param {Chat} chat
 */
export function refreshTeamsOnMention(chat) {
  const seq = chat.open?.details?.mentions.at(-1);
  const mention = `${chat.open?.id}#${seq}`;
  if (seq === undefined || mention === lastMention) return;
  if (refreshTeams(chat)) lastMention = mention;
}

/** @type {(chat: Chat, name: string) => import("../generated.js").TeamInfo | undefined} */
export const teamNamed = ({ model }, name) =>
  model?.people.teams.find((team) => team.name === name);

/** The names that mention the user: their own, and those of their teams. @param {Model} model */
export const ownNames = ({ myName, people, device }) => [
  myName,
  `${myName}@${device.cluster?.name}`,
  ...people.teams.filter(({ members }) => members.includes(myName)).map(({ name }) => name),
];
