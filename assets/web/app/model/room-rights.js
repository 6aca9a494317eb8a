// Decides which changes of a room to offer. The servers enforce the rules of crates/chat/src/rooms.

import { Role } from "../protocol/codes.js";
import { isPresent } from "./members.js";

/** @import { Member } from "../generated.js" */
/** @import { Conversation } from "./conversation.js" */
/**
 * @typedef {"owner" | "moderator" | "member" | "voice" | "unvoice" | "withdraw" | "remove" | "ban"
 *   | "unban"} MemberChange
 */

/** Only the cluster that owns a room changes it. @param {Conversation} conversation */
export function actingRole({ name, room, isInvitation }) {
  return !room || isInvitation || name.includes("@") ? Role.NONE : room.role;
}

/** @param {Conversation} conversation */
export function mayInvite(conversation) {
  const { room } = conversation;
  return (
    !room?.archived && actingRole(conversation) >= (room?.private ? Role.MODERATOR : Role.MEMBER)
  );
}

/**
 * @param {Conversation} conversation
 * @param {Member} member
 * @param {{isSelf: boolean, hasSuccessor: boolean, isVoiced: boolean | undefined}} facts
 * @returns {MemberChange[]}
 */
export function memberChanges(conversation, member, { isSelf, hasSuccessor, isVoiced }) {
  const own = actingRole(conversation);
  const { role, name } = member;
  if (own < Role.MODERATOR) return [];
  if (isSelf && own === Role.MODERATOR) return ["member"];
  if (isSelf) return hasSuccessor ? ["moderator", "member"] : [];
  if (role === Role.BANNED) return ["unban"];
  if (name.startsWith("*@")) return ["remove"];
  if (!isPresent(member)) return ["withdraw", "ban"];
  if (role >= own) return [];
  if (name.includes("@")) return ["remove", "ban"];
  /** @type {MemberChange[]} */
  const changes = [];
  if (own === Role.OWNER) changes.push(role === Role.MEMBER ? "moderator" : "member", "owner");
  if (conversation.room?.moderated && role === Role.MEMBER) {
    if (isVoiced !== true) changes.push("voice");
    if (isVoiced !== false) changes.push("unvoice");
  }
  return [...changes, "remove", "ban"];
}
