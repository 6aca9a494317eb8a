// A tab's last search with its results. It lives only in memory, and ends with the login.

import { parseSearch } from "../text/search.js";
import { snippet } from "../text/snippet.js";
import { messagesOf } from "./message.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/** @typedef {{conversation: Conversation, message: Message, pieces: string[]}} Result */
/** @typedef {ReturnType<typeof parseSearch>} Query */

const MOST = 100;

export class Search {
  typed = "";
  /** With "more", older messages match, too. @type {"none" | "running" | "all" | "more"} */
  state = "none";
  /** No server was there, so only the saved messages were searched. */
  isLocal = false;
  #chat;
  /** @type {Query | undefined} */
  #query;
  /** @type {Result[]} */
  #results = [];

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  get results() {
    const { model } = this.#chat;
    return this.#results.filter(
      ({ conversation, message }) =>
        model?.find(conversation.key) === conversation &&
        message.seq >= conversation.firstSeq &&
        !model.deleted.has(message.key),
    );
  }

  /** @param {string} typed */
  async run(typed) {
    const query = (this.#query = parseSearch(typed, Date.now()));
    this.typed = typed;
    this.state = "running";
    this.isLocal = !this.#chat.status.server;
    this.#results = [];
    this.#chat.onChange();
    try {
      const { searched } = await this.#ask(query, this.#results);
      if (query === this.#query) this.state = searched?.more ? "more" : "all";
    } catch (error) {
      if (query !== this.#query) return;
      this.state = "none";
      throw error;
    } finally {
      this.#chat.onChange();
    }
  }

  /**
   * Searches the results' period again, since edits, retention, and deletions during an outage do
   * not reach them. A search of the saved copy is repeated in full. If that fails, they stay.
   */
  async verify() {
    const query = this.#query;
    const { isLocal } = this;
    const times = this.#results.map(({ message }) => message.atMs);
    if (!query || this.state === "running" || !this.#chat.status.server) return;
    if (times.length === 0 && !isLocal) return;
    const period = !isLocal && {
      afterMs: BigInt(Math.min(...times)),
      beforeMs: BigInt(Math.max(...times) + 1),
    };
    /** @type {Result[]} */
    const results = [];
    const answer = await this.#ask({ ...query, ...period }, results).catch(() => undefined);
    if (!answer || query !== this.#query) return;
    this.#results = results;
    this.isLocal = false;
    if (isLocal) this.state = answer.searched?.more ? "more" : "all";
    this.#chat.onChange();
  }

  /**
   * @param {Query} query
   * @param {Result[]} results Grows as the answers come.
   */
  #ask(query, results) {
    return this.#chat.read({ search: { ...query, limit: MOST } }, ({ matches }) => {
      for (const run of matches?.runs ?? []) {
        const conversation = this.#chat.model?.byId(run.conversation);
        const [message] = messagesOf([run]);
        if (conversation)
          results.push({ conversation, message, pieces: snippet(message.text, query.words) });
      }
      this.#chat.onChange();
    });
  }
}
