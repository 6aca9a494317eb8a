// Notifies in each round of the urgent messages that await the user, whatever is read or muted.

import { pause } from "../../client/time.js";
import { fetchMessage } from "../../model/history.js";
import { continuationOf } from "../../model/outcomes.js";
import { RingSchedule } from "../../model/ring-schedule.js";
import { senderAndPlace } from "../../model/urgent.js";
import { isWatched } from "../attention.js";
import { announce } from "../notices.js";
import { inTurn, mayNotify, notify } from "../notifications.js";
import { excerpt } from "../text.js";

/** @import { Message } from "../../model/message.js" */
/** @import { Call } from "../../model/urgent.js" */

const TAG = "urgent-";
/** A long list of mentions would fill the excerpt. */
const LEADING_MENTIONS = /^(?:@\S+\s+)+/;
/** The servers that hold the text may be down, and it must ring all the same. */
const TEXT_WAIT_MS = 2000;

/** Pushes have the same tag, so that each replaces the other. @param {Call} call */
const tagOf = ({ key }) => TAG + key;

/** Reads an urgent message, or the alert that follows its mention line. @type {typeof fetchMessage} */
async function fetchText(request, conversation, id) {
  const message = await fetchMessage(request, conversation, id);
  const next = message && continuationOf(message);
  const rest = next && (await fetchMessage(request, conversation, next).catch(() => undefined));
  return rest?.atMs === message?.atMs ? rest : message;
}

export class Ringer {
  #chat;
  #schedule = new RingSchedule();
  #timer = 0;
  /** @type {Call[]} */
  #calls = [];
  /**
   * The messages that await the user, by tag, and the round in which each was last read.
   * @type {Map<string, {round?: number, message?: Message, reading?: Promise<unknown>}>}
   */
  #awaiting = new Map();
  /** Pushes may have left notifications while the page was closed. */
  #hasStale = true;

  /** @param {import("../../model/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** The text is empty until the message has loaded. @param {Call} call */
  textOf(call) {
    const loaded = call.conversation.timeline?.messages.find(({ seq }) => seq === call.seq);
    const message =
      loaded && !continuationOf(loaded) ? loaded : this.#awaiting.get(tagOf(call))?.message;
    return message ? excerpt(message, false).replace(LEADING_MENTIONS, "") : "";
  }

  /** @param {Call[]} calls All calls that await the user. */
  follow(calls) {
    const { model, status, troubleSince } = this.#chat;
    // Without a server the list may be empty, although the calls are still open.
    if (model && !status.server) return;
    const tags = calls.map(tagOf);
    for (const tag of this.#awaiting.keys()) {
      if (tags.includes(tag)) continue;
      this.#awaiting.delete(tag);
      this.#hasStale = true;
    }
    for (const tag of tags) if (!this.#awaiting.has(tag)) this.#awaiting.set(tag, {});
    if (calls.length > 0) void this.#read(calls[0]);
    const { call, isNew, waitMs } = this.#schedule.next(calls, performance.now());
    clearTimeout(this.#timer);
    if (waitMs) this.#timer = setTimeout(() => this.#chat.onChange(), waitMs);
    this.#calls = calls;
    // Somebody who is looking sees the bar appear.
    if (call) void this.#ring(call, Boolean(isNew) && isWatched());
    // A server that is cut off does not know of calls that the others have pushed.
    const isUpToDate = !model || troubleSince === undefined;
    if (this.#hasStale && isUpToDate) this.#withdraw().catch(console.warn);
  }

  /** Reads the text once in each round, since it may be edited. @param {Call} call */
  #read(call) {
    const entry = this.#awaiting.get(tagOf(call));
    if (entry && call.message && entry.round !== call.own?.round) {
      entry.round = call.own?.round;
      entry.reading = fetchText(this.#chat.read, call.conversation, call.message).then(
        (message) => {
          entry.message = message;
          this.#chat.onChange();
        },
        () => {},
      );
    }
    return entry?.reading;
  }

  /** @type {(due: Call, isSeen: boolean) => Promise<void>} */
  async #ring(due, isSeen) {
    await Promise.race([this.#read(due), pause(TEXT_WAIT_MS)]);
    // It may have ended or been merged meanwhile, but this notification also stands for the others.
    const call = this.#calls.find(({ key }) => key === due.key) ?? this.#calls.at(0);
    if (!call?.message) return;
    const others = this.#calls.reduce((sum, { merged }) => sum + 1 + Number(merged), -1);
    const title = `${call.word}: ${senderAndPlace(call)}`;
    const body = (others > 0 ? `(+${others} more waiting) ` : "") + this.textOf(call);
    announce(`${title}: ${body}`);
    if (isSeen || !mayNotify(this.#chat)) return;
    const link = { id: call.message, conversation: call.conversation.id };
    await notify(title, link, { body, tag: tagOf(call), requireInteraction: true });
  }

  async #withdraw() {
    this.#hasStale = false;
    const isAllowed = "Notification" in window && Notification.permission === "granted";
    if (!isAllowed && !this.#chat.push?.isWanted) return;
    await inTurn(async (registration) => {
      for (const shown of await registration.getNotifications())
        if (shown.tag.startsWith(TAG) && !this.#awaiting.has(shown.tag)) shown.close();
    });
  }
}
