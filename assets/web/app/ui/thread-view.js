// A message with all its replies, and an input that answers it. It marks nothing as read, since the
// conversation's one marker would pass over the messages between the replies.

import { parentOf } from "../model/replies.js";
import { alertsIn } from "../model/sections.js";
import { MOST_IN_THREAD, Thread } from "../model/thread.js";
import { messageKey } from "../protocol/bytes.js";
import { Composer } from "./composer.js";
import { arrange, h } from "./dom.js";
import { iconButton } from "./icons.js";
import { tally } from "./list-row.js";
import { MessageList } from "./message-list.js";
import { repliesInWords } from "./message-parts.js";
import { render } from "./render.js";
import { Scroller } from "./scroller.js";
import { button, foreign } from "./widgets.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

const UNTOLD =
  "A reply here notifies only the first message’s sender. To reach others, @mention them.";
const STATES = {
  complete: "",
  reading: "Looking for replies…",
  paused: "Many messages have followed, and may have more replies.",
  full: `Replies after the first ${MOST_IN_THREAD} may be missing here. The conversation has them.`,
};

export class ThreadView {
  #conversation;
  #chat;
  #thread;
  #rootKey;
  /** @type {Message[]} */
  #messages = [];
  /** @type {Scroller} */
  #scroller = new Scroller(() => this.#loadFiles());
  #place = h("p");
  #elsewhere = h("span", { class: "elsewhere" });
  #missing = h(
    "p",
    { class: "edge" },
    "The first message is from before you joined, or was removed.",
  );
  #count = h("p", { class: "divider reply-count" });
  #state = h("div", { class: "edge", role: "status" });

  /**
   * @param {Pick<Context, "chat" | "conversation" | "navigation" | "openThread">} context
   * @param {MessageId} root
   */
  constructor(context, root) {
    const { chat, conversation, navigation } = context;
    const source = { request: chat.read, onChange: () => chat.onChange() };
    this.#chat = chat;
    this.#conversation = conversation;
    this.#rootKey = messageKey(root);
    this.#thread = new Thread(conversation, source, root);
    chat.model?.watchers.add(this.#thread.watcher);
    this.composer = new Composer(chat, conversation, navigation, this.#thread);
    /** @type {MessageList} */
    this.list = new MessageList(
      {
        ...context,
        thread: this.#thread,
        compose: (mode, message) => this.composer.compose(mode, message),
        find: (id) => this.#find(messageKey(id)),
        jumpTo: (seq) => this.#pointOut(seq),
      },
      this.#scroller,
    );
    this.composer.onSent = () => this.#scroller.followEnd();
    this.composer.onEditLast = () => this.list.editLast();
    this.composer.onSelectLast = () => this.list.selectLast();
    this.#scroller.element.ariaLabel = "Messages of the thread";
    this.element = h(
      "section",
      { class: "conversation thread", "aria-label": "Thread" },
      h(
        "header",
        { class: "bar" },
        iconButton(
          "back",
          "Back to the conversation",
          () => navigation.closeThread(),
          this.#elsewhere,
        ),
        h("div", { class: "title" }, h("h1", {}, "Thread"), this.#place),
        iconButton("close", "Close the thread (Esc)", () => navigation.closeThread()),
      ),
      h("div", { class: "timeline" }, this.#scroller.element),
      this.composer.element,
    );
  }

  dispose() {
    this.list.dispose();
    this.element.remove();
    this.#chat.model?.watchers.delete(this.#thread.watcher);
  }

  /** @param {Model} model */
  draw(model) {
    const { title, room, isDescribed } = this.#conversation;
    if (isDescribed) void this.#thread.advance(this.#chat.status.server);
    const { messages, state, rootKey } = this.#thread;
    this.#messages = messages;
    this.#scroller.follow();
    render(this.#place, { title }, ({ title }) => [foreign(title)]);
    this.#drawElsewhere(model);
    this.#drawState();
    this.composer.element.hidden = Boolean(room?.archived);
    this.composer.draw();
    const keys = new Set([this.#rootKey, rootKey, ...messages.map(({ key }) => key)]);
    const outbox = this.#chat.outbox.filter(
      ({ refersTo }) => refersTo && keys.has(messageKey(refersTo)),
    );
    const elements = this.list.draw(model, messages, outbox);
    const root = this.list.rows.find(({ message }) => message.key === rootKey);
    elements.splice(root ? elements.indexOf(root.element) + 1 : 0, 0, this.#count);
    this.#missing.hidden = root !== undefined || state === "reading";
    arrange(this.#scroller.rows, [this.#missing, ...elements, this.#state]);
    this.#scroller.restore();
    this.#loadFiles();
  }

  /** Counts on the Back button what needs the user outside this thread. @param {Model} model */
  #drawElsewhere(model) {
    const conversation = this.#conversation;
    // `isAlert` knows only the messages that were pushed in this session.
    const isAlert = (/** @type {bigint} */ seq) =>
      conversation.isAlert(seq) ||
      (!conversation.isSilent && conversation.unseenMentions.includes(seq));
    const here = this.#messages.filter(({ seq }) => isAlert(seq));
    const count = alertsIn([...model.conversations.values()]) - here.length;
    render(this.#elsewhere, { count }, ({ count }) => [tally(count)]);
  }

  #drawState() {
    const { state, problem, rootKey } = this.#thread;
    const isComplete = state === "complete";
    const { length } = this.#messages.filter(parentOf);
    const count = length > 0 ? repliesInWords(length, !isComplete) : "No replies yet";
    this.#count.hidden = length === 0 && !isComplete;
    render(this.#count, { count }, ({ count }) => [count]);
    const told = [this.#chat.model?.me, this.#find(rootKey)?.senderKey];
    const hasUntold =
      this.#conversation.room?.archived === false &&
      this.#messages.some(({ senderKey }) => !told.includes(senderKey));
    const note = isComplete && hasUntold ? UNTOLD : STATES[state];
    const props = {
      text: problem ? `Replies may be missing. ${problem}` : note,
      readOn: state === "paused" && (() => this.#thread.readOn()),
    };
    render(this.#state, props, ({ text, readOn }) => [
      text !== "" && foreign(text),
      readOn && button("Look further", readOn, { class: "link-button" }),
    ]);
  }

  /** @param {string} key */
  #find(key) {
    return this.#messages.find((message) => message.key === key);
  }

  /** @param {bigint} seq */
  #pointOut(seq) {
    for (const { element, message } of this.list.rows) {
      if (element.classList.toggle("found", message.seq === seq))
        element.scrollIntoView({ block: "nearest" });
    }
  }

  #loadFiles() {
    const visible = new Set(document.hidden ? [] : this.#scroller.visibleRows);
    for (const row of this.list.rows) if (visible.has(row.element)) row.attachment?.onInView();
  }
}
