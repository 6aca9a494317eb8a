// Finds those whom a message addresses in vain. The servers themselves warn of an ignored @all.

import { LIMITS } from "../generated.js";
import { Code, Feature, Role, explain, hasCode } from "../protocol/codes.js";
import { allMentions, isForAll } from "../text/mentions.js";
import { URGENT } from "../text/urgency.js";
import { findUser, guestNames, isPresent, loadMembers, userName } from "./members.js";
import { loadTeams, teamNamed } from "./teams.js";

/** @import { Member } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @typedef {{text: string, invitees: string[]}} Untold */

/**
 * The names that a text mentions, each once. `note:` and `@5pm` are none.
 * @param {Chat} chat
 * @param {string} text
 */
export function mentioned(chat, text) {
  const isKnown = (/** @type {string} */ name) =>
    chat.model?.people.named(name) ?? teamNamed(chat, name);
  const names = allMentions(text).flatMap((mention) => {
    const { word, hasSign } = mention;
    if (isForAll(mention)) return "all";
    const name = !mention.name.includes("@") && isKnown(word) ? word : userName(chat, mention.name);
    return (hasSign ? /^[a-z]/.test(name) : isKnown(name)) ? name : [];
  });
  return [...new Set(names)].filter((name) => name !== chat.model?.myName);
}

/**
 * Says why there is no such user, if so.
 * @param {Chat} chat
 * @param {string} name
 */
async function whyUnknown(chat, name) {
  const nobody = `Nobody is called @${name}.`;
  const people = chat.model?.people;
  if (people?.byKey.size && !name.includes("@")) return people.named(name) ? "" : nobody;
  return findUser(chat, name).then(
    () => "",
    (/** @type {Error} */ error) => {
      if (hasCode(error.cause, Code.DISCONNECTED)) throw error.cause;
      return hasCode(error.cause, Code.NO_SUCH_USER) ? nobody : explain(error);
    },
  );
}

/** @type {(chat: Chat, before: string, after: string) => boolean} */
export function addsMention(chat, before, after) {
  const told = mentioned(chat, before);
  return mentioned(chat, after).some((name) => !told.includes(name));
}

/**
 * Its text is empty if everybody is told.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string} text
 * @returns {Promise<Untold>}
 */
export async function findUntold(chat, conversation, text) {
  const { title, isRoom } = conversation;
  const all = mentioned(chat, text).filter((name) => name !== "all" && name !== title);
  if (all.some((name) => !chat.model?.people.named(name))) await loadTeams(chat);
  // In their own rooms, the servers warn about team members and about those who cannot be paged.
  const serversWarn = isRoom && !title.includes("@") && chat.model?.supports(Feature.PAGING);
  const names = all
    .slice(0, LIMITS.mentions)
    .filter((name) => !(serversWarn && teamNamed(chat, name)));
  const hasAll = (/** @type {Member[]} */ members) =>
    names.every((name) => members.some((member) => member.name === name));
  const members = isRoom && names.length > 0 ? await loadMembers(chat, conversation, hasAll) : [];
  const guests = guestNames(
    conversation,
    members.filter(isPresent).map(({ name }) => name),
  );
  const sentences = [];
  const outside = [];
  for (const name of names) {
    const member = members.find((one) => one.name === name);
    const guest = guests.find((one) => one.startsWith(`${name}@`));
    if (teamNamed(chat, name)) {
      sentences.push(`@${name} notifies its members only in the rooms of this cluster.`);
    } else if (chat.model?.people.named(name)?.disabled) {
      sentences.push(`The account of ${name} is disabled.`);
    } else if (member?.role === Role.INVITED) {
      sentences.push(`${name} is invited to ${title}, but has not joined.`);
    } else if (member?.role === Role.BANNED) {
      sentences.push(`${name} is banned from ${title} and is not told.`);
    } else if (isRoom && title.includes("@") && name.includes("@")) {
      // Only the room's own cluster knows whether they are in it.
      if (!guests.includes(name))
        sentences.push(
          (await whyUnknown(chat, name)) || `${name} is told only if they are in ${title}.`,
        );
    } else if (!member) {
      const why = await whyUnknown(chat, name);
      if (why) sentences.push(why);
      else outside.push(name);
      if (guest) sentences.push(`To tell ${guest}, write @${guest}.`);
    }
  }
  if (all.length > LIMITS.mentions)
    sentences.push(`Only the first ${LIMITS.mentions} names are told.`);
  const mayInvite = isRoom && (conversation.isModerator || !conversation.room?.private);
  const invitees = mayInvite ? outside : [];
  if (serversWarn && text.startsWith(URGENT))
    return {
      text: invitees.length > 0 ? `Invite ${invitees.join(", ")} to ${title}?` : "",
      invitees,
    };
  if (outside.length > 0) {
    const verb = outside.length === 1 ? "is" : "are";
    const place = isRoom ? title : "this conversation";
    const advice = isRoom && !mayInvite ? " A moderator can invite them." : "";
    sentences.unshift(
      `${outside.join(", ")} ${verb} not in ${place} and ${verb} not told.${advice}`,
    );
  }
  return { text: sentences.join(" "), invitees };
}
