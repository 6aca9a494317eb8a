// Keeps the open conversation in the address, and each visit in the browser's history, so that a
// reload stays there, and Back and Forward return to where the user was.

import { changeHistory, followHistory, goBack, pushEntry } from "./history.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Place } from "./reading-position.js" */
/**
 * @typedef {object} Visit
 * @property {number} entry The ID of its entry in the history.
 * @property {string} key
 * @property {string} thread
 * @property {Visit} [below] The entry before it, if closing it leads there.
 */

const PARAMETER = "open";
/** Browsers keep no more entries. */
const MOST_PLACES = 100;

/** The part after the `#` never reaches a server. */
export const fragment = () => new URLSearchParams(location.hash.slice(1));

/** @type {(key: string, thread?: string, below?: Visit) => Visit} */
const newVisit = (key, thread = "", below) => ({ entry: Math.random(), key, thread, below });

/** @type {(how: "pushState" | "replaceState", visit: Visit) => Visit} */
function record(how, visit) {
  const { key, thread } = visit;
  const address = key ? `#${PARAMETER}=${key}${thread && `&thread=${thread}`}` : "/";
  if (how === "pushState") pushEntry(visit, address);
  else changeHistory(() => history.replaceState(visit, "", address));
  return visit;
}

/** @returns {Visit} */
function readAddress() {
  if (!history.state?.entry) history.replaceState({ entry: Math.random() }, "");
  const [key, thread] = [PARAMETER, "thread"].map((name) => fragment().get(name) ?? "");
  return { ...newVisit(key, thread, history.state.below), entry: history.state.entry };
}

/** The screen moves at once and the history follows, since the next key does not wait. */
export class Navigation {
  onMove = () => {};
  /** @type {() => Place | undefined} */
  placeNow = () => undefined;
  #chat;
  #visit = readAddress();
  /**
   * Not in the entries themselves, which cannot be changed once Back has left them.
   * @type {Map<number, Place | undefined>}
   */
  #places = new Map();

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    followHistory(() => {
      if (history.state?.entry !== this.#visit.entry) this.#move(readAddress());
    });
    chat.show(this.#visit.key);
  }

  /** The ID of a message whose thread is open, or empty. */
  get thread() {
    return this.#visit.thread;
  }

  /**
   * @param {string} key Empty for the list.
   * @param {bigint} [seq] The message to show.
   */
  open(key, seq) {
    const from = this.#visit;
    if (key === from.key && !seq && !from.thread) return;
    this.#move(record("pushState", newVisit(key, "", from.key ? undefined : from)), seq);
  }

  /** @param {string} thread Takes the place of an open one, so that Back closes the panel. */
  openThread(thread) {
    const from = this.#visit;
    if (from.thread) this.#move(record("replaceState", { ...from, thread }));
    else this.#move(record("pushState", newVisit(from.key, thread, from)));
  }

  closeThread() {
    const { key, thread, below } = this.#visit;
    if (thread && below) this.#returnTo(below);
    else if (thread) this.#move(record("replaceState", newVisit(key)));
  }

  /** @param {string} key Takes the place of the list, so that Back leaves the page. */
  beginAt(key) {
    this.#visit = record("replaceState", newVisit(key));
    this.#chat.show(key);
  }

  /** Goes to the list. */
  close() {
    const { thread, below } = this.#visit;
    if (below && !thread) this.#returnTo(below);
    else this.open("");
  }

  /** Returns, once, the place to show in the open conversation. */
  takePlace() {
    const place = this.#places.get(this.#visit.entry);
    this.#places.delete(this.#visit.entry);
    return place;
  }

  /** @param {Visit} below */
  #returnTo(below) {
    // An entry that a dialog has left behind at a reload does not lead there.
    changeHistory(() =>
      history.state?.below ? goBack() : record("replaceState", { ...below, below: undefined }),
    );
    this.#move(below);
  }

  /**
   * @param {Visit} to
   * @param {bigint} [seq]
   */
  #move(to, seq) {
    const from = this.#visit;
    const [oldest] = this.#places.set(from.entry, this.placeNow()).keys();
    if (this.#places.size > MOST_PLACES) this.#places.delete(oldest);
    this.#visit = to;
    this.#chat.show(to.key);
    // The reader may have scrolled on beside the thread.
    if (from.thread && from.key === to.key) this.#places.delete(to.entry);
    if (seq) this.#places.set(to.entry, { seq });
    this.onMove();
  }
}
