// The screen of a user who is logged in: the list, the open conversation, and the keys for both.

import { ConversationView } from "./conversation-view.js";
import { showSearch } from "./dialogs/search.js";
import { showSwitcher } from "./dialogs/switcher.js";
import { arrange, h, update } from "./dom.js";
import { Sidebar, inOrder } from "./sidebar.js";
import { button } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

/** Here list and conversation are side by side. styles/layout.css has the same width. */
const wide = matchMedia("(min-width: 720px)");
const touch = matchMedia("(pointer: coarse)");

export class Shell {
  #chat;
  #navigation;
  #sidebar;
  #main = h("main");
  #greeting = h("div");
  #empty;
  /** @type {ConversationView | undefined} */
  #view;

  /**
   * @param {Chat} chat
   * @param {Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
    this.#sidebar = new Sidebar(chat, navigation);
    const find = button("Find a room or person", () => showSwitcher(chat, navigation), {
      class: "button primary",
    });
    this.#empty = h("div", { class: "empty" }, this.#greeting, find);
    this.element = h("div", { class: "shell" }, this.#sidebar.element, this.#main);
    document.addEventListener("keydown", (event) => this.#onKey(event));
    document.addEventListener("dragover", (event) => this.#onDrag(event));
    document.addEventListener("drop", (event) => this.#onDrag(event));
    wide.addEventListener("change", () => chat.onChange());
  }

  /** @param {Model} model */
  draw(model) {
    const chat = this.#chat;
    if (!chat.openKey && wide.matches && chat.status.server) {
      const [latest] = [...model.conversations.values()].sort((a, b) => b.lastAtMs - a.lastAtMs);
      if (latest) this.#navigation.open(latest.key);
    }
    const conversation = chat.open;
    const isOther =
      this.#view?.conversation !== conversation || (this.#view && !this.#view.timeline.isCurrent);
    if (isOther) {
      this.clear();
      this.#view = conversation && new ConversationView(chat, conversation, this.#navigation);
    }
    const view = this.#view;
    this.element.classList.toggle("is-open", view !== undefined);
    // No other conversation takes its place, where the rest of a sentence would be sent.
    const isGone = chat.openKey !== "" && chat.status.server !== undefined;
    update(this.#greeting, [isGone], () => [
      h("h1", {}, isGone ? "You are not in this conversation" : "Welcome"),
      h("p", {}, "Join a room, make a new one, or write to somebody."),
    ]);
    arrange(this.#main, [view?.element ?? this.#empty]);
    if (view && this.#navigation.seq) view.timeline.jumpTo(this.#navigation.seq);
    this.#navigation.seq = undefined;
    view?.draw(model);
    this.#sidebar.draw(model);
    // On a phone, the keyboard would cover what the user came to read.
    if (isOther && !touch.matches) view?.composer.input.focus();
  }

  /** Removes the open conversation from the page. */
  clear() {
    this.#view?.timeline.dispose();
    this.#view?.element.remove();
    this.#view = undefined;
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { model } = this.#chat;
    if (!model || document.querySelector("dialog[open]")) return;
    const command = event.ctrlKey || event.metaKey ? event.key.toLowerCase() : "";
    const step = event.altKey ? { ArrowUp: -1, ArrowDown: 1 }[event.key] : undefined;
    if (command === "k") showSwitcher(this.#chat, this.#navigation);
    else if (command === "f" && event.shiftKey) showSearch(this.#chat, this.#navigation);
    else if (step) this.#move(model, step, event.shiftKey);
    else return;
    event.preventDefault();
  }

  /**
   * @param {Model} model
   * @param {number} step
   * @param {boolean} toUnread
   */
  #move(model, step, toUnread) {
    const { rooms, people } = inOrder(model);
    const all = [...rooms, ...people].filter(
      (one) => !toUnread || one.unread > 0 || one === this.#chat.open,
    );
    const next = all.at((all.findIndex((one) => one === this.#chat.open) + step) % all.length);
    if (next) this.#navigation.open(next.key);
  }

  /**
   * Without this, the browser would leave the page to display a dropped file.
   * @param {DragEvent} event
   */
  #onDrag(event) {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    const composer = this.#view?.composer;
    if (!composer || composer.element.hidden) event.dataTransfer.dropEffect = "none";
    else if (event.type === "drop") composer.attach([...event.dataTransfer.files]);
  }
}
