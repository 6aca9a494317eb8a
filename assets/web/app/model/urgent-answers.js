// Acknowledges urgent messages and calls them off. Servers are likely to die just then, and a
// repeat does no harm, so each request is repeated until it is confirmed.

import { pause } from "../client/time.js";
import { Code, Feature, disconnected, hasCode } from "../protocol/codes.js";

/** @import { Chat } from "./chat.js" */
/** @import { Call } from "./urgent.js" */
/** @typedef {"acknowledge" | "take" | "endUrgent"} Action */

const RETRY_MS = 500;
/** After this time without a confirmation, the user is told. */
const LATE_MS = 1000;

/** @type {Map<string, {action: Action, isLate: boolean, done: Promise<unknown>}>} */
const pending = new Map();

/** Returns the oldest action whose confirmation is overdue. */
export const lateAction = () => [...pending.values()].find(({ isLate }) => isLate)?.action;

/** @type {(chat: Chat, call: Call, action: Action) => Promise<unknown>} */
async function deliver(chat, { conversation, seq }, action) {
  // A restore replaces the conversations, and may give this seq to another message.
  while (chat.model?.conversations.get(conversation.key) === conversation) {
    try {
      if (chat.status.phase === "live")
        return await chat.setAttribute({ [action]: { conversation: conversation.id, seq } });
    } catch (error) {
      if (!hasCode(error, Code.DISCONNECTED, Code.OVERLOADED)) throw error;
    }
    await pause(RETRY_MS);
  }
  throw new Error("not sent: you have left or were logged out, or the cluster was restored");
}

/** @type {typeof deliver} */
async function send(chat, call, action) {
  const key = `${action} ${call.conversation.id} ${call.seq}`;
  const earlier = pending.get(key);
  if (earlier) return earlier.done;
  const request = { action, isLate: false, done: deliver(chat, call, action) };
  pending.set(key, request);
  const timer = setTimeout(() => {
    request.isLate = true;
    chat.onChange();
  }, LATE_MS);
  try {
    return await request.done;
  } finally {
    clearTimeout(timer);
    pending.delete(key);
    chat.onChange();
  }
}

/** @type {(chat: Chat, call: Call) => Promise<unknown>} */
export const acknowledge = (chat, call) => send(chat, call, "acknowledge");

/** @type {(chat: Chat, call: Call) => Promise<unknown>} */
export const callOff = (chat, call) => send(chat, call, "endUrgent");

/** @type {(chat: Chat, call: Call) => Promise<unknown>} */
export const takeOver = (chat, call) => send(chat, call, "take");

/** Throws unless the server supports taking, drill codes, teams and "away until". @param {Chat} chat */
export function requirePaging({ status, model }) {
  if (!status.server) throw disconnected();
  if (!model?.supports(Feature.PAGING))
    throw new Error("this needs newer servers: ask your administrator to upgrade them");
}

/** Proves that a drill's push has arrived. @type {(chat: Chat, code: string) => Promise<string>} */
export async function confirmDrill(chat, code) {
  requirePaging(chat);
  if (!/^\d{6}$/.test(code))
    throw new Error("enter the six digits from the drill's push notification");
  await chat.setAttribute({ confirmDrill: Number(code) });
  return "You have confirmed the drill.";
}
