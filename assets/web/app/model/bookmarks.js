// Remembers in the browser where the user was in each conversation, and what is folded or muted.

import { transact } from "../client/database.js";
import { checkOwner } from "../client/storage.js";
import { hex } from "../protocol/bytes.js";
import { MUTES_CHANNEL, isMutedOnServers } from "./mutes.js";

/** @import { Bookmarks } from "../client/storage.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @typedef {(bookmarks: Bookmarks) => void} Edit */

const MOST_PLACES = 100;
/** A place from the last outage would only hide the present one. */
const PLACE_MS = 24 * 3_600_000;
const MUTE_CHECK_MS = 30_000;
const SAVE_MS = 200;

/** The last unsaved edit of each subject. @type {Map<string, Edit>} */
const unsaved = new Map();

/**
 * Bookmarks hold for one user and one generation, since a restored cluster uses seqs again.
 * @param {Chat} chat
 * @param {Bookmarks | undefined} bookmarks
 * @returns {Bookmarks}
 */
function valid({ model }, bookmarks) {
  const cluster = model?.device.cluster;
  const owner = `${model?.me} ${cluster && hex(cluster.id)} ${cluster?.generation}`;
  return bookmarks?.owner === owner ? bookmarks : { owner, places: new Map(), folded: {} };
}

/** Repeats the edits on the stored bookmarks, which other tabs change too. @param {Chat} chat */
function save(chat) {
  const edits = [...unsaved.values()];
  unsaved.clear();
  return transact("relaxed", async (stores) => {
    await checkOwner(stores, chat.model?.me ?? "");
    const stored = valid(chat, await stores.values.get("bookmarks"));
    if (stored.owner !== chat.bookmarks?.owner) return;
    for (const edit of edits) edit(stored);
    stores.values.put(stored, "bookmarks");
  });
}

/** @type {(chat: Chat, subject: string, edit: Edit) => void} */
function change(chat, subject, edit) {
  const bookmarks = valid(chat, chat.bookmarks);
  if (bookmarks !== chat.bookmarks) unsaved.clear();
  chat.bookmarks = bookmarks;
  edit(bookmarks);
  // If this fails, the bookmarks last as long as the tab.
  if (unsaved.size === 0) setTimeout(() => save(chat).catch(() => {}), SAVE_MS);
  unsaved.set(subject, edit);
}

/** @type {(chat: Chat, section: string) => boolean} */
export const isFolded = (chat, section) => valid(chat, chat.bookmarks).folded[section] ?? false;

/** @type {(chat: Chat, section: string, on: boolean) => void} */
export function setFolded(chat, section, on) {
  if (on !== isFolded(chat, section)) change(chat, section, ({ folded }) => (folded[section] = on));
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {{seq: bigint, offset?: number}} [spot] Missing at the end of the conversation.
 */
export function keepPlace(chat, { key, read }, spot) {
  const last = valid(chat, chat.bookmarks).places.get(key);
  const isSame = last?.seq === spot?.seq && last?.offset === spot?.offset;
  if (isSame && (!last || last.read === read)) return;
  change(chat, key, ({ places }) => {
    places.delete(key);
    if (spot) places.set(key, { ...spot, read, atMs: Date.now() });
    const [oldest] = places.keys();
    if (places.size > MOST_PLACES) places.delete(oldest);
  });
}

/**
 * The place to return to. There is none if something waits for the user, or if they have read on
 * with another device.
 * @param {Chat} chat
 * @param {Conversation} conversation
 */
export function keptPlace(chat, conversation) {
  const { key, read, firstSeq, mayAlert, mentions, details } = conversation;
  const place = valid(chat, chat.bookmarks).places.get(key);
  if (!place || mayAlert || mentions > 0 || details?.unreadMark) return undefined;
  const isOutdated =
    read > place.read || place.seq < firstSeq || Date.now() > place.atMs + PLACE_MS;
  return isOutdated ? undefined : { seq: place.seq, offset: place.offset };
}

/** @type {(chat: Chat, key: string, untilMs: number) => void} */
function setMutedUntil(chat, key, untilMs) {
  change(chat, `mute ${key}`, (bookmarks) => {
    const all = new Map(bookmarks.mutes).set(key, untilMs);
    bookmarks.mutes = new Map([...all].filter(([, endMs]) => endMs > Date.now()));
  });
}

/** @param {Chat} chat */
export function applyMutes(chat) {
  const { mutes } = valid(chat, chat.bookmarks);
  for (const conversation of chat.model?.conversations.values() ?? []) {
    const wasMuted = conversation.isMuted;
    conversation.isMuted =
      isMutedOnServers(conversation) || (mutes?.get(conversation.key) ?? 0) > Date.now();
    if (conversation.isMuted !== wasMuted) chat.onChange();
  }
}

/** The tab that notifies may be another one than that in which the user mutes. @param {Chat} chat */
export function followMutes(chat) {
  new BroadcastChannel(MUTES_CHANNEL).onmessage = ({ data: { key, untilMs } }) => {
    setMutedUntil(chat, key, untilMs);
    applyMutes(chat);
  };
  // No event reports the end of a mute or of an absence.
  setInterval(() => chat.onChange(), MUTE_CHECK_MS);
}
