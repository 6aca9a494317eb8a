// The screen of a user who is logged in: the list, the open conversation, and the keys for both.

import { applyMutes } from "../model/bookmarks.js";
import { rarePart } from "../parts.js";
import { watchAttention } from "./attention.js";
import { showUnnotified } from "./composer/remarks.js";
import { ConversationView } from "./conversation-view.js";
import { closeDialogs } from "./dialogs/dialog.js";
import { openRare } from "./dialogs/rare.js";
import { showSwitcher } from "./dialogs/switcher.js";
import { arrange, h, openDialogs } from "./dom.js";
import { followAddress, followClick } from "./jumps.js";
import { warn } from "./notices.js";
import { render } from "./render.js";
import { shortcutKey } from "./shortcuts.js";
import { Sidebar } from "./sidebar.js";
import { routeTyping } from "./key-routing.js";
import { restFocus } from "./typing.js";
import { button } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

/** Here list and conversation are side by side. styles/layout.css has the same width. */
const wide = matchMedia("(min-width: 720px)");

export class Shell {
  #chat;
  #navigation;
  #sidebar;
  #main = h("main");
  #greeting = h("div");
  #empty;
  /** @type {ConversationView | undefined} */
  #view;
  /** @type {import("../rare-part.js").Previews | undefined} */
  #previews;
  #hasBegun = false;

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
    document.addEventListener("click", (event) => followClick(chat, navigation, event));
    document.addEventListener("dragover", (event) => this.#onDrag(event));
    document.addEventListener("dragleave", (event) => this.#onDrag(event));
    document.addEventListener("drop", (event) => this.#onDrag(event));
    addEventListener("focus", () => chat.resumeDraft());
    navigation.placeNow = () => this.#view?.timeline.position.place;
    // At once, since the next key may come before the next frame.
    navigation.onMove = () => {
      if (!chat.model || !this.element.isConnected) return;
      closeDialogs();
      this.draw(chat.model);
    };
    watchAttention(() => chat.onChange());
    routeTyping({
      isShown: () => this.element.isConnected,
      input: () => this.#composer?.input,
      find: () => showSwitcher(chat, navigation, "", true),
      paste: (clipboard) => this.#uncoverComposer()?.paste(clipboard),
    });
  }

  get #composer() {
    const composer = this.#view?.composer;
    return composer?.element.hidden ? undefined : composer;
  }

  /** A file must not be attached out of sight. */
  #uncoverComposer() {
    if (this.#composer) closeDialogs();
    else warn("Nothing was attached. First open a conversation in which you can write.");
    return this.#composer;
  }

  /**
   * A wide page without a conversation in its address begins in the latest one. Opening reads it,
   * so one that is muted or waits for the user is left to them, unless it is their only one.
   * @param {Model} model
   */
  #begin(model) {
    this.#hasBegun = true;
    if (this.#chat.openKey || !wide.matches || openDialogs().length > 0) return;
    const all = [...model.conversations.values()]
      .filter(({ isClosed }) => !isClosed)
      .sort((a, b) => b.lastAtMs - a.lastAtMs);
    const first = all.find(
      ({ isPersonal, mayAlert, isSilent }) =>
        !(mayAlert || isSilent) || (!isPersonal && all.length === 1),
    );
    if (first) this.#navigation.beginAt(first.key);
  }

  /** @param {Model} model */
  draw(model) {
    applyMutes(this.#chat);
    const chat = this.#chat;
    followAddress(chat, this.#navigation);
    // A link in the address waits for a server.
    const mayBegin = location.hash ? chat.status.server : chat.canRead;
    if (!this.#hasBegun && mayBegin) this.#begin(model);
    this.#previews ??= rarePart.exports && new rarePart.exports.Previews(chat, this.#navigation);
    const placeholder = this.#previews?.draw(model);
    const conversation = chat.open;
    const last = this.#view;
    // Joining replaces the view of a room, but the reader stays where they are.
    const hasJoined =
      last?.conversation.isPreview &&
      last.conversation.key === conversation?.key &&
      !conversation.isPreview;
    const placeBefore = hasJoined && last.timeline.position.place;
    const isOther = last?.conversation !== conversation || (last && !last.timeline.isCurrent);
    if (isOther) {
      this.#removeView();
      this.#view = conversation && new ConversationView(chat, conversation, this.#navigation);
    }
    const view = this.#view;
    const pane = view?.element ?? placeholder;
    this.element.classList.toggle("is-open", pane !== undefined);
    // No other conversation takes its place, where the rest of a sentence would be sent.
    const isGone = chat.openKey !== "" && chat.status.server !== undefined;
    render(this.#greeting, { isGone }, ({ isGone }) => [
      h("h1", {}, isGone ? "You are not in this conversation" : "Welcome"),
      h("p", {}, "Join a room, make a new one, or write to somebody."),
    ]);
    arrange(this.#main, [pane ?? this.#empty]);
    // The place waits for the view of a room that is still loading.
    const place = view && (this.#navigation.takePlace() ?? placeBefore);
    if (place) view.timeline.position.goTo(place);
    view?.draw(model);
    showUnnotified(chat, model);
    this.#sidebar.draw(model);
    if (isOther && !this.#main.contains(document.activeElement)) restFocus();
  }

  /** Call this when the user is logged out. */
  clear() {
    this.#hasBegun = false;
    this.#previews?.close();
    this.#removeView();
  }

  #removeView() {
    this.#view?.dispose();
    this.#view?.element.remove();
    this.#view = undefined;
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { model } = this.#chat;
    if (!model || openDialogs().length > 0) return;
    const command = event.ctrlKey || event.metaKey ? shortcutKey(event) : "";
    const step = event.altKey ? { ArrowUp: -1, ArrowDown: 1 }[event.key] : undefined;
    if (command === "k") showSwitcher(this.#chat, this.#navigation);
    else if (command === "f" && event.shiftKey)
      openRare((rare) => rare.showSearch(this.#chat, this.#navigation));
    else if (event.key === "F9")
      openRare((rare) => rare.showMentions(this.#chat, this.#navigation));
    else if (step) this.#sidebar.list.move(step, event.shiftKey);
    else return;
    event.preventDefault();
  }

  /**
   * Without this, the browser would leave the page to display a dropped file.
   * @param {DragEvent} event
   */
  #onDrag(event) {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    const label = this.#composer ? "Drop files to attach them" : "First open a conversation";
    if (event.type === "dragover") this.element.dataset.drop = label;
    else if (!event.relatedTarget) delete this.element.dataset.drop;
    if (event.type === "drop")
      this.#uncoverComposer()?.attach([...event.dataTransfer.files], "dropped");
  }
}
