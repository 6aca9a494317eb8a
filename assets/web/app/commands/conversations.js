// The commands that write to, open and close conversations of both kinds.

import { markLastUnread, prepareMarkRead, setFavourite } from "../model/marks.js";
import { findUser } from "../model/members.js";
import { USUAL_MUTE_MS, mute } from "../model/mutes.js";
import { durationMs } from "../text/time.js";
import { conversationNamed, findConversation } from "./context.js";
import { splitRecipient } from "./recipient.js";
import { askLeaving, joined, leave } from "./rooms.js";

/** @import { Guard, Run } from "./context.js" */

/** @type {Run} */
export async function msg(context, first, rest) {
  const { chat, model, screen } = context;
  const { name: typed, text } = splitRecipient([...model.people.byKey.values()], first, rest);
  if (typed.includes(","))
    throw new Error("/msg takes one name. For a group, choose “New group…” in the list's menu");
  const to = typed.startsWith("#")
    ? await joined(context, typed)
    : await findUser(chat, typed).then(({ user, name }) => model.direct(user, name));
  screen.open(to.key);
  if (text) await screen.send(to, text);
}

/** Only an exact name opens at once. @type {Run} */
export function switchTo(context, name) {
  const found = name && findConversation(context, name);
  if (found) context.screen.open(found.key);
  else context.screen.showSwitcher(name);
}

/** @type {Run} */
export function unread({ model, here, screen }) {
  const others = [...model.conversations.values()].filter((one) => one !== here);
  const next = others.find((one) => one.alerts > 0) ?? others.find((one) => one.listedUnread > 0);
  return next ? screen.open(next.key) : "No other conversation has unread messages.";
}

/** @type {Run} */
export async function read(context, all, name) {
  if (all && name) throw new Error("write /read all, or /read NAME");
  const chosen = all
    ? [...context.model.conversations.values()]
    : [conversationNamed(context, name)];
  return prepareMarkRead(context.chat, chosen)();
}

/** @type {Run} */
export async function markUnread({ chat, here }, typed) {
  const count = Number(typed || 1);
  if (count < 1) throw new Error("/markunread [COUNT]: COUNT must be at least 1");
  return `${here.title}: ${await markLastUnread(chat, here, count)} unread again.`;
}

/** Without `on`, the command toggles. @type {(on?: boolean) => Run} */
export const favourite = (on) => (context, name) => {
  const conversation = conversationNamed(context, name);
  return setFavourite(context.chat, conversation, on ?? !conversation.details?.favourite);
};

/** @type {Guard} */
export async function askClosing(context, name) {
  const conversation = conversationNamed(context, name);
  if (conversation.isRoom) return askLeaving(context, conversation.name);
}

/** @type {Run} */
export async function close(context, name) {
  const { chat, here, screen } = context;
  const conversation = conversationNamed(context, name);
  if (conversation.isRoom) return leave(context, conversation.name, "");
  await chat.close(conversation);
  if (conversation === here) return screen.close();
  return `${conversation.title} is off the list until there is a new message.`;
}

/** @type {Run} */
export async function muteFor(context, name, time) {
  const conversation = conversationNamed(context, name);
  if (time === "off") {
    const where = await mute(context.chat, conversation, 0);
    return `${conversation.title} is unmuted, ${where}.`;
  }
  const ms = time ? durationMs(time) : USUAL_MUTE_MS;
  if (!(ms > 0)) throw new Error("/mute [TIME]: write a time such as 30m, 1h or 2d, or off");
  const where = await mute(context.chat, conversation, ms);
  return `${conversation.title} is muted for ${time || "an hour"}, ${where}. Urgent messages still page you.`;
}
