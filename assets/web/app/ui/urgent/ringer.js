// Notifies in each round of the urgent messages that await the user, whatever is read or muted.

import { pause } from "../../client/time.js";
import { fetchMessage } from "../../model/history.js";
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
const tagOf = ({ conversation, seq }) => `${TAG}${conversation.id}-${seq}`;

export class Ringer {
  #chat;
  /** The keys are tags. @type {Map<string, {round: number, message?: Message}>} */
  #rung = new Map();
  /** Pushes may have left notifications while the page was closed. */
  #hasStale = true;

  /** @param {import("../../model/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** The text is empty until the message has loaded. @param {Call} call */
  textOf(call) {
    const loaded = call.conversation.timeline?.messages.find(({ seq }) => seq === call.seq);
    const message = loaded ?? this.#rung.get(tagOf(call))?.message;
    return message ? excerpt(message, false).replace(LEADING_MENTIONS, "") : "";
  }

  /** @param {Call[]} calls All calls that await the user. */
  follow(calls) {
    const { model, status, troubleSince } = this.#chat;
    // Without a server the list may be empty, although the calls are still open.
    if (model && !status.server) return;
    const tags = calls.map(tagOf);
    for (const tag of this.#rung.keys()) {
      if (tags.includes(tag)) continue;
      this.#rung.delete(tag);
      this.#hasStale = true;
    }
    for (const call of calls) void this.#ring(call);
    // A server that is cut off does not know of calls that the others have pushed.
    const isUpToDate = !model || troubleSince === undefined;
    if (this.#hasStale && isUpToDate) this.#withdraw().catch(console.warn);
  }

  /** @param {Call} call */
  async #ring(call) {
    const chat = this.#chat;
    const { conversation, message: id, own } = call;
    const tag = tagOf(call);
    const rung = this.#rung.get(tag) ?? { round: 0 };
    if (!id || !own || own.round <= rung.round) return;
    // Somebody who is looking sees the bar appear.
    const isSeen = rung.round === 0 && isWatched();
    rung.round = own.round;
    this.#rung.set(tag, rung);
    const read = fetchMessage(chat.read, conversation, id).then((message) => {
      rung.message = message;
      chat.onChange();
    });
    await Promise.race([read.catch(() => {}), pause(TEXT_WAIT_MS)]);
    if (!this.#rung.has(tag)) return;
    const title = `${call.word}: ${senderAndPlace(call)}`;
    const body = this.textOf(call);
    announce(`${title}: ${body}`);
    if (isSeen || !mayNotify(chat)) return;
    const link = { id, conversation: conversation.id };
    await notify(title, link, { body, tag, requireInteraction: true });
  }

  async #withdraw() {
    this.#hasStale = false;
    const isAllowed = "Notification" in window && Notification.permission === "granted";
    if (!isAllowed && !this.#chat.push?.isWanted) return;
    await inTurn(async (registration) => {
      for (const shown of await registration.getNotifications())
        if (shown.tag.startsWith(TAG) && !this.#rung.has(shown.tag)) shown.close();
    });
  }
}
