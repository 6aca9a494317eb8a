// Finds users and the members of rooms, and changes who is in a room.

import { userKey } from "../protocol/bytes.js";
import { Role, explain } from "../protocol/codes.js";

/** @import { Member, UserId } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

/** @param {Member | undefined} member */
export const isPresent = (member) =>
  member !== undefined && member.role >= Role.MEMBER && member.role <= Role.OWNER;

/**
 * Users of linked clusters among these members and the loaded messages. The room of another cluster
 * lists only the members from this one.
 * @param {Conversation} conversation
 * @param {Iterable<string>} members
 */
export function guestNames({ timeline }, members) {
  const senders = timeline?.messages.map(({ senderName }) => senderName) ?? [];
  return [...new Set([...members, ...senders])].filter((name) => /^\w.*@/.test(name));
}

/** @param {string} text Names with blanks or commas. */
export const namesIn = (text) => text.split(/[\s,]+/).filter(Boolean);

/**
 * A typed name as the servers write it.
 * @param {Chat} chat
 * @param {string} typed
 */
export function userName({ model }, typed) {
  if (typed.startsWith("#")) throw new Error(`${typed} is a room: this needs the name of a user`);
  const name = typed.toLowerCase().replace(/^@/, "");
  const home = `@${model?.device.cluster?.name}`;
  return name.endsWith(home) ? name.slice(0, -home.length) : name;
}

/**
 * The user with exactly this name. A known one is found without a server.
 * @param {Chat} chat
 * @param {string} typed
 * @returns {Promise<{user: UserId, name: string}>}
 */
export async function findUser(chat, typed) {
  const name = userName(chat, typed);
  const direct = [...(chat.model?.conversations.values() ?? [])].find((one) => one.title === name);
  const user = chat.model?.people.named(name)?.user ?? direct?.other;
  if (user) return { user, name };
  const { found } = await chat.client.request({ lookup: { name } }).catch((cause) => {
    throw new Error(`“${name}” was not found. ${explain(cause)}`, { cause });
  });
  if (!found?.user) throw new Error(`nobody is called ${name}`);
  return { user: found.user, name: found.name };
}

/**
 * Also has those who are invited and, for moderators, those who are banned.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {(members: Member[]) => boolean} [isEnough] Saves the further pages of a large room.
 */
export async function loadMemberList({ client }, { id: room }, isEnough) {
  /** @type {Member[]} */
  const members = [];
  const voiced = [];
  for (;;) {
    const { memberList } = await client.request({ members: { room, after: members.at(-1)?.user } });
    members.push(...(memberList?.members ?? []));
    voiced.push(...(memberList?.voiced ?? []));
    if (!memberList?.more || isEnough?.(members)) return { ...memberList, members, voiced };
  }
}

/** @param {Parameters<typeof loadMemberList>} request */
export const loadMembers = async (...request) => (await loadMemberList(...request)).members;

/**
 * Earlier servers know no reasons.
 * @param {UserId | undefined} user
 * @param {string} reason
 */
export const removal = (user, reason) =>
  reason ? { remove: { user, reason } } : { role: { user, role: Role.NONE } };

/**
 * Invites nobody if one of the names is wrong. Says what it has done.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {string[]} names
 */
export async function invite(chat, conversation, names) {
  if (names.length === 0) throw new Error("the name is missing");
  const found = Promise.all(names.map((name) => findUser(chat, name)));
  const [users, members] = await Promise.all([found, loadMembers(chat, conversation)]);
  const done = users.map(async (one) => {
    const isNew = await inviteUser(chat, conversation, one, members);
    return `${one.name} is ${isNew ? "invited to" : "already in"} ${conversation.title}.`;
  });
  return (await Promise.all(done)).join(" ");
}

/**
 * Returns false for somebody who is in the room already.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {{user: UserId, name: string}} invitee
 * @param {Member[]} members
 */
export async function inviteUser(chat, { id }, { user, name }, members) {
  const isIn = members.some((member) => member.name === name && isPresent(member));
  // After a restore, a member from another cluster may be out of the room there.
  if (!isIn || name.includes("@"))
    await chat.changeRoom(id, { role: { user, role: Role.INVITED } });
  return !isIn;
}

/**
 * Says what the user gives up with their role, if they are the room's last owner.
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
export async function lastOwnerWarning(chat, conversation) {
  if (conversation.room?.role !== Role.OWNER) return "";
  const members = await loadMembers(chat, conversation);
  const others = members.filter((one) => isPresent(one) && userKey(one.user) !== chat.model?.me);
  if (others.some(({ role }) => role === Role.OWNER)) return "";
  if (others.every(({ name }) => name.includes("@")))
    return "You are its last owner, and no member can take it over.";
  return "You are its last owner, so another member gets it. To choose who, make them an owner first.";
}

/**
 * Empty if leaving can be undone.
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
export async function leavingWarning(chat, conversation) {
  const isClosed = conversation.room?.private && !conversation.isInvitation;
  const back = isClosed ? "You need an invitation to come back." : "";
  return `${await lastOwnerWarning(chat, conversation)} ${back}`.trim();
}
