// The commands that act on a message. They count the loaded messages from the end.

import { Kind } from "../protocol/codes.js";
import { roomNamed } from "./context.js";

/** @import { Message } from "../model/message.js" */
/** @import { Context, Run } from "./context.js" */

/** @type {<T>(all: T[], number: string) => T | undefined} */
const nthLast = (all, number) => all[all.length - Number(number || 1)];

/** @type {(context: Context, number: string, counts: (message: Message) => boolean) => Message} */
function target({ here: { timeline }, screen }, number, counts) {
  if (screen.isInThread) throw new Error("in a thread, use the menu of the message instead");
  if (timeline?.hasNewer) throw new Error("this counts from the newest message: go there first");
  const found = nthLast(timeline?.messages.filter(counts) ?? [], number);
  if (!found) throw new Error("none of the loaded messages fits: 1 is the last, 2 the one before");
  return found;
}

/** @type {Run} */
export function thread(context, number) {
  context.screen.showThread(target(context, number, ({ kind }) => kind === Kind.TEXT));
}

/** @type {Run} */
export async function pin(context, number) {
  const { id: room } = roomNamed(context, "");
  const message = target(context, number, ({ kind }) => kind === Kind.TEXT);
  const pin = { message: message.id, seq: message.seq };
  await context.chat.setAttribute({ pin: { room, pin, on: true } });
}

/** @type {Run} */
export async function unpin(context, number) {
  const { id: room, details } = roomNamed(context, "");
  const pin = nthLast(details?.pins ?? [], number);
  if (!pin) throw new Error("there is no such pin: /pins lists them");
  await context.chat.setAttribute({ pin: { room, pin, on: false } });
}

/** @type {Run} */
export async function remove(context, topic, number) {
  const { chat, model, here, screen } = context;
  const message = target(context, number, ({ kind, written, senderKey }) =>
    topic
      ? kind === Kind.NOTE && /^topic ./s.test(written)
      : kind === Kind.TEXT && (number !== "" || senderKey === model.me),
  );
  if (!here.isModerator && (topic || message.senderKey !== model.me))
    throw new Error("only a room's moderators can delete topics and other people's messages");
  await screen.confirmDeletion(message);
  await chat.delete(here, [message.id]);
}
