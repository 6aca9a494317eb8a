// Marks conversations as read, as unread and as favourites, for all of the user's devices.

import { LIMITS } from "../generated.js";
import { Feature, disconnected } from "../protocol/codes.js";
import { fetchPage } from "./history.js";
import { isNews } from "./unread.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */

const PAGE = 100n;
/** The search for the last messages of others goes back this many seqs. */
const FARTHEST = 1000n;

/**
 * The seqs in a range that would count as unread.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {bigint} from
 * @param {bigint} to
 */
async function newsIn(chat, conversation, from, to) {
  const { timeline, firstSeq } = conversation;
  if (from < firstSeq) from = firstSeq;
  const isLoaded = timeline && timeline.from <= from && to <= timeline.to;
  const { messages } = isLoaded ? timeline : await fetchPage(chat.read, conversation, from, to);
  const news = messages.filter((message) => isNews(message, chat.model?.me ?? ""));
  return news.map(({ seq }) => seq).filter((seq) => from <= seq && seq <= to);
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {(read: bigint) => Promise<{first: bigint, count: bigint}>} findMark
 */
async function setMark(chat, conversation, findMark) {
  if (!chat.status.server) throw disconnected();
  const wasKept = conversation.isKeptUnread;
  conversation.isKeptUnread = true;
  try {
    const mark = await findMark(conversation.read);
    await chat.setAttribute({ unreadMark: { conversation: conversation.id, ...mark } });
    for (const seq of conversation.seenHere.keys())
      if (seq >= mark.first) conversation.seenHere.delete(seq);
    return Number(mark.count);
  } catch (error) {
    conversation.isKeptUnread = wasKept;
    throw error;
  } finally {
    chat.onChange();
  }
}

/**
 * Beyond one page, each seq counts as a message, so that no long history is read for a number.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {bigint} first
 */
export const markUnreadFrom = (chat, conversation, first) =>
  setMark(chat, conversation, async (read) => {
    if (first > read) return { first, count: 0n };
    const to = first + PAGE < read ? first + PAGE : read;
    const { length } = await newsIn(chat, conversation, first, to);
    // The user's own message can be a reminder, too.
    return { first, count: BigInt(Math.max(length, 1)) + read - to };
  });

/**
 * Marks the last read messages of others, and returns how many it has found.
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
export const markLastUnread = (chat, conversation, count = 1) =>
  setMark(chat, conversation, async (read) => {
    /** @type {bigint[]} */
    let seqs = [];
    for (let to = read; to >= conversation.firstSeq && read - to < FARTHEST; to -= PAGE) {
      seqs = [...(await newsIn(chat, conversation, to - PAGE + 1n, to)), ...seqs].slice(-count);
      if (seqs.length === count) break;
    }
    if (seqs.length === 0) throw new Error("there are no read messages from others here");
    return { first: seqs[0], count: BigInt(seqs.length) };
  });

/**
 * Records the mentions in view. Returns how far the read marker may move without passing another.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {bigint} from
 * @param {bigint} to
 */
export function seeMentions(chat, conversation, from, to) {
  const { firstSeq, seenHere, unseenMentions } = conversation;
  for (const seq of unseenMentions.filter((seq) => from <= seq && seq <= to)) {
    seenHere.set(seq, "unsent");
    chat.onChange();
  }
  const passed = unseenMentions.find((seq) => firstSeq <= seq && seq < from);
  return passed && passed <= to ? passed - 1n : to;
}

/**
 * Returns an action that marks the messages so far as read, and says so. Those that arrive behind a
 * menu or a question stay unread.
 * @param {Chat} chat
 * @param {Conversation[]} conversations
 */
export function prepareMarkRead(chat, conversations) {
  const ends = conversations.map(({ lastSeq }) => lastSeq);
  const count = conversations.reduce((sum, one) => sum + one.unread, 0);
  return async () => {
    if (!chat.status.server) throw disconnected();
    await Promise.all(conversations.map((one, at) => chat.markAllRead(one, ends[at])));
    return `Marked ${count} ${count === 1 ? "message" : "messages"} as read.`;
  };
}

/**
 * Says what it has done.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {boolean} on
 */
export async function setFavourite(chat, { id, title }, on) {
  const { model, status } = chat;
  if (!model || !status.server) throw disconnected();
  if (!model.supports(Feature.FAVOURITES))
    throw new Error("favourites need newer servers: ask your administrator to upgrade them");
  if (id === undefined) throw new Error(`write to ${title} first: there is no conversation yet`);
  const others = [...model.conversations.values()].filter(
    (one) => one.id !== id && one.details?.favourite,
  );
  if (on && others.length >= LIMITS.favourites)
    throw new Error(`you have ${LIMITS.favourites} favourites already: remove one first`);
  await chat.setAttribute({ favourite: { conversation: id, on } });
  return `${title} is ${on ? "" : "not "}a favourite.`;
}
