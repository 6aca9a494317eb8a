// An open conversation: its header, its messages and its input, and beside or above them a thread.

import { whyReadOnly } from "../model/member-rights.js";
import { rarePart } from "../parts.js";
import { Kind, Role } from "../protocol/codes.js";
import { parseMessageId } from "../text/message-link.js";
import { Composer } from "./composer.js";
import { ConversationHeader } from "./conversation-header.js";
import { h, isComposing } from "./dom.js";
import { openThread } from "./jumps.js";
import { attempt } from "./notices.js";
import { render } from "./render.js";
import { TimelineView } from "./timeline-view.js";
import { restFocus } from "./typing.js";
import { button, counted, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Navigation } from "./navigation.js" */

/** @typedef {import("../rare-part.js").ThreadView} ThreadView */
/** @typedef {Pick<ThreadView, "element" | "composer" | "list">} Pane */

/** On a narrower screen, a thread covers its conversation. */
const roomForThread = matchMedia("(min-width: 1100px)");

export class ConversationView {
  #chat;
  /** @type {import("./message-actions.js").Context} */
  #context;
  #header;
  /** @type {Pane} */
  #main;
  /** @type {ThreadView | undefined} */
  #thread;
  /** The address has this ID for the thread that is shown. */
  #threadId = "";
  /** The pane that was used last gets typed text and files. @type {Pane} */
  #active;
  #writers = h("div", { class: "writers" });
  #notice = h("div", { class: "closed" });
  /** The seq of the last note before the members were counted. */
  #countedAt = 0n;
  #isCounting = false;

