// Keeps the open conversation in the address, so that a reload stays there and Back returns to the
// list on a phone.

/** @import { Chat } from "../model/chat.js" */

const PARAMETER = "open";

/** The part after the `#` never reaches a server. */
export const fragment = () => new URLSearchParams(location.hash.slice(1));

export class Navigation {
  /** The message to show in the conversation that is opened next. @type {bigint | undefined} */
  seq;
  #chat;

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("popstate", () => this.#follow());
    this.#follow();
  }

  /**
   * @param {string} key
   * @param {bigint} [seq]
   */
  open(key, seq) {
    this.seq = seq;
    const url = `#${PARAMETER}=${key}`;
    if (this.#chat.openKey) history.replaceState(history.state, "", url);
    else history.pushState({ isAboveList: true }, "", url);
    this.#follow();
  }

  close() {
    if (history.state?.isAboveList) return history.back();
    history.replaceState(null, "", "/");
    this.#follow();
  }

  #follow() {
    this.#chat.show(fragment().get(PARAMETER) ?? "");
  }
}
