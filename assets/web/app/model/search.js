// A tab's last search with its results. It lives only in memory, and ends with the login.

import { Feature, disconnected } from "../protocol/codes.js";
import { parseSearch } from "../text/search.js";
import { snippet } from "../text/snippet.js";
import { messagesOf } from "./message.js";
import { addFoundRoom, denialOf, foundRooms } from "./preview.js";

/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Message } from "./message.js" */
/** @typedef {{conversation: Conversation, message: Message, pieces: string[]}} Result */
/** @typedef {ReturnType<typeof parseSearch> & {hideBots: boolean}} Query */

const MOST = 100;

/**
 * Returns the conditions that servers without `Feature.FULL_SEARCH` know. Throws if there are
 * others, because such a server would ignore them.
 * @param {Query} query
 */
function forOldServer({ wholeWords, excludedAuthors, excludedPlaces, hideBots, ...known }) {
  if (hideBots || wholeWords.length + excludedAuthors.length + excludedPlaces.length > 0)
    throw new Error(
      "this server cannot search for whole words, exclude or hide bots: search without that, or ask your administrator to upgrade it",
    );
  return known;
}

export class Search {
  typed = "";
  /** With "more", older messages match, too. @type {"none" | "running" | "all" | "more"} */
  state = "none";
  /** No server was there, so only the saved messages were searched. */
  isLocal = false;
  /** The server was too old to search the rooms that the user has not joined. */
  isJoinedOnly = false;
  /** Treats every word as if it had been typed with `word:`. */
  wholeWords = false;
  hideBots = false;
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
    if (!model) return [];
    return this.#results.flatMap((result) => {
      const { conversation: found, message } = result;
      const { id = 0n, key, isPreview } = found;
      // The user may have joined the room since the search.
      const conversation = model.conversations.get(key) ?? foundRooms(model).get(id);
      const isReadable =
        conversation &&
        (conversation === found || (isPreview && !conversation.isPreview)) &&
        message.seq >= conversation.firstSeq &&
        !model.deleted.has(message.key);
      return isReadable ? { ...result, conversation } : [];
    });
  }

  get #isServerOld() {
    const { copy, model } = this.#chat;
    return !copy?.isShown && !model?.supports(Feature.FULL_SEARCH);
  }

  /** @param {string} typed */
  async run(typed) {
    const query = { ...parseSearch(typed, Date.now()), hideBots: this.hideBots };
    if (this.wholeWords) query.wholeWords.push(...query.words.splice(0));
    this.#query = query;
    this.typed = typed;
    this.state = "running";
    this.isLocal = !this.#chat.status.server;
    this.isJoinedOnly = this.#isServerOld;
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
   * not reach them. A search of the saved copy is repeated in full. If that fails, they stay,
   * unless the user may no longer read the room that was searched.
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
    const isJoinedOnly = this.#isServerOld;
    /** @type {import("../generated.js").ServerFrame | undefined} */
    const answer = await this.#ask({ ...query, ...period }, results).catch((error) =>
      query.place && denialOf(error) ? {} : undefined,
    );
    if (!answer || query !== this.#query) return;
    this.#results = results;
    this.isLocal = false;
    this.isJoinedOnly = isJoinedOnly || (this.isJoinedOnly && !isLocal);
    if (isLocal) this.state = answer.searched?.more ? "more" : "all";
    this.#chat.onChange();
  }

  /**
   * @param {Query} query
   * @param {Result[]} results Grows as the answers come.
   */
  async #ask(query, results) {
    const { model, status } = this.#chat;
    // Without a session, the features of the next server are unknown.
    if (!model || (this.#isServerOld && !status.server)) throw disconnected();
    const search = this.#isServerOld ? forOldServer(query) : { ...query, publicRooms: true };
    return this.#chat.read({ search: { ...search, limit: MOST } }, ({ matches }) => {
      for (const room of matches?.rooms ?? []) addFoundRoom(model, room);
      for (const run of matches?.runs ?? []) {
        const id = run.conversation;
        const conversation = model.byId(id) ?? foundRooms(model).get(id);
        const [message] = messagesOf([run]);
        const pieces = snippet(message.text, query.words, query.wholeWords);
        if (conversation) results.push({ conversation, message, pieces });
      }
      this.#chat.onChange();
    });
  }
}
