// Loads the rights of an ordinary member that a room's description does not include.

import { userKey } from "../protocol/bytes.js";
import { Kind, Role } from "../protocol/codes.js";
import { maySetTopic } from "./room-rights.js";

/** @import { RoomInfo } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/**
 * Servers of 0.3.0 report neither `hasOpenTopic` nor `isVoiced`, so there a member may try.
 * @typedef {{hasOpenTopic?: boolean, isVoiced?: boolean}} Rights
 */

const LAST_USER_NUMBER = 2n ** 64n - 1n;

/** @type {WeakMap<Conversation, Rights>} */
const loaded = new WeakMap();
/** The newest system message at the last request. @type {WeakMap<RoomInfo, bigint>} */
const requestedAt = new WeakMap();

/**
 * Requests the rights if they may have changed. Each session and each setting replaces the room's
 * description, but only a system message announces a change of voice.
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
export async function refreshMemberRights(chat, conversation) {
  const { id, room, timeline } = conversation;
  const user = chat.model?.device.account?.user;
  if (room?.role !== Role.MEMBER || !user || !chat.status.server) return;
  const note = room.moderated && timeline?.messages.findLast(({ kind }) => kind === Kind.NOTE);
  const seq = note ? note.seq : 0n;
  if (seq <= (requestedAt.get(room) ?? -1n)) return;
  requestedAt.set(room, seq);
  // The rights come with any page of the member list. Only voice needs the user to be on that page.
  const after = { ...user, number: room.moderated ? user.number - 1n : LAST_USER_NUMBER };
  const answer = await chat.client.request({ members: { room: id, after } }).catch(() => undefined);
  // After a failure, the next session or setting repeats the request.
  if (!answer?.memberList) return;
  const { openTopic, voiced } = answer.memberList;
  const isVoiced = voiced.some((one) => userKey(one) === userKey(user));
  loaded.set(conversation, openTopic === undefined ? {} : { hasOpenTopic: openTopic, isVoiced });
  chat.onChange();
}

/** @param {Conversation} conversation */
export const mayPin = (conversation) =>
  maySetTopic(conversation, loaded.has(conversation) && loaded.get(conversation)?.hasOpenTopic);

/** Whether the user may react and edit. @param {Conversation} conversation */
export function mayWrite(conversation) {
  const { room, isModerator } = conversation;
  if (room?.archived) return false;
  return !room?.moderated || isModerator || loaded.get(conversation)?.isVoiced !== false;
}
