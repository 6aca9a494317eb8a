// Keeps the open conversation in the address, and each visit in the browser's history, so that a
// reload stays there, and Back and Forward return to where the user was.

/** @import { Chat } from "../model/chat.js" */
/** @import { Place } from "./reading-position.js" */

const PARAMETER = "open";
/** Browsers keep no more entries. */
const MOST_PLACES = 100;

/** The part after the `#` never reaches a server. */
export const fragment = () => new URLSearchParams(location.hash.slice(1));

export class Navigation {
  onMove = () => {};
  /** @type {() => Place | undefined} */
  placeNow = () => undefined;
  /** The ID of a message whose thread is open, or empty. */
  thread = "";
  #chat;
  /** The ID of the history's entry that is shown. */
  #entry = 0;
  /** That entry has a thread, even if it is being closed. */
  #hasThread = false;
  /**
   * Not in the entries themselves, which cannot be changed once Back has left them.
   * @type {Map<number, Place | undefined>}
   */
  #places = new Map();

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("popstate", () => history.state?.entry !== this.#entry && this.#move());
    this.#readAddress();
  }

  /**
   * @param {string} key Empty for the list.
   * @param {bigint} [seq] The message to show.
   */
  open(key, seq) {
    const { openKey } = this.#chat;
    if (key === openKey && !seq && !this.thread) return;
    const state = { entry: Math.random(), isAboveList: !openKey };
    history.pushState(state, "", key ? `#${PARAMETER}=${key}` : "/");
    this.#move(seq);
  }

  /** @param {string} id Takes the place of an open thread, so that Back closes the panel. */
  openThread(id) {
    const address = `#${PARAMETER}=${this.#chat.openKey}&thread=${id}`;
    if (this.thread) history.replaceState(history.state, "", address);
    else history.pushState({ isAboveRoom: true }, "", address);
    this.#move();
  }

  /** Closes it at once, since the next key may come before the browser has gone back. */
  closeThread() {
    if (!this.thread) return;
    this.thread = "";
    if (history.state?.isAboveRoom) history.back();
    else this.beginAt(this.#chat.openKey);
    this.onMove();
  }

  /** @param {string} key Takes the place of the list, so that Back leaves the page. */
  beginAt(key) {
    history.replaceState(null, "", `#${PARAMETER}=${key}`);
    this.#readAddress();
  }

  /** Goes to the list. */
  close() {
    if (history.state?.isAboveList) history.back();
    else this.open("");
  }

  /** Returns, once, the place to show in the open conversation. */
  takePlace() {
    const place = this.#places.get(this.#entry);
    this.#places.delete(this.#entry);
    return place;
  }

  /** @param {bigint} [seq] */
  #move(seq) {
    const [oldest] = this.#places.set(this.#entry, this.placeNow()).keys();
    if (this.#places.size > MOST_PLACES) this.#places.delete(oldest);
    const { openKey } = this.#chat;
    const hadThread = this.#hasThread;
    this.#readAddress();
    // The reader may have scrolled on beside the thread.
    if (hadThread && openKey === this.#chat.openKey) this.#places.delete(this.#entry);
    if (seq) this.#places.set(this.#entry, { seq });
    this.onMove();
  }

  #readAddress() {
    if (!history.state?.entry) history.replaceState({ ...history.state, entry: Math.random() }, "");
    this.#entry = history.state.entry;
    this.thread = fragment().get("thread") ?? "";
    this.#hasThread = this.thread !== "";
    this.#chat.show(fragment().get(PARAMETER) ?? "");
  }
}
