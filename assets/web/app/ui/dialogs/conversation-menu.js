// The menus of one conversation and of the whole list.

import { markLastUnread, prepareMarkRead, setFavourite } from "../../model/marks.js";
import { USUAL_MUTE_MS, mute } from "../../model/mutes.js";
import { Notify } from "../../protocol/codes.js";
import { openMenu } from "../menu.js";
import { attempt } from "../notices.js";
import { confirmLeaving } from "../room/about.js";
import { toast } from "../toast.js";
import { counted } from "../widgets.js";
import { confirm } from "./dialog.js";
import { showExport } from "./export.js";
import { createGroup } from "./new-group.js";
import { createRoom } from "./new-room.js";
import { showPins } from "./pins.js";
import { showRoom } from "./room.js";
import { showSearch } from "./search.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { MenuItem } from "../menu.js" */
/** @import { Navigation } from "../navigation.js" */

/**
 * On a phone, the list that shows the result may be out of sight, so the action can confirm it.
 * @param {MenuItem["icon"]} icon
 * @param {string} label
 * @param {() => unknown} action
 * @returns {MenuItem}
 */
function item(icon, label, action) {
  const run = async () => {
    const done = await action();
    if (typeof done === "string") toast(done);
  };
  return { icon, label, run: () => attempt(run) };
}

/** @type {(chat: Chat, conversation: Conversation, navigation: Navigation) => (MenuItem | false)[]} */
function itemsFor(chat, conversation, navigation) {
  const { id, title, room, isRoom, isSilent, unread, mentions, details, lastSeq } = conversation;
  const reading = [
    Boolean(details?.pins.length) &&
      conversation === chat.open &&
      item("pin", "Pinned messages", () => showPins(chat, conversation, navigation)),
    item("download", "Export…", () => showExport(chat, conversation)),
  ];
  if (conversation.isPreview) return reading;
  if (conversation.isInvitation)
    return [
      item("next", "Answer the invitation", () => navigation.open(conversation.key)),
      unread > 0 && item("check", "Mark as read", prepareMarkRead(chat, [conversation])),
    ];
  const markUnread = async () => {
    await markLastUnread(chat, conversation);
    return "Marked as unread.";
  };
  const muteBriefly = async () => {
    const where = await mute(chat, conversation, USUAL_MUTE_MS);
    return `${title} is muted for an hour, ${where}.`;
  };
  const muteRoom = async () => {
    await chat.changeRoom(id, { notify: Notify.NOTHING });
    return `${title} is muted on all your devices.`;
  };
  const unmute = async () => {
    if (conversation.isMuted) await mute(chat, conversation, 0);
    const notify = conversation.isGroup ? Notify.ALL : Notify.MENTIONS;
    if (room?.notify === Notify.NOTHING) await chat.changeRoom(id, { notify });
    return `${title} notifies you again.`;
  };
  const close = async () => {
    await chat.close(conversation, lastSeq);
    if (chat.open === conversation) navigation.close();
  };
  return [
    unread + mentions > 0
      ? item("check", "Mark as read", prepareMarkRead(chat, [conversation]))
      : item("unread", "Mark as unread", markUnread),
    item("star", details?.favourite ? "Remove from favourites" : "Add to favourites", () =>
      setFavourite(chat, conversation, !details?.favourite),
    ),
    isSilent ? item("muted", "Unmute", unmute) : item("muted", "Mute for an hour", muteBriefly),
    isRoom && !isSilent && item("muted", "Mute", muteRoom),
    isRoom &&
      item("people", "Members and settings", () => showRoom(chat, conversation, navigation)),
    ...reading,
    isRoom
      ? item("close", "Leave…", () => confirmLeaving(chat, conversation))
      : unread === 0 && item("close", "Take off the list", close),
  ];
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {Navigation} navigation
 * @param {Element} anchor
 */
export function showConversationMenu(chat, conversation, navigation, anchor) {
  const menu = openMenu(conversation.title, itemsFor(chat, conversation, navigation), anchor);
  menu.follow(() => {
    if (chat.model?.find(conversation.key) !== conversation) menu.close();
  });
}

/** Read markers never move back, so this asks first if anything needs the user. @param {Chat} chat */
async function markEverythingRead(chat) {
  const all = [...(chat.model?.conversations.values() ?? [])].filter((one) => !one.mustJoin);
  const markRead = prepareMarkRead(chat, all);
  // A muted conversation has no alerts, but may have messages for the user.
  const urgent = all.filter(
    (one) => one.alerts + (one.isPersonal ? one.unread : one.mentions),
  ).length;
  const details = `Messages for you are waiting in ${counted(urgent, "conversation")}.`;
  if (urgent === 0 || (await confirm("Mark all as read?", details, "Mark all as read")))
    return markRead();
}

/** @type {(chat: Chat, navigation: Navigation, anchor: Element) => void} */
export function showListMenu(chat, navigation, anchor) {
  const items = [
    item("search", "Search messages", () => showSearch(chat, navigation)),
    item("plus", "New room…", () => createRoom(chat, navigation, "")),
    item("people", "New group…", () => createGroup(chat, navigation)),
    item("check", "Mark all as read", () => markEverythingRead(chat)),
  ];
  openMenu("All conversations", items, anchor);
}
