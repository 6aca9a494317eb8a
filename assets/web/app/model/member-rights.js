// Checks the user's permissions in a conversation. Old servers report none, so the user may try.

import { Role } from "../protocol/codes.js";
import { actingRole } from "./room-rights.js";

/** @import { Conversation } from "./conversation.js" */

/** Whether the user may pin messages and set the topic. @param {Conversation} conversation */
export const mayPin = (conversation) =>
  conversation.room?.mayPin ?? actingRole(conversation) >= Role.MEMBER;

/** Whether the user may send, react and edit. @param {Conversation} conversation */
export function mayWrite({ room, mustJoin }) {
  if (mustJoin || room?.archived) return false;
  // An invitee becomes an ordinary member by sending.
  return room?.invitation ? !room.moderated : (room?.mayWrite ?? true);
}

/**
 * Explains why the user cannot write. Empty if the user may write, or only has to join.
 * @param {Conversation} conversation
 */
export function whyReadOnly(conversation) {
  if (conversation.mustJoin || mayWrite(conversation)) return "";
  return conversation.room?.archived
    ? "This room is archived. It can only be read."
    : "Only moderators, and members whom they allow, can write in this room.";
}
