// The bar above everything else while an urgent message awaits the user, or an answer is unsent.

import { acknowledge, lateAction } from "../../model/urgent-answers.js";
import { awaitingMe, senderAndPlace } from "../../model/urgent.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { excerptElement } from "../text.js";
import { button, foreign } from "../widgets.js";
import { answerBy } from "./answers.js";
import { Ringer } from "./ringer.js";

/** @import { Chat } from "../../model/chat.js" */

const UNSENT = {
  acknowledge: "Your acknowledgement is not sent yet. Keep this page open.",
  endUrgent: "The urgent message is not called off yet. Keep this page open.",
};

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
    const late = lateAction();
    this.element.hidden = !call && !late;
    const first = call && {
      word: call.word,
      title: senderAndPlace(call),
      text: this.#ringer.textOf(call),
      others: calls.length - 1,
      show: () => this.#navigation.open(call.conversation.key, call.seq),
      answer: () => answerBy(() => acknowledge(chat, call)),
    };
    render(this.element, { first, unsent: late && UNSENT[late] }, ({ first, unsent }) => {
      const warning = unsent && h("p", { role: "alert" }, unsent);
      if (!first) return [warning];
      const { word, title, text, others, show, answer } = first;
      const label = others > 0 ? `${word} 1 of ${others + 1}` : word;
      return [
        h(
          "button",
          { type: "button", class: "title", name: "show-urgent", click: show },
          h(
            "b",
            {},
            h("span", { class: "urgency", "data-word": word }, label),
            " ",
            foreign(title),
          ),
          excerptElement(text),
        ),
        button("Acknowledge", answer, { class: "button primary" }),
        warning,
      ];
    });
  }
}
