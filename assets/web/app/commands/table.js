// The table of commands. Parsing, help, completion and confirmation all follow it.

import { URGENT, splitUrgency } from "../text/urgency.js";
import { roomNamed } from "./context.js";
import * as conversations from "./conversations.js";
import * as messages from "./messages.js";
import * as people from "./people.js";
import * as rooms from "./rooms.js";

/** @import { Guard, Run } from "./context.js" */
/** @import { Kind, Parameter } from "./parameters.js" */
/**
 * @typedef {object} Command
 * @property {string[]} names The name, then its aliases.
 * @property {Parameter[]} parameters
 * @property {string} help
 * @property {Run} run
 * @property {Guard} [asks] The user must agree to its question first.
 * @property {boolean} [opens] Text that is typed while it runs is for the conversation that it opens.
 * @property {"here" | "elsewhere"} [sends] Where its last argument goes as a message.
 */

/** @type {(label: string, kind: Kind) => Parameter} */
const optional = (label, kind) => ({ label, kind });
/** @type {(label: string, kind: Kind) => Parameter} */
const required = (label, kind) => ({ label, kind, isRequired: true });

const NAME = optional("NAME", "name");
const USER = required("NAME", "user");
const ROOM = optional("#ROOM", "room");
const OTHER_ROOM = optional("#ROOM", "other-room");
const NUMBER = optional("N", "number");
const TEXT = optional("TEXT", "text");
const REASON = optional("REASON", "reason");

