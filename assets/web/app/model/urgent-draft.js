// Says whom an urgent draft will ring. This is only advice: the servers decide.

import { LIMITS } from "../generated.js";
import { Feature } from "../protocol/codes.js";
import { nonAsciiMentions } from "../text/mentions.js";
import { awayUntil } from "./away.js";
import { teamNamed } from "./teams.js";
import { mentioned } from "./untold.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

/** The text before a colon that ends a word, as in crates/chat/src/messages/address.rs. */
const ADDRESS = /^([^\s:：][^\n:：]*)(?::(?!\S)|：)/;
const SEPARATOR = /[,，、&]| and /;
const LOGIN_OR_MENTION = /^(?:[a-z\d._-]+$|@)/;

/**
 * Only the servers know whom `@Jürgen`, `@Max Li`, `Max Li:` or `ben, cho:` means.
 * @param {string} text
 */
function needsServers(text) {
  const head = ADDRESS.exec(text)?.[1];
  if (head && (SEPARATOR.test(head) || !LOGIN_OR_MENTION.test(head))) return true;
  return nonAsciiMentions(text).length > 0 || /(^|\s)@\p{Lu}/u.test(text);
}

/**
 * With `isInVain`, the servers would refuse it.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string} text Has no marker.
 * @param {string} [answered] The author of the message that it answers.
 * @returns {{advice: string, isInVain?: boolean}}
 */
export function whomItRings(chat, conversation, text, answered) {
  const { model } = chat;
  const { title, isRoom, room, memberNames, isModerator, details } = conversation;
  if (chat.status.server && !model?.supports(Feature.PUSH))
    return { advice: "Urgent messages need newer servers, so this one will not repeat." };
  if (conversation.name.includes("@"))
    return { advice: "Urgent messages stay within one cluster: send a plain one.", isInVain: true };
  if (isRoom && needsServers(text) && model?.supports(Feature.THREADS))
    return { advice: "Rings the people you name until they answer." };
  const written = isRoom ? mentioned(chat, text).slice(0, LIMITS.mentions) : [title];
  const named = new Set(written.flatMap((name) => teamNamed(chat, name)?.members ?? name));
  const absence = (/** @type {string} */ name) => awayUntil(model?.people.named(name));
  const isSmall = (room?.members ?? 0) <= LIMITS.smallRoom;
  if (named.delete("all") && (isSmall || isModerator || details?.openMentions))
    return { advice: `Rings everybody in ${title} until they answer.` };
  if (answered) named.add(answered);
  // A large room does not list its members.
  const members = room && memberNames.size >= room.members && [...memberNames.values()];
  const rung = [...named].filter((name) => {
    const person = model?.people.named(name);
    const isPerson = person ? !person.bot && !person.disabled : !model?.people.byKey.size;
    return (
      isPerson && !absence(name) && name !== model?.myName && (!members || members.includes(name))
    );
  });
  const missed = [...named]
    .filter((name) => !rung.includes(name) && name !== model?.myName)
    .map((name) => (absence(name) ? `${name} (${absence(name)})` : name));
  const rest = missed.length > 0 ? ` It cannot ring ${missed.join(", ")} here.` : "";
  if (rung.length > 0) return { advice: `Rings ${rung.join(", ")} until they answer.${rest}` };
  // A team may be new or changed, and an absent person may return in time.
  const isUncertain = (/** @type {string} */ name) =>
    name !== "all" && (absence(name) || !model?.people.named(name));
  if (model?.supports(Feature.PAGING) && [...written, ...named].some(isUncertain))
    return { advice: rest.trim() || "This team has nobody else to ring." };
  const advice = isRoom ? "Name with @ whom this should ring." : "This rings only other people.";
  return { advice: advice + rest, isInVain: named.size === 0 || chat.status.phase === "live" };
}
