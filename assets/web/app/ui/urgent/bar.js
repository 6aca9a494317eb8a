// The bar above everything else while an urgent message awaits the user, a response is unsent, or
// the user's own urgent message has failed.

import { lateAction } from "../../model/urgent-answers.js";
import { onShown } from "../../model/urgent-target.js";
import { awaitingMe, senderAndPlace } from "../../model/urgent.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { excerptElement } from "../text.js";
import { button, foreign } from "../widgets.js";
import { buttonProps, buttonsView } from "./buttons.js";
import { followFailures } from "./failures.js";
import { Ringer } from "./ringer.js";

/** @import { Chat } from "../../model/chat.js" */

const UNSENT = {
  acknowledge: "Your acknowledgement is not sent yet. Keep this page open.",
  take: "You have not taken the urgent message yet. Keep this page open.",
  endUrgent: "The urgent message is not called off yet. Keep this page open.",
};

/** @param {{word: string, title: string, text: string, count: number, show: () => void}} props */
function titleView({ word, title, text, count, show }) {
  const badge = h(
    "span",
    { class: "urgency", "data-word": word },
    count > 1 ? `${word} 1 of ${count}` : word,
  );
  return h(
    "button",
    { type: "button", class: "title", name: "show-urgent", click: show },
    h("b", {}, badge, " ", foreign(title)),
    excerptElement(text),
  );
}

export class UrgentBar {
  element = h("section", { class: "urgent-bar", "aria-label": "Urgent messages" });
  #chat;
  #navigation;
  #ringer;

  /**
   * @param {Chat} chat
   * @param {import("../navigation.js").Navigation} navigation
   */
  constructor(chat, navigation) {
    this.#chat = chat;
    this.#navigation = navigation;
    this.#ringer = new Ringer(chat);
  }

  draw() {
    const chat = this.#chat;
    const calls = awaitingMe(chat);
    const call = calls.at(0);
    this.#ringer.follow(calls);
    onShown(calls);
    const late = lateAction();
    const failures = followFailures(chat).map(({ text, place, seq, dismiss }) => ({
      text,
      dismiss,
      show: () => this.#navigation.open(place, seq),
    }));
    this.element.hidden = !call && !late && failures.length === 0;
    const props = {
      first: call && {
        word: call.word,
        title: senderAndPlace(call) + (call.merged ? ` (+${call.merged} merged)` : ""),
        text: this.#ringer.textOf(call),
        count: calls.length,
        show: () => this.#navigation.open(call.conversation.key, call.seq),
      },
      buttons: { ...buttonProps(chat, this.element, call), end: undefined },
      unsent: late && UNSENT[late],
      failures,
    };
    render(this.element, props, ({ first, buttons, unsent, failures }) => [
      first && titleView(first),
      first && h("div", { class: "responses" }, ...buttonsView(buttons)),
      unsent && h("p", { role: "alert" }, unsent),
      ...failures.map(({ text, show, dismiss }) =>
        h(
          "p",
          { role: "alert" },
          foreign(text),
          button("Show", show, { class: "link-button" }),
          dismiss && button("Dismiss", dismiss, { class: "link-button" }),
        ),
      ),
    ]);
  }
}
