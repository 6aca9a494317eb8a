// Reads messages from a server, together with their later changes.

import { messagesOf } from "./message.js";

/** @import { MessageId, Run, ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/**
 * @typedef {object} Source
 * @property {(frame: Request) => Promise<ServerFrame>} request
 * @property {() => void} onChange
 * @property {(seq?: bigint) => Page & {isEnd: boolean} | undefined} [savedPage] Only while the
 *   saved copy is shown.
 */
/**
 * Its messages are followed by their later changes.
 * @typedef {{from: bigint, to: bigint, messages: Message[]}} Page
 */

/** A read that was refused is repeated after this time. */
export const RETRY_MS = 1000;
/**
 * Messages are read again at this interval, since servers up to version 0.4.0 do not report what
 * retention removes from direct conversations.
 */
export const RETENTION_CHECK_MS = 5 * 60_000;

/** @param {Run[]} runs Several answers may have the same change. */
export function inOrder(runs) {
  const bySeq = new Map(messagesOf(runs).map((message) => [message.seq, message]));
  return [...bySeq.values()].sort((a, b) => Number(a.seq - b.seq));
}

/**
 * Reads as much of a range as exists.
 * @param {Source["request"]} request
 * @param {Conversation} conversation
 * @param {bigint} from
 * @param {bigint} to
 * @returns {Promise<Page & {runs: Run[]}>}
 */
export async function fetchPage(request, { id: conversation, firstSeq, lastSeq }, from, to) {
  if (from < firstSeq) from = firstSeq;
  if (to > lastSeq) to = lastSeq;
  const runs = [];
  for (let next = from; next <= to;) {
    const fetch = { conversation, from: next, to, withChanges: true };
    const { history } = await request({ fetch });
    if (history?.runs[0]?.firstSeq !== next)
      throw new Error("this server does not have these messages yet");
    runs.push(...history.runs);
    next = history.to + 1n;
  }
  return { from, to, runs, messages: inOrder(runs) };
}

/**
 * @param {Source["request"]} request
 * @param {Conversation} conversation
 * @param {MessageId} id
 * @returns {Promise<Message | undefined>}
 */
export async function fetchMessage(request, { id: conversation, isRoom }, id) {
  const { history } = await request({
    fetchMessage: { conversation, message: id, withChanges: true },
  });
  const [message, ...changes] = messagesOf(history?.runs ?? []);
  for (const change of changes) message.apply(change, isRoom);
  return message;
}
