// Keeps one user's drafts in the browser, and in step between tabs. Each save adds a record with a
// new key and removes its predecessor. So two tabs that change a draft at once leave two drafts, and
// of two that send one, only the first finds its record.

import * as storage from "../client/storage.js";
import { Drafts } from "./drafts.js";

/** A key is that of its conversation, a blank and a random part. In 0.3.0 it is only the first. */
const placeOf = (/** @type {string} */ key) => key.split(" ")[0];

export class DraftStore {
  /** @type {Map<string, Drafts>} */
  #byPlace = new Map();
  #channel = new BroadcastChannel("rustchat-drafts");
  /** @type {Promise<unknown>} */
  #lastStep = Promise.resolve();
  /** One that has not begun serves all who ask. @type {Promise<void> | undefined} */
  #nextLoad;

  /** @param {string} user */
  constructor(user) {
    this.user = user;
    this.#channel.onmessage = () => this.load();
  }

  /** Whether closing the tab would lose nothing. */
  get isStored() {
    const all = [...this.#byPlace.values()].flatMap((drafts) => drafts.all);
    return all.every((draft) => draft.isStored);
  }

  /** @param {string} place The key of a conversation. */
  of(place) {
    const drafts = this.#byPlace.get(place) ?? new Drafts(place, this);
    this.#byPlace.set(place, drafts);
    return drafts;
  }

  /** Also counts the drafts in its threads. @param {string} key That of a conversation. */
  isWaitingIn(key) {
    return [...this.#byPlace].some(([place, one]) => one.isWaiting && place.split("/")[0] === key);
  }

  /** @param {string} place */
  isWaitingAt(place) {
    return Boolean(this.#byPlace.get(place)?.isWaiting);
  }

  close() {
    this.#channel.onmessage = null;
  }

  announce() {
    this.#channel.postMessage("changed");
  }

  /** If it fails, the drafts stay as this tab knows them. */
  load() {
    this.#nextLoad ??= this.inTurn(async () => {
      this.#nextLoad = undefined;
      const records = await storage.loadDrafts(this.user);
      for (const [key] of records) this.of(placeOf(key));
      for (const [place, drafts] of this.#byPlace)
        drafts.onLoaded(new Map(records.filter(([key]) => placeOf(key) === place)));
    }).catch(() => {});
    return this.#nextLoad;
  }

  /**
   * Runs steps one after the other, so that each knows the keys that the last one has left.
   * @param {() => Promise<void>} step
   */
  inTurn(step) {
    const done = this.#lastStep.then(step);
    this.#lastStep = done.catch(() => {});
    return done;
  }
}
