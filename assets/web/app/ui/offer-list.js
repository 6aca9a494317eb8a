// The completions for a field, which keeps the focus. Only a highlighted one is taken by Enter.

import { fill, h } from "./dom.js";
import { avatar, foreign } from "./widgets.js";

/** @import { Offer } from "../commands/offers.js" */

export class OfferList {
  #input;
  #accept;
  /** @type {Offer[]} */
  #offers = [];
  #highlighted = -1;

  /**
   * @param {HTMLElement} input
   * @param {string} label
   * @param {(offer: Offer) => void} accept
   */
  constructor(input, label, accept) {
    this.#input = input;
    this.#accept = accept;
    this.element = h("ul", {
      id: `offers-${crypto.randomUUID()}`,
      class: "completion",
      role: "listbox",
      "aria-label": label,
      tabindex: 0,
      hidden: true,
    });
    input.setAttribute("aria-autocomplete", "list");
    // The input keeps the focus, and a phone its keyboard.
    this.element.addEventListener("pointerdown", (event) => event.preventDefault());
    this.element.addEventListener("mousedown", (event) => event.preventDefault());
  }

  /** @param {Offer[]} offers */
  show(offers, highlightsFirst = false) {
    // Each key comes here, and scrolling makes the browser lay out the page.
    if (offers.length === 0 && this.#offers.length === 0) return;
    this.#offers = offers;
    this.element.hidden = offers.length === 0;
    const options = offers.map((offer, at) => {
      const { person, emoji, text, label = text, about = "" } = offer;
      return h(
        "li",
        { id: `${this.element.id}-${at}`, role: "option", click: () => this.#accept(offer) },
        person && avatar(person),
        emoji && h("span", { class: "glyph" }, emoji),
        foreign(label, "name"),
        foreign(about, "faint"),
      );
    });
    fill(this.element, ...options);
    this.element.scrollTop = 0;
    this.#highlight(highlightsFirst ? 0 : -1);
  }

  /** Returns whether the key was used. @param {KeyboardEvent} event */
  onKey({ key, shiftKey, ctrlKey, metaKey }) {
    const { length } = this.#offers;
    const at = this.#highlighted;
    if (length === 0 || shiftKey || ctrlKey || metaKey) return false;
    if (key === "Tab" || (key === "Enter" && at >= 0)) this.#accept(this.#offers[Math.max(at, 0)]);
    else if (key === "ArrowDown") this.#highlight((at + 1) % length);
    else if (key === "ArrowUp") this.#highlight((at > 0 ? at : length) - 1);
    else return false;
    return true;
  }

  /** @param {number} index */
  #highlight(index) {
    const options = [...this.element.children];
    this.#highlighted = index;
    options.forEach((option, at) => option.setAttribute("aria-selected", String(at === index)));
    options[index]?.scrollIntoView({ block: "nearest" });
    for (const [name, id] of [
      ["aria-controls", options.length > 0 ? this.element.id : ""],
      ["aria-activedescendant", options[index]?.id],
    ]) {
      if (id) this.#input.setAttribute(name, id);
      else this.#input.removeAttribute(name);
    }
  }
}
