// One line for a run of system messages. If it leaves something out, a button shows them all.

import { isAbridged, notesInWords } from "../text/notes.js";
import { h } from "./dom.js";
import { render } from "./render.js";
import { button, foreign, time } from "./widgets.js";

/** @import { Message } from "../model/message.js" */

export class NoteFold {
  element = h("article", { class: "message note", tabindex: -1 });
  /** @type {undefined} */
  attachment;
  /** @type {Message[]} */
  #notes = [];
  #unfolded;
  #onToggle;

  /**
   * @param {Set<string>} unfolded The keys of notes. It outlives a row whose run grows at its start.
   * @param {(row: HTMLElement) => void} onToggle
   */
  constructor(unfolded, onToggle) {
    this.#unfolded = unfolded;
    this.#onToggle = onToggle;
  }

  get isUnfolded() {
    return this.#notes.some(({ key }) => this.#unfolded.has(key));
  }

  /** The last note that has been seen with this row. */
  get message() {
    return this.#notes[this.isUnfolded ? 0 : this.#notes.length - 1];
  }

  /**
   * @param {import("../model/model.js").Model} model
   * @param {import("../model/conversation.js").Conversation} conversation
   * @param {Message[]} notes
   */
  draw(model, conversation, notes) {
    this.#notes = notes;
    this.element.dataset.seq = String(this.message.seq);
    const { atMs } = notes[notes.length - 1];
    const changes = notes.map(({ senderKey, senderName, text }) => ({
      by: model.nameOf(conversation, senderKey, senderName),
      text,
    }));
    const { isUnfolded } = this;
    const props = {
      words: notesInWords(changes),
      atMs,
      isUnfolded,
      count: notes.length,
      click: (isUnfolded || isAbridged(changes)) && (() => this.#toggle()),
    };
    render(this.element, props, ({ words, atMs, isUnfolded, count, click }) => {
      const attributes = {
        class: "link-button",
        name: "fold",
        "aria-expanded": String(isUnfolded),
      };
      const toggle =
        click && button(`${isUnfolded ? "Hide" : "Show"} all ${count}`, click, attributes);
      return [h("p", {}, foreign(words), " · ", time(atMs, "clock"), " ", toggle)];
    });
  }

  #toggle() {
    const { isUnfolded } = this;
    for (const { key } of this.#notes) {
      if (isUnfolded) this.#unfolded.delete(key);
      else this.#unfolded.add(key);
    }
    this.#onToggle(this.element);
  }
}