/** In the order of the help. @type {Command[]} */
export const COMMANDS = [
  {
    names: ["msg", "query", "dm"],
    parameters: [required("NAME", "name"), TEXT],
    help: "write to somebody, or to a #ROOM",
    run: conversations.msg,
    opens: true,
    sends: "elsewhere",
  },
  {
    names: ["me"],
    parameters: [required("TEXT", "text")],
    help: "say what you do, such as /me restarts db1",
    run: ({ screen, here }, text) => screen.send(here, `/me ${text}`),
    sends: "here",
  },
  {
    names: ["urgent"],
    parameters: [required("TEXT", "text")],
    help: "ring those whom it mentions until they answer",
    run: ({ screen, here }, text) =>
      screen.send(here, URGENT + splitUrgency(text).rest, { mustPage: true }),
    sends: "here",
  },
  {
    names: ["ack"],
    parameters: [optional("CODE", "number")],
    help: "acknowledge an urgent message; CODE confirms a drill",
    run: async (context, code) => (await context.screen.urgentCommands()).ack(context, code),
  },
  {
    names: ["take"],
    parameters: [],
    help: "acknowledge an urgent message, and stop paging the others",
    run: async (context) => (await context.screen.urgentCommands()).take(context),
  },
  {
    names: ["calloff"],
    parameters: [],
    help: "end your urgent message",
    run: async (context) => (await context.screen.urgentCommands()).calloff(context),
  },
  {
    names: ["offduty"],
    parameters: [optional("TIME|off", "word")],
    help: "no pages or pushes for 8h or 3d, or until 17:00 or a date",
    run: async (context, time) => (await context.screen.urgentCommands()).offduty(context, time),
  },
  {
    names: ["team", "teams"],
    parameters: [optional("TEAM", "team"), optional("NAME…", "users")],
    help: "list the teams, or replace a team's members",
    run: async (context, team, names) =>
      (await context.screen.urgentCommands()).team(context, team, names),
  },
  {
    names: ["switch", "buffer"],
    parameters: [NAME],
    help: "open a conversation",
    run: conversations.switchTo,
  },
  {
    names: ["unread"],
    parameters: [],
    help: "open the next unread conversation",
    run: conversations.unread,
  },
  {
    names: ["read"],
    parameters: [optional("all", "choice"), NAME],
    help: "mark a conversation as read, or all",
    run: conversations.read,
  },
  {
    names: ["markunread"],
    parameters: [optional("COUNT", "number")],
    help: "count the last messages as unread again",
    run: conversations.markUnread,
  },
  {
    names: ["mentions"],
    parameters: [],
    help: "list your mentions and replies to you",
    run: ({ screen }) => screen.showMentions(),
  },
  {
    names: ["favourite", "favorite"],
    parameters: [NAME],
    help: "keep a conversation at the top of the list",
    run: conversations.favourite(true),
  },
  {
    names: ["unfavourite", "unfavorite", "unstar"],
    parameters: [NAME],
    help: "remove a favourite",
    run: conversations.favourite(false),
  },
  {
    names: ["star"],
    parameters: [NAME],
    help: "add a favourite, or remove it",
    run: conversations.favourite(),
  },
  {
    names: ["close"],
    parameters: [NAME],
    help: "take a conversation off the list; leave a room",
    run: conversations.close,
    asks: conversations.askClosing,
  },
  {
    names: ["search"],
    parameters: [optional("WORDS", "text")],
    help: "find messages, also from:bob in:#ops after:2h",
    run: ({ screen }, words) => screen.showSearch(words),
  },
  {
    names: ["export"],
    parameters: [optional("FILE", "reason")],
    help: "save this conversation as a file: .md, .txt or .json",
    run: ({ screen }, file) => screen.showExport(file),
  },
  {
    names: ["people"],
    parameters: [optional("SEARCH", "text")],
    help: "list everybody, to write to them",
    run: ({ screen }, search) => screen.showSwitcher(search.replace(/^@?/, "@")),
  },
  {
    names: ["whois"],
    parameters: [optional("NAME", "user")],
    help: "who somebody is, and whether they are away",
    run: people.whois,
  },
  {
    names: ["name"],
    parameters: [optional("FULL NAME", "text")],
    help: "show or set your full name; -: none",
    run: people.name,
  },
  {
    names: ["away"],
    parameters: [TEXT],
    help: "tell others that you are away; again: you are back",
    run: people.away,
  },
  {
    names: ["rooms", "list"],
    parameters: [optional("SEARCH", "room")],
    help: "list rooms, to join them",
    run: ({ screen }, search) => screen.showSwitcher(search.replace(/^#?/, "#")),
  },
  {
    names: ["join", "j"],
    parameters: [ROOM],
    help: "join a room, or accept an invitation",
    run: rooms.join,
    opens: true,
  },
  {
    names: ["leave", "part"],
    parameters: [ROOM, REASON],
    help: "leave a room, or decline the invitation",
    run: rooms.leave,
    asks: rooms.askLeaving,
  },
  {
    names: ["create"],
    parameters: [
      required("#ROOM", "room"),
      optional("private|public", "choice"),
      optional("TOPIC", "text"),
    ],
    help: "make a room; private: by invitation only",
    run: rooms.create,
    opens: true,
  },
  {
    names: ["who", "names"],
    parameters: [ROOM],
    help: "list the members, to write to them",
    run: (context, room) => context.screen.showRoom(roomNamed(context, room)),
  },
  {
    names: ["topic"],
    parameters: [OTHER_ROOM, TEXT],
    help: "show or set the topic; -: none",
    run: rooms.topic,
    asks: rooms.askElsewhere,
  },
  {
    names: ["delete"],
    parameters: [optional("topic", "choice"), NUMBER],
    help: "delete your last message, or the N-th last, or a topic",
    run: messages.remove,
  },
  {
    names: ["thread"],
    parameters: [NUMBER],
    help: "the last message, or the N-th last, with all replies",
    run: messages.thread,
  },
  {
    names: ["pin"],
    parameters: [NUMBER],
    help: "pin the last message, or the N-th last",
    run: messages.pin,
  },
  {
    names: ["unpin"],
    parameters: [NUMBER],
    help: "remove the newest pin, or the N-th of /pins",
    run: messages.unpin,
  },
  { names: ["pins"], parameters: [], help: "list the pins of this room", run: rooms.pins },
  {
    names: ["notify"],
    parameters: [OTHER_ROOM, optional("all|mentions|none", "choice")],
    help: "choose which messages notify you",
    run: rooms.notify,
  },
  {
    names: ["push"],
    parameters: [optional("test", "choice")],
    help: "turn on or test notifications while the chat is closed",
    run: ({ screen }, test) => screen.showPush(test),
  },
  {
    names: ["mute"],
    parameters: [OTHER_ROOM, optional("TIME|off", "word")],
    help: "no notifications for 1h, or 30m, 2d …",
    run: conversations.muteFor,
  },
  {
    names: ["mentionall"],
    parameters: [optional("on|off", "choice")],
    help: "let every member of a large room use @all",
    run: rooms.mentionAll,
  },
  {
    names: ["invite"],
    parameters: [required("NAME…", "users"), OTHER_ROOM],
    help: "invite people, or all: *@CLUSTER",
    run: rooms.invite,
  },
  {
    names: ["kick"],
    parameters: [OTHER_ROOM, USER, REASON],
    help: "remove somebody from a room",
    run: rooms.kick,
  },
  {
    names: ["ban"],
    parameters: [OTHER_ROOM, USER],
    help: "remove somebody, and keep them out",
    run: rooms.ban,
  },
  { names: ["unban"], parameters: [OTHER_ROOM, USER], help: "lift a ban", run: rooms.unban },
  {
    names: ["role"],
    parameters: [OTHER_ROOM, USER, required("owner|moderator|member", "choice")],
    help: "change what a member may do",
    run: rooms.role,
    asks: rooms.askResigning,
  },
  {
    names: ["help"],
    parameters: [optional("COMMAND", "command")],
    help: "list the commands, or explain one",
    run: ({ screen }, command) => screen.showHelp(command),
  },
];
