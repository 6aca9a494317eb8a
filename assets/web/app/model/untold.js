// Checks mentions if the servers are too old to warn the writer themselves.

import { Code, Feature, explain, hasCode } from "../protocol/codes.js";
import { allMentions, nonAsciiMentions, isForAll } from "../text/mentions.js";
import { URGENT } from "../text/urgency.js";
import { isPresent, loadMembers, userName } from "./members.js";
import { loadTeams, teamNamed } from "./teams.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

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

/** @type {(chat: Chat, before: string, after: string) => boolean} */
export function addsMention(chat, before, after) {
  const namesIn = (/** @type {string} */ text) => [
    ...mentioned(chat, text),
    ...nonAsciiMentions(text),
  ];
  const earlier = namesIn(before);
  return namesIn(after).some((name) => !earlier.includes(name));
}

/**
 * The mentioned names that are not those of members.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string} text
 */
async function findOutsiders(chat, conversation, text) {
  const { title, isRoom } = conversation;
  if (mentioned(chat, text).some((name) => !chat.model?.people.named(name))) await loadTeams(chat);
  const isHome = isRoom && !title.includes("@");
  // The servers warn of an ignored @all. Only a room's own cluster knows all its members.
  const names = mentioned(chat, text)
    .filter((name) => name !== "all" && name !== title && !(isHome && teamNamed(chat, name)))
    .filter((name) => isHome || !isRoom || !name.includes("@"));
  const members = isRoom && names.length > 0 ? await loadMembers(chat, conversation) : [];
  const present = members.filter(isPresent).map(({ name }) => `@${name}`);
  const written = [...names.map((name) => `@${name}`), ...nonAsciiMentions(text)];
  return written.filter((name) => !present.includes(name));
}

/**
 * Returns a warning if old servers notify nobody of a mention. Without a connection, it waits as
 * the message does.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string} text
 */
export async function warningOnOldServers(chat, conversation, text) {
  while (chat.model?.find(conversation.key) === conversation) {
    if (!chat.status.server) await chat.client.nextSession();
    const serversWarn = text.startsWith(URGENT) ? Feature.PAGING : Feature.THREADS;
    if (chat.model?.supports(serversWarn)) break;
    try {
      const names = (await findOutsiders(chat, conversation, text)).join(", ");
      return names && `Not notified: ${names}. Use the login of a member of this conversation.`;
    } catch (error) {
      if (!hasCode(error, Code.DISCONNECTED))
        return `Your mentions could not be checked. ${explain(error)}`;
      await chat.client.nextSession();
    }
  }
  return "";
}
