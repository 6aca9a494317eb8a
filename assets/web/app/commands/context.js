// The surroundings of a running command, and the conversations that its arguments name.

import { disconnected } from "../protocol/codes.js";
import { isExact, rank } from "../text/names.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/**
 * @typedef {object} Screen
 * @property {boolean} isInThread
 * @property {(key: string) => void} open
 * @property {() => void} close
 * @property {(to: Conversation, text: string, options?: {mustPage: boolean}) => Promise<void>} send
 * @property {(typed: string) => void} showSwitcher
 * @property {(words: string) => void} showSearch
 * @property {(room: Conversation) => void} showRoom
 * @property {(room: Conversation) => void} showPins
 * @property {(message: import("../model/message.js").Message) => void} showThread
 * @property {(fileName: string) => void} showExport
 * @property {(message: Message) => Promise<void>} confirmDeletion Ends the command if declined.
 * @property {() => void} showMentions
 * @property {(test: string) => void} showPush
 * @property {() => Promise<Record<"ack" | "take" | "calloff" | "offduty" | "team", Run>>} urgentCommands
 *   They load later.
 * @property {import("../model/urgent-target.js").Shown} [shown] The urgent messages when typing began.
 * @property {(command: string) => string | void} showHelp
 */
/** @typedef {{chat: Chat, model: Model, here: Conversation, screen: Screen}} Context */
/**
 * Takes one value for each parameter; an omitted one is empty. May return an answer to show.
 * @typedef {(context: Context, ...values: string[]) => Promise<string | void> | string | void} Run
 */
/** @typedef {[question: string, details: string, label: string]} Question */
/** @typedef {(context: Context, ...values: string[]) => Promise<Question | undefined>} Guard */

/** @param {string} typed */
export function roomTitle(typed) {
  if (typed.startsWith("@")) throw new Error(`${typed} is a user: rooms begin with #`);
  return typed.toLowerCase().replace(/^#?/, "#");
}

/**
 * The user's conversation with exactly this name; without one, the open conversation.
 * @param {Context} context
 * @param {string} name
 */
export function findConversation({ model, here }, name) {
  if (!name) return here;
  const found = [...model.conversations.values()].filter((one) => isExact(rank(name, one.name)));
  if (found.length > 1)
    throw new Error(`a room and a user have this name: write #${name} or @${name}`);
  return found.at(0);
}

/** @type {(context: Context, name: string) => Conversation} */
export function conversationNamed(context, name) {
  const found = findConversation(context, name);
  if (found) return found;
  throw new Error(
    name.startsWith("#") ? `you are not in ${name}` : `you have no conversation “${name}”`,
  );
}

/** @type {(context: Context, name: string) => Conversation} */
export function roomNamed(context, name) {
  const found = conversationNamed(context, name && roomTitle(name));
  if (!found.isRoom) throw new Error("this works only in a room");
  if (!found.room) throw disconnected();
  return found;
}
