// A message with all its replies, and an input that writes in its thread.

import { alertsIn } from "../model/sections.js";
import { Thread } from "../model/thread.js";
import { messageKey } from "../protocol/bytes.js";
import { Composer } from "./composer.js";
import { arrange, h } from "./dom.js";
import { iconButton } from "./icons.js";
import { tally } from "./list-row.js";
import { MessageList } from "./message-list.js";
import { repliesInWords } from "./message-parts.js";
import { attempt } from "./notices.js";
import { drawPreviewNotice } from "./preview.js";
import { render } from "./render.js";
import { Scroller } from "./scroller.js";
import { ThreadReading } from "./thread-reading.js";
import { button, foreign } from "./widgets.js";

/** @import { MessageId } from "../generated.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Model } from "../model/model.js" */
/** @import { Context } from "./message-actions.js" */

/** A long thread shows its last replies, and as many more at each click. */
const REPLIES_AT_ONCE = 200;

const STATES = {
  complete: "",
  reading: "Loading replies…",
  incomplete: "Replies may be missing, because some servers do not answer.",
  offline: "Replies may be missing until a server answers.",
  unindexed:
    "Replies may be missing here until the servers are upgraded. The conversation has all of them.",
};

export class ThreadView {
  #conversation;
  #chat;
  #thread;
  #rootKey;
  #reading;
  /** @type {Message[]} */
  #messages = [];
  /** @type {Scroller} */
  #scroller = new Scroller(() => this.#onMove());
  #place = h("p");
  #elsewhere = h("span", { class: "elsewhere" });
  #follow = h("div", { class: "follow" });
  #missing = h(
    "p",
    { class: "edge" },
    "The first message is from before you joined, or was removed.",
  );
  #count = h("p", { class: "divider reply-count" });
  #shown = REPLIES_AT_ONCE;
  #earlier = h(
    "p",
    { class: "edge" },
    button("Show earlier replies", () => this.#show(this.#shown + REPLIES_AT_ONCE), {
      class: "link-button",
      name: "earlier",
    }),
  );
  #state = h("div", { class: "edge", role: "status" });
  #notice = h("div", { class: "closed" });

  /**
   * @param {Pick<Context, "chat" | "conversation" | "navigation" | "openThread">} context
   * @param {MessageId} root
   */
  constructor(context, root) {
    const { chat, conversation, navigation } = context;
    this.#chat = chat;
    this.#conversation = conversation;
    this.#rootKey = messageKey(root);
    this.#thread = new Thread(chat, conversation, root);
    this.#reading = new ThreadReading(chat, conversation, this.#scroller);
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
        this.#follow,
        iconButton("close", "Close the thread (Esc)", () => navigation.closeThread()),
      ),
      h("div", { class: "timeline" }, this.#scroller.element),
      this.#notice,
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
    const { title, isDescribed } = this.#conversation;
    if (isDescribed) this.#thread.update();
    const { messages, state, rootKey } = this.#thread;
    this.#messages = messages;
    this.#scroller.follow();
    render(this.#place, { title }, ({ title }) => [foreign(title)]);
    this.#drawElsewhere(model);
    this.#drawFollow();
    this.#drawState();
    drawPreviewNotice(this.#notice, this.#chat, this.#conversation);
    this.composer.draw();
    const keys = new Set([this.#rootKey, rootKey, ...messages.map(({ key }) => key)]);
    const outbox = this.#chat.outbox.filter(
      ({ refersTo }) => refersTo && keys.has(messageKey(refersTo)),
    );
    const first = messages.length - this.#shown;
    const shown = messages.filter(({ key }, at) => at >= first || key === rootKey);
    this.#earlier.hidden = shown.length === messages.length;
    const elements = this.list.draw(model, shown, outbox);
    const root = this.list.rows.find(({ message }) => message.key === rootKey);
    elements.splice(root ? elements.indexOf(root.element) + 1 : 0, 0, this.#count, this.#earlier);
    this.#missing.hidden = root !== undefined || state !== "complete";
    arrange(this.#scroller.rows, [this.#missing, ...elements, this.#state]);
    this.#scroller.restore();
    this.#onMove();
  }

  /** Shows the number of notifications outside this thread on the Back button. @param {Model} model */
  #drawElsewhere(model) {
    const conversation = this.#conversation;
    // `isAlert` knows only the messages that were pushed in this session.
    const mentions = new Set(conversation.isSilent ? [] : conversation.unseenMentions);
    const here = this.#messages.filter(({ seq }) => mentions.has(seq) || conversation.isAlert(seq));
    const count = alertsIn([...model.conversations.values()]) - here.length;
    render(this.#elsewhere, { count }, ({ count }) => [tally(count)]);
  }

  #drawFollow() {
    const { isFollowing } = this.#thread;
    const { isRoom, isPreview } = this.#conversation;
    const isOffered = isRoom && !isPreview && isFollowing !== undefined;
    const toggle = () => attempt(() => this.#thread.follow(!isFollowing));
    render(
      this.#follow,
      { isOffered, isFollowing, toggle },
      ({ isOffered, isFollowing, toggle }) => {
        const title = `${isFollowing ? "Stop" : "Get"} notifications of replies in this thread`;
        return [
          isOffered &&
            button(isFollowing ? "Unfollow" : "Follow", toggle, { name: "follow", title }),
        ];
      },
    );
  }

  #drawState() {
    const { state, problem, rootKey } = this.#thread;
    const isComplete = state === "complete";
    const { length } = this.#messages.filter(({ key, isDeleted }) => key !== rootKey && !isDeleted);
    const count = length > 0 ? repliesInWords(length, !isComplete) : "No replies yet";
    this.#count.hidden = length === 0 && !isComplete;
    render(this.#count, { count }, ({ count }) => [count]);
    const text = problem ? `Replies may be missing. ${problem}` : STATES[state];
    render(this.#state, { text }, ({ text }) => [text !== "" && foreign(text)]);
  }

  /** Shows the last `count` messages. @param {number} count */
  #show(count) {
    this.#shown = count;
    if (this.#chat.model) this.draw(this.#chat.model);
  }

  /** @param {string} key */
  #find(key) {
    return this.#messages.find((message) => message.key === key);
  }

  /** @param {bigint} seq */
  #pointOut(seq) {
    const later = this.#messages.filter((message) => message.seq >= seq).length;
    if (later > this.#shown && seq !== this.#messages[0].seq) this.#show(later);
    for (const { element, message } of this.list.rows) {
      if (element.classList.toggle("found", message.seq === seq))
        element.scrollIntoView({ block: "nearest" });
    }
  }

  #onMove() {
    // Until the thread has loaded, its rows may still be pushed out of view.
    if (this.#thread.state !== "reading") this.#reading.update();
    const visible = new Set(document.hidden ? [] : this.#scroller.visibleRows);
    for (const row of this.list.rows) if (visible.has(row.element)) row.attachment?.onInView();
  }
}
