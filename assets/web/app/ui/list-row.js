// One conversation in the list, with the marks of all that waits in it.

import { isUnmistakable } from "../model/unmistakable.js";
import { userKey } from "../protocol/bytes.js";
import { onContextMenu } from "./context-menu.js";
import { h, spoken } from "./dom.js";
import { icon } from "./icons.js";
import { menuButton } from "./menu.js";
import { fullTitle, personName } from "./person.js";
import { render } from "./render.js";
import { avatar, counted } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */

const LARGEST_COUNT = 99;

/** @param {number} count */
const capped = (count) => (count > LARGEST_COUNT ? `${LARGEST_COUNT}+` : String(count));

/** The number of unread messages behind a button. @param {number} count */
export const tally = (count, isUrgent = true) =>
  count > 0 &&
  h("span", { class: isUrgent ? "tally urgent" : "tally" }, capped(count), spoken(" unread"));

/** @param {string} title */
export const listedName = (title, fullName = "", hidesLogin = false) =>
  h(
    "span",
    { class: "name listed" },
    personName({ login: title.replace(/^#/, ""), fullName, hidesLogin }),
  );

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
function propsOf({ model, openKey, outbox, drafts, troubleSince }, conversation) {
  const { key, title, room, other, mentions, isInvitation, isRoom, isSilent } = conversation;
  const isOpen = key === openKey;
  const unsent = outbox.filter(({ place }) => place === key);
  return {
    title,
    shownTitle: model ? fullTitle(model, conversation) : title,
    isGroup: conversation.isGroup,
    fullName: model?.people.byKey.get(userKey(other))?.fullName,
    hidesLogin: model && isUnmistakable(model.people, userKey(other)),
    isRoom,
    isPrivate: room?.private,
    isOnline: model?.people.online.has(userKey(other)),
    isOpen,
    isInvitation,
    isSilent,
    isUrgent: conversation.alerts > 0,
    unread: conversation.listedUnread,
    mentions: conversation.mustJoin ? 0 : mentions,
    hasUnlisted: conversation.details?.hasUnlistedMentions,
    hasDraft: !isOpen && drafts.isWaitingIn(key),
    hasFailed: unsent.some(({ failure, isOverdue }) => failure && !isOverdue),
    hasOverdue: unsent.some(({ isOverdue }) => isOverdue),
    // The mark would otherwise flash with each message that the user sends.
    hasUnsent: unsent.length > 0 && (!isOpen || troubleSince !== undefined),
  };
}

/** @param {ReturnType<typeof propsOf>} row */
function rowView(row) {
  const { title, unread, mentions } = row;
  const mentionCount = row.hasUnlisted ? `${Math.min(mentions, LARGEST_COUNT)}+` : capped(mentions);
  const news = mentions > 0 ? `@${mentionCount}` : unread > 0 && capped(unread);
  const badge = news || (row.isInvitation && "invited");
  const held = row.hasFailed ? "failed" : row.hasOverdue && "confirm";
  const outgoing = held || (row.hasUnsent && "unsent");
  const words = [
    row.isOnline && "online",
    row.isInvitation && "invited",
    row.isSilent && "muted",
    row.hasDraft && "draft",
    outgoing && (outgoing === "confirm" ? "message to confirm" : `${outgoing} message`),
    unread > 0 && `${unread} unread`,
    mentions > 0 && counted(mentions, "mention"),
  ];
  const roomIcon = row.isGroup ? "people" : row.isPrivate ? "lock" : "room";
  const silent = { "aria-hidden": "true" };
  return [
    row.isRoom ? icon(roomIcon) : avatar(title, row.isOnline),
    listedName(row.shownTitle, row.fullName, row.hidesLogin),
    outgoing && h("small", { ...silent, class: held && "problem" }, outgoing),
    row.hasDraft && icon("edit"),
    row.isSilent && icon("muted"),
    badge && h("span", { ...silent, class: row.isUrgent ? "badge urgent" : "badge" }, badge),
    spoken(words.map((word) => (word ? `, ${word}` : "")).join("")),
  ];
}

export class ListRow {
  #opener;
  #menu;

  /**
   * @param {() => void} open
   * @param {(anchor: HTMLElement) => void} showMenu
   */
  constructor(open, showMenu) {
    this.#opener = h("button", { type: "button", class: "entry", click: open });
    this.#menu = menuButton("Options", showMenu);
    this.element = h("li", {}, this.#opener, this.#menu);
    onContextMenu(this.element, () => showMenu(this.#menu));
  }

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   */
  draw(chat, conversation) {
    const props = propsOf(chat, conversation);
    const opener = this.#opener;
    opener.name = props.title;
    opener.ariaCurrent = props.isOpen ? "page" : null;
    opener.classList.toggle("unread", props.isUrgent || props.unread > 0);
    opener.classList.toggle("muted", props.isSilent);
    this.#menu.name = this.#menu.ariaLabel = `Options of ${props.title}`;
    render(opener, props, rowView);
  }
}
