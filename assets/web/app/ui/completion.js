// Offers names after an `@` in the input.

import { fill, h } from "./dom.js";
import { avatar, foreign } from "./widgets.js";

/** @import { Person } from "../generated.js" */

const MOST = 6;
const BEGUN = /(?:^|[\s(])@([\w.-]*)$/;

export class Completion {
  element = h("ul", {
    id: "completion",
    class: "completion",
    role: "listbox",
    "aria-label": "People",
    hidden: true,
  });
  #input;
  #people;
  /** @type {Person[]} */
  #offered = [];
  #index = 0;

  /**
   * @param {HTMLTextAreaElement} input
   * @param {() => Person[]} people
   */
  constructor(input, people) {
    this.#input = input;
    this.#people = people;
    input.setAttribute("aria-autocomplete", "list");
    input.addEventListener("input", () => this.#offer());
    input.addEventListener("blur", () => this.#show([]));
    // The input keeps the focus, and a phone its keyboard.
    this.element.addEventListener("pointerdown", (event) => event.preventDefault());
    this.element.addEventListener("mousedown", (event) => event.preventDefault());
  }

  /**
   * Returns whether the key was used.
   * @param {string} key
   */
  onKey(key) {
    const count = this.#offered.length;
    if (count === 0) return false;
    if (key === "Enter" || key === "Tab") this.#accept(this.#offered[this.#index]);
    else if (key === "ArrowDown") this.#show(this.#offered, (this.#index + 1) % count);
    else if (key === "ArrowUp") this.#show(this.#offered, (this.#index + count - 1) % count);
    else if (key === "Escape") this.#show([]);
    else return false;
    return true;
  }

  get #begun() {
    return BEGUN.exec(this.#input.value.slice(0, this.#input.selectionStart))?.[1].toLowerCase();
  }

  #offer() {
    const begun = this.#begun;
    const people = begun === undefined ? [] : this.#people();
    // Enter after a whole name sends the message.
    const isWhole =
      ["all", "here"].includes(begun ?? "") || people.some(({ name }) => name === begun);
    this.#show(
      isWhole ? [] : people.filter(({ name }) => name.startsWith(begun ?? "")).slice(0, MOST),
    );
  }

  /**
   * @param {Person[]} people
   * @param {number} [index]
   */
  #show(people, index = 0) {
    this.#offered = people;
    this.#index = index;
    this.element.hidden = people.length === 0;
    const options = people.map((person, at) => {
      const attributes = {
        id: `completion-${at}`,
        role: "option",
        "aria-selected": String(at === index),
        click: () => this.#accept(person),
      };
      return h(
        "li",
        attributes,
        avatar(person.name),
        person.name,
        foreign(person.fullName, "faint"),
      );
    });
    fill(this.element, ...options);
    for (const [name, id] of [
      ["aria-controls", this.element.id],
      ["aria-activedescendant", options[index]?.id],
    ]) {
      if (people.length > 0) this.#input.setAttribute(name, id);
      else this.#input.removeAttribute(name);
    }
  }

  /** @param {Person} person */
  #accept({ name }) {
    const end = this.#input.selectionStart;
    this.#input.setRangeText(`${name} `, end - (this.#begun?.length ?? 0), end, "end");
    this.#input.dispatchEvent(new Event("input"));
  }
}
