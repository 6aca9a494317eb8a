// Single messages outside a timeline's range, such as those that are quoted or pinned.

import { pause } from "../client/time.js";
import { messageKey } from "../protocol/bytes.js";
import { Code, hasCode } from "../protocol/codes.js";
import { RETRY_MS, fetchMessage } from "./history.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Source } from "./history.js" */
/** @import { Message } from "./message.js" */

const MOST_DETACHED = 200;

export class Detached {
  #conversation;
  #source;
  /** @type {Map<string, Message | "loading" | "missing">} */
  #byKey = new Map();

  /**
   * @param {Conversation} conversation
   * @param {Source} source
   */
  constructor(conversation, source) {
    this.#conversation = conversation;
    this.#source = source;
  }

  get messages() {
    return [...this.#byKey.values()].filter((entry) => typeof entry === "object");
  }

  /** @param {MessageId} id */
  find(id) {
    const entry = this.#byKey.get(messageKey(id));
    if (!entry) void this.#fetch(id);
    return typeof entry === "object" ? entry : undefined;
  }

  /** @param {string} key An answer that is on its way may be older than this message's change. */
  onChanged(key) {
    if (this.#byKey.get(key) === "loading") this.#byKey.delete(key);
  }

  retryMissing() {
    for (const [key, entry] of this.#byKey) if (entry === "missing") this.#byKey.delete(key);
  }

  clear() {
    this.#byKey.clear();
  }

  /** @param {MessageId} id */
  async #fetch(id) {
    const key = messageKey(id);
    const [oldest] = this.#byKey.keys();
    if (this.#byKey.size >= MOST_DETACHED) this.#byKey.delete(oldest);
    this.#byKey.set(key, "loading");
    const { request, onChange } = this.#source;
    const message = await fetchMessage(request, this.#conversation, id).catch(async (error) => {
      if (!hasCode(error, Code.OVERLOADED, Code.HISTORY_UNAVAILABLE)) return undefined;
      await pause(RETRY_MS);
      this.#byKey.delete(key);
    });
    if (this.#byKey.get(key) === "loading") this.#byKey.set(key, message ?? "missing");
    onChange();
  }
}
