// Opens threads and links to messages and rooms, whose views are in rare-part.js.

import { rootOf } from "../model/replies.js";
import { formatMessageId } from "../text/message-link.js";
import { openRare } from "./dialogs/rare.js";
import { replaceAddress } from "./history.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Navigation } from "./navigation.js" */

const LINK_START = "#message=";
const ROOM_LINK = /#room=([\w.@-]+)$/;

/**
 * @param {Navigation} navigation
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {import("../model/message.js").Message} message
 * @param {boolean} [keepsId] A draft is stored under the ID with which its thread was opened. That
 *   is a reply's if the first message was not loaded.
 */
export function openThread(navigation, { timeline }, message, keepsId) {
  const root = keepsId ? message.id : rootOf(message, (id) => timeline?.find(id));
  openRare(() => navigation.openThread(formatMessageId(root)));
}

/** Is also true for a damaged one. @param {string} text */
export const isMessageLink = (text) => text.includes(LINK_START);

/** @type {(chat: Chat, navigation: Navigation, url: string) => void} */
export function followLink(chat, navigation, url) {
  const written = ROOM_LINK.exec(url)?.[1];
  if (!written) return openRare((rare) => rare.openMessageLink(chat, navigation, url));
  const [bare, cluster] = written.split("@");
  const name = cluster === chat.model?.device.cluster?.name ? bare : written;
  const own = [...(chat.model?.conversations.values() ?? [])].find(
    (one) => one.name === `#${name}`,
  );
  if (own) navigation.open(own.key);
  else openRare((rare) => rare.offerRoom(chat, navigation, name));
}

/**
 * A link stays in the address until a server, or for a message the saved copy, can be asked.
 * @type {(chat: Chat, navigation: Navigation) => void}
 */
export function followAddress(chat, navigation) {
  const { href } = location;
  const isDue = isMessageLink(href) ? chat.canRead : ROOM_LINK.test(href) && chat.status.server;
  if (!isDue) return;
  replaceAddress("/");
  followLink(chat, navigation, href);
}

/**
 * The reader stays where they are until the message is found.
 * @type {(chat: Chat, navigation: Navigation, event: MouseEvent) => void}
 */
export function followClick(chat, navigation, event) {
  const { target, ctrlKey, metaKey, shiftKey, defaultPrevented } = event;
  const link = target instanceof Element && target.closest(`a[href^="${LINK_START}"], a.room`);
  if (!(link instanceof HTMLAnchorElement) || ctrlKey || metaKey || shiftKey || defaultPrevented)
    return;
  event.preventDefault();
  followLink(chat, navigation, link.href);
}