  /**
   * @param {Chat} chat
   * @param {Conversation} conversation
   * @param {Navigation} navigation
   */
  constructor(chat, conversation, navigation) {
    this.#chat = chat;
    this.conversation = conversation;
    const composer = new Composer(chat, conversation, navigation);
    this.#context = {
      chat,
      conversation,
      navigation,
      compose: (mode, message) => composer.compose(mode, message),
      find: (id) => conversation.timeline?.find(id),
      jumpTo: (seq) => timeline.position.goTo({ seq }),
      openThread: (message, keepsId) => {
        openThread(navigation, conversation, message, keepsId);
        this.#activate(this.#thread ?? this.#main);
      },
    };
    const timeline = (this.timeline = new TimelineView(this.#context));
    const header = (this.#header = new ConversationHeader(this.#context));
    composer.onSent = () => timeline.position.skipToEnd();
    composer.onEditLast = () => timeline.list.editLast();
    composer.onSelectLast = () => timeline.list.selectLast();
    // A thread whose part is still loading would take the focus in the middle of a sentence.
    composer.input.addEventListener("input", () => this.#thread ?? navigation.closeThread());
    const parts = [header.element, header.pin, timeline.element, this.#writers, this.#notice];
    const element = h("div", { class: "conversation" }, ...parts, composer.element);
    this.#active = this.#main = { element, composer, list: timeline.list };
    this.element = h("div", { class: "panes" });
    this.#add(this.#main);
    roomForThread.onchange = () => chat.onChange();
  }

  get composer() {
    return this.#active.composer;
  }

  dispose() {
    this.timeline.dispose();
    this.#thread?.dispose();
  }

  /** @param {Pane} pane */
  #add(pane) {
    this.element.append(pane.element);
    pane.element.addEventListener("keydown", (event) => this.#onKey(pane, event));
    for (const name of ["focusin", "pointerdown", "drop"])
      pane.element.addEventListener(name, () => (this.#active = pane));
  }

  /** @param {Pane} pane */
  #activate(pane) {
    const focused = document.activeElement;
    if (focused instanceof HTMLElement && this.element.contains(focused)) focused.blur();
    this.#active = pane;
    restFocus();
  }

  /**
   * @param {Pane} pane
   * @param {KeyboardEvent} event
   */
  #onKey(pane, event) {
    const { input, element } = pane.composer;
    if (isComposing(event) || event.defaultPrevented) return;
    if (event.key === "Escape") {
      if (pane === this.#thread && (event.target === input || element.hidden))
        this.#context.navigation.closeThread();
      else input.focus();
    }
    const pages = { PageUp: -1, PageDown: 1 }[event.key];
    const isInLongText = event.target === input && input.scrollHeight > input.clientHeight + 1;
    if (!pages || event.ctrlKey || isInLongText) return;
    event.preventDefault();
    pane.list.scrollBy(pages);
  }

  /** @param {Model} model */
  draw(model) {
    const { mustJoin } = this.conversation;
    const { composer } = this.#main;
    void this.#countMembers();
    this.#header.draw(model);
    this.#drawWriters(model);
    this.#drawNotice();
    this.timeline.element.hidden = mustJoin;
    composer.draw();
    if (mustJoin) return;
    this.#drawThread(model);
    this.timeline.draw(model);
  }

  /** @param {Model} model */
  #drawThread(model) {
    const id = this.#context.navigation.thread;
    const rare = rarePart.exports;
    if (id) void rarePart.load();
    const isOther = rare && id !== this.#threadId;
    if (isOther) {
      const root = parseMessageId(id);
      this.#threadId = id;
      this.#thread?.dispose();
      this.#thread = root && new rare.ThreadView(this.#context, root);
      if (this.#thread) this.#add(this.#thread);
    }
    const isCovered = this.#thread !== undefined && !roomForThread.matches;
    this.#main.element.inert = isCovered;
    this.timeline.position.isAboutToBeCovered = id !== this.#threadId && !roomForThread.matches;
    this.#thread?.draw(model);
    if (isOther || (isCovered && this.#active === this.#main))
      this.#activate(this.#thread ?? this.#main);
  }

  /** In a large room, only a note tells that somebody has come or gone. */
  async #countMembers() {
    const { id, name, room, timeline } = this.conversation;
    const note = timeline?.messages.findLast(({ kind }) => kind === Kind.NOTE);
    if (!room || !note || note.seq <= this.#countedAt || this.#isCounting) return;
    this.#countedAt = note.seq;
    this.#isCounting = true;
    // If this fails, the next session brings the number.
    const answer = await this.#chat.client
      .request({ rooms: { search: name.slice(1) } })
      .catch(() => undefined);
    room.members =
      answer?.roomList?.rooms.find((one) => one.id === id)?.room?.members ?? room.members;
    this.#isCounting = false;
    this.#chat.onChange();
  }

  #drawNotice() {
    if (this.conversation.isPreview)
      return rarePart.exports?.drawPreviewNotice(this.#notice, this.#chat, this.conversation);
    const { id = 0n, title, isInvitation, mustJoin, invitedInWords } = this.conversation;
    const accept = () => attempt(() => this.#chat.join(id));
    const decline = () => attempt(() => this.#chat.changeRoom(id, { role: { role: Role.NONE } }));
    const invitation = isInvitation && (invitedInWords ?? `You are invited to ${title}`);
    const text = `${invitation ? `${invitation}.` : ""} ${whyReadOnly(this.conversation)}`.trim();
    this.#notice.classList.toggle("alone", mustJoin);
    const props = { text, isInvitation, accept, decline };
    render(this.#notice, props, ({ text, isInvitation, accept, decline }) => [
      text && h("p", {}, foreign(text)),
      isInvitation && button("Join", accept, { class: "button primary" }),
      isInvitation && button("Decline", decline),
    ]);
  }

  /** @param {Model} model */
  #drawWriters(model) {
    const writers = model.people.writers(this.conversation.id).filter((user) => user !== model.me);
    const names = writers.map((user) => model.nameOf(this.conversation, user, "somebody"));
    const who = names.length > 3 ? counted(names.length, "member") : names.join(", ");
    const text = names.length === 0 ? "" : `${who} ${names.length === 1 ? "is" : "are"} writing…`;
    render(this.#writers, { text }, ({ text }) => [foreign(text)]);
  }
}
