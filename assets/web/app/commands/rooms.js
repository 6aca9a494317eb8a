// The commands for rooms. Unlike messages, their changes are not queued.

import * as members from "../model/members.js";
import { mute } from "../model/mutes.js";
import { Notify, Role } from "../protocol/codes.js";
import { findConversation, roomNamed, roomTitle } from "./context.js";
import { parseNewRoom } from "./new-room.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { Context, Guard, Run } from "./context.js" */

/** @type {Record<string, number>} */
const ROLES = { owner: Role.OWNER, moderator: Role.MODERATOR, member: Role.MEMBER };
/** @type {Record<string, number>} */
const LEVELS = { all: Notify.ALL, mentions: Notify.MENTIONS, none: Notify.NOTHING };
const LEVELS_IN_WORDS = {
  [Notify.ALL]: "every message",
  [Notify.MENTIONS]: "mentions only",
  [Notify.NOTHING]: "nothing",
};

/** Joins a room unless the user is in it. @type {(context: Context, name: string) => Promise<Conversation>} */
export async function joined(context, name) {
  const { chat } = context;
  const title = roomTitle(name);
  const existing = findConversation(context, title);
  if (existing && !existing.isInvitation) return existing;
  const search = title.slice(1);
  const { roomList } = await chat.client.request({ rooms: { search } });
  const id = existing?.id ?? roomList?.rooms.find((room) => room.title === search)?.id;
  if (!id) throw new Error(`no room ${title} is open to you: /rooms lists them, /create makes one`);
  await chat.join(id);
  return roomNamed(context, title);
}

/** @type {Run} */
export async function join(context, room) {
  if (room) context.screen.open((await joined(context, room)).key);
  else context.screen.showSwitcher("#");
}

/** @type {Run} */
export async function create(context, room, kind, topic) {
  const parsed = parseNewRoom(`${room} ${kind} ${topic}`);
  const title = roomTitle(parsed.name);
  await context.chat.changeRoom(undefined, { create: { ...parsed, name: title.slice(1) } });
  context.screen.open(roomNamed(context, title).key);
  return parsed.private
    ? `Created the private room ${title}: only those you /invite can join.`
    : `Created the public room ${title}: everybody can join and read it.`;
}

/** @type {Guard} */
export async function askLeaving(context, name) {
  const room = roomNamed(context, name);
  const warning = await members.leavingWarning(context.chat, room);
  return warning ? [`Leave ${room.title}?`, warning, "Leave"] : undefined;
}

/** @type {Run} */
export async function leave(context, name, reason) {
  const room = roomNamed(context, name);
  await context.chat.changeRoom(
    room.id,
    members.removal(context.model.device.account?.user, reason),
  );
  if (room !== context.here) return `You have left ${room.title}.`;
}

/** The room's name may have been meant as the topic's first word. @type {Guard} */
export async function askElsewhere(context, name, text) {
  const room = roomNamed(context, name);
  if (text && room !== context.here) return [`Set the topic of ${room.title}?`, text, "Set topic"];
}

/** @type {Run} */
export async function topic(context, name, text) {
  const conversation = roomNamed(context, name);
  const { id, title, room } = conversation;
  const topic = text === "-" ? "" : text || room?.topic;
  if (text) await context.chat.changeRoom(id, { topic, version: room?.version });
  if (text && conversation === context.here) return;
  return topic ? `The topic of ${title}: ${topic}` : `${title} has no topic.`;
}

/**
 * The servers store a level only for rooms, so this mutes the conversation.
 * @type {(context: Context, level: string) => Promise<string>}
 */
async function notifyDirect({ chat, here }, level) {
  if (level !== "all" && level !== "none")
    throw new Error("in a direct conversation, use /notify all or /notify none");
  const where = await mute(chat, here, level === "none" ? Infinity : 0);
  return `${here.title} notifies you of ${LEVELS_IN_WORDS[LEVELS[level]]}, ${where}.`;
}

