// Reads a conversation for an export. It waits for every seq, and records what cannot be had.

import { pause } from "../../client/time.js";
import { Code, Kind, Refusal, hasCode } from "../../protocol/codes.js";
import { editedText, fileLine } from "../../text/file-line.js";
import { RETRY_MS, fetchMessage } from "../history.js";
import { isLost, messagesOf } from "../message.js";

/** @import { Reader } from "../../client/client.js" */
/** @import { Request } from "../../protocol/codec.js" */
/** @import { Chat } from "../chat.js" */
/** @import { Conversation } from "../conversation.js" */
/** @import { Message } from "../message.js" */

const LEAST_PAGE = 64n;
const MOST_PAGE = 1024n;
/** New texts wait behind a page, so pages shrink on a line that needs longer than this. */
const PAGE_MS = 1000;
/** Reading this many messages before the start is cheaper than another round trip. */
const NEAR = 256n;

/**
 * Returns the pinned messages with their last texts, the newest first.
 * @type {(request: Chat["read"], conversation: Conversation) => Promise<Message[]>}
 */
async function readPins(request, conversation) {
  const ids = conversation.details?.pins.flatMap(({ message }) => message ?? []) ?? [];
  const found = await Promise.all(ids.map((id) => fetchMessage(request, conversation, id)));
  const pins = found.flatMap((pin) => (pin?.kind === Kind.TEXT ? pin : []));
  for (const pin of pins)
    if (pin.lastEdit) pin.written = editedText(pin.written, pin.lastEdit.written);
  return pins.reverse();
}

export class ExportSource {
  /** Each sentence is a reason why the export is incomplete. @type {Set<string>} */
  caveats = new Set();
  fractionRead = 0;
  #chat;
  #conversation;
  #reader;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Reader} reader
   */
  constructor(chat, conversation, reader) {
    this.#chat = chat;
    this.#conversation = conversation;
    this.#reader = reader;
    if (chat.troubleSince !== undefined)
      this.caveats.add(
        "The cluster had no majority. This is what one server had, which may be behind.",
      );
  }

  pins() {
    const caveat = "Some pinned messages could not be read.";
    return readPins((frame) => this.#readIfAvailable(frame, caveat), this.#conversation);
  }

  /** @param {Message} message */
  async fileOf({ id: message, kind, written }) {
    if (kind !== Kind.TEXT || !fileLine(written)) return undefined;
    const caveat = "The sizes and hashes of some files could not be read.";
    const answer = await this.#readIfAvailable({ fetchFile: { range: { message } } }, caveat);
    return answer.fetchedFile?.part?.info;
  }

  /** Reads an acknowledged message, and the next one, which has the text of a long alert. @param {bigint} seq */
  async acknowledged(seq) {
    const fetch = { conversation: this.#conversation.id, from: seq, to: seq + 1n };
    const caveat = "Some acknowledged messages could not be read.";
    const { history } = await this.#readIfAvailable({ fetch }, caveat);
    return messagesOf(history?.runs ?? []).filter(({ isPlaceholder }) => !isPlaceholder);
  }

  /**
   * Yields all messages between these times, and some around them.
   * @param {number} fromMs
   * @param {number} toMs
   */
  async *pages(fromMs, toMs) {
    const { firstSeq, lastSeq, isRoom, title } = this.#conversation;
    // Times never decrease unless the other user belongs to another cluster.
    const isOrdered = isRoom || !title.includes("@");
    const start = isOrdered && fromMs > 0 ? await this.#seek(fromMs, firstSeq, lastSeq) : firstSeq;
    let size = LEAST_PAGE;
    let hasBegun = false;
    for (let next = start; next <= lastSeq;) {
      const began = performance.now();
      const page = await this.#fetch(next, next + size > lastSeq ? lastSeq : next + size - 1n);
      const wanted = performance.now() - began < PAGE_MS ? size * 2n : size / 2n;
      if (LEAST_PAGE <= wanted && wanted <= MOST_PAGE) size = wanted;
      next += BigInt(page.length);
      this.fractionRead = Number(next - start) / Number(lastSeq + 1n - start);
      const kept = page.filter(({ isPlaceholder }) => !isPlaceholder);
      if (hasBegun && kept.length < page.length)
        this.caveats.add("Retention removed some messages during the export.");
      if (kept.some((message) => isLost(message) && message.atMs >= fromMs))
        this.caveats.add("Some messages were lost with all their copies.");
      hasBegun ||= kept.length > 0;
      yield kept;
      if (isOrdered && kept.some(({ atMs }) => atMs >= toMs)) return;
    }
  }

  /**
   * Finds a seq shortly before a time. The steps grow from the end, so that a recent range does not
   * need the servers that hold old history.
   * @type {(ms: number, low: bigint, high: bigint) => Promise<bigint>}
   */
  async #seek(ms, low, high) {
    for (let step = NEAR; high - low > NEAR; step *= 2n) {
      const seq = high - low > 2n * step ? high - step : (low + high) / 2n;
      const [{ isPlaceholder, atMs }] = await this.#fetch(seq, seq);
      if (isPlaceholder || atMs < ms) low = seq;
      else high = seq;
    }
    return low;
  }

  /**
   * Returns at least the first message of the range.
   * @type {(from: bigint, to: bigint) => Promise<Message[]>}
   */
  async #fetch(from, to) {
    for (;;) {
      const { history } = await this.#read({
        fetch: { conversation: this.#conversation.id, from, to },
      });
      const page = messagesOf(history?.runs ?? []);
      if (page.some(({ seq }, at) => seq !== from + BigInt(at)))
        throw new Error("the part of the history that you may read has changed: export again");
      if (page.length > 0) return page;
      this.#reader.onDelay("this server does not have these messages yet");
      await pause(RETRY_MS, this.#reader.signal);
    }
  }

  /**
   * Pins and files may be on servers that are down, which must not hold up the messages.
   * @param {Request} frame
   * @param {string} caveat
   * @returns {Promise<import("../../generated.js").ServerFrame>}
   */
  async #readIfAvailable(frame, caveat) {
    const onDelay = (/** @type {unknown} */ why) => {
      if (!hasCode(why, Code.OVERLOADED)) throw why;
      this.#reader.onDelay(why);
    };
    try {
      return await this.#read(frame, onDelay);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error.code !== Code.NO_SUCH_MESSAGE) this.caveats.add(caveat);
      return {};
    }
  }

  /** @param {Request} frame */
  async #read(frame, onDelay = this.#reader.onDelay) {
    const answer = await this.#chat.client.read(frame, { ...this.#reader, onDelay });
    // A restore replaces the conversation, and gives its seqs to other messages.
    if (this.#chat.model?.find(this.#conversation.key) !== this.#conversation)
      throw new Error("you can no longer read this conversation, or the cluster was restored");
    return answer;
  }
}

/**
 * Stands in for the servers while none answers, with the saved copy or else the loaded messages.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @returns {Pick<ExportSource, keyof ExportSource>}
 */
export const localSource = ({ copy, read }, conversation) => ({
  caveats: new Set(["No server answered. These are only the messages that the browser had."]),
  fractionRead: 1,
  pins: () => readPins((frame) => read(frame).catch(() => ({})), conversation),
  fileOf: async () => undefined,
  acknowledged: async () => [],
  async *pages() {
    const { messages = [] } = copy?.page(conversation) ?? conversation.timeline ?? {};
    const all = messages.flatMap((one) => [one, ...one.changes.values()]);
    yield all.sort((a, b) => Number(a.seq - b.seq));
  },
});
