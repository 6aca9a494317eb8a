// Finds the message that a link names.

import { messageKey } from "../protocol/bytes.js";
import { Code, Feature, hasCode } from "../protocol/codes.js";
import { fetchMessage } from "./history.js";
import { UnjoinedRoom, denialOf } from "./preview.js";

/** @import { MessageLink } from "../text/message-link.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

/** Each costs a request. */
const MOST_CONVERSATIONS = 100;

/**
 * Looks in the user's conversations, and in the public room that the link names. Returns nothing only
 * if each of them has denied having it.
 * @param {Chat} chat
 * @param {MessageLink} link
 */
export async function locate({ model, read }, { id, conversation: hint }) {
  const key = messageKey(id);
  /** @param {Conversation} conversation */
  const lookIn = async (conversation) => {
    const loaded = conversation.timeline?.messages.find((message) => message.key === key);
    const message = loaded ?? (await fetchMessage(read, conversation, id));
    if (!message) throw new Error("this server does not have the message yet: try again");
    return { conversation, message };
  };
  const all = [...(model?.conversations.values() ?? [])]
    .filter((one) => one.id !== undefined && !one.mustJoin)
    .sort(
      (a, b) =>
        Number(b.name.includes("@")) - Number(a.name.includes("@")) || b.lastAtMs - a.lastAtMs,
    );
  const others = all.filter((one) => one.id !== hint).slice(0, MOST_CONVERSATIONS);
  const hinted = all.filter((one) => one.id === hint);
  const isUnjoined = hint && !model?.byId(hint) && model?.supports(Feature.FULL_SEARCH);
  if (isUnjoined) hinted.push(new UnjoinedRoom(hint));
  /** A ban is reported, since joining would not help. @param {unknown} error */
  const isAbsent = (error) =>
    hasCode(error, Code.NO_SUCH_MESSAGE) ||
    (isUnjoined && denialOf(error) && !hasCode(error, Code.BANNED));
  let failure;
  for (const group of [hinted, others]) {
    try {
      return await Promise.any(group.map(lookIn));
    } catch (error) {
      failure ??= /** @type {AggregateError} */ (error).errors.find((one) => !isAbsent(one));
    }
  }
  if (failure) throw failure;
}

/**
 * The room that the link names, if the user is not in it and may join it.
 * @param {Chat} chat
 * @param {MessageLink} link
 */
export async function roomToJoin({ model, client }, { conversation: id }) {
  if (id === undefined || model?.byId(id)?.mustJoin === false) return undefined;
  for (let after = ""; ;) {
    const { roomList } = await client.request({ rooms: { after } });
    const found = roomList?.rooms.find((one) => one.id === id && !one.room?.archived);
    if (found || !roomList?.more) return found;
    after = roomList.rooms[roomList.rooms.length - 1].title;
  }
}