/** @type {Run} */
export async function notify(context, name, level) {
  if (!name && !context.here.isRoom) return notifyDirect(context, level);
  const { id, title, room } = roomNamed(context, name);
  if (level) await context.chat.changeRoom(id, { notify: LEVELS[level] });
  return `${title} notifies you of ${LEVELS_IN_WORDS[LEVELS[level] ?? room?.notify]}.`;
}

/** @type {Run} */
export async function mentionAll(context, choice) {
  const { id, room, details } = roomNamed(context, "");
  const on = choice ? choice === "on" : details?.openMentions;
  if (choice)
    await context.chat.setAttribute({ openMentions: { room: id, on, version: room?.version } });
  return on ? "Every member may use @all." : "In a large room, only moderators may use @all.";
}

/** @type {Run} */
export const invite = (context, names, room) =>
  members.invite(context.chat, roomNamed(context, room), members.namesIn(names));

/**
 * @param {Context} context
 * @param {string} roomName
 * @param {string} typed
 */
async function findMember(context, roomName, typed) {
  const room = roomNamed(context, roomName);
  const name = members.userName(context.chat, typed);
  const all = await members.loadMembers(context.chat, room);
  return { room, name, all, member: all.find((one) => one.name === name) };
}

/** @type {(context: Context, typed: string) => boolean} */
const isSelf = ({ chat, model }, typed) => members.userName(chat, typed) === model.myName;

/** @type {(name: string, room: Conversation) => Error} */
const absent = (name, { title }) =>
  new Error(`“${name}” is not in ${title}: /who lists the members`);

/** @type {Run} */
export async function kick(context, roomName, typed, reason) {
  if (isSelf(context, typed)) throw new Error("that is you: /leave leaves a room");
  const { room, name, all, member } = await findMember(context, roomName, typed);
  const words = members.namesIn(reason.toLowerCase());
  if (reason && words.every((word) => all.some((one) => one.name === word)))
    throw new Error("/kick removes one member at a time");
  const found = name.startsWith("*@") ? await members.findUser(context.chat, name) : member;
  // A removal would lift a ban.
  if (!found || member?.role === Role.BANNED) throw absent(name, room);
  await context.chat.changeRoom(room.id, members.removal(found.user, reason));
  return `${name} is removed from ${room.title}.`;
}

/** @type {Run} */
export async function ban(context, roomName, typed) {
  if (isSelf(context, typed)) throw new Error("that is you: /leave leaves a room");
  const { room, name, member } = await findMember(context, roomName, typed);
  const { user } = member ?? (await members.findUser(context.chat, name));
  await context.chat.changeRoom(room.id, { role: { user, role: Role.BANNED } });
  return `${name} is banned from ${room.title}.`;
}

/** @type {Run} */
export async function unban(context, roomName, typed) {
  const { room, name, member } = await findMember(context, roomName, typed);
  if (member?.role !== Role.BANNED)
    throw new Error(`“${name}” is not banned from ${room.title}: /who shows moderators who is`);
  await context.chat.changeRoom(room.id, members.removal(member.user, ""));
  return `The ban of ${name} from ${room.title} is lifted.`;
}

/** @type {Guard} */
export async function askResigning(context, roomName, typed, role) {
  if (!isSelf(context, typed) || role === "owner") return;
  const room = roomNamed(context, roomName);
  const warning = await members.lastOwnerWarning(context.chat, room);
  if (warning) return [`Step down in ${room.title}?`, warning, "Step down"];
}

/** @type {Run} */
export async function role(context, roomName, typed, role) {
  const { room, name, member } = await findMember(context, roomName, typed);
  if (!member || !members.isPresent(member)) throw absent(name, room);
  await context.chat.changeRoom(room.id, { role: { user: member.user, role: ROLES[role] } });
  return `${name} has the role ${role} in ${room.title}.`;
}

/** @type {Run} */
export function pins(context) {
  const room = roomNamed(context, "");
  return room.details?.pins.length ? context.screen.showPins(room) : `${room.title} has no pins.`;
}
