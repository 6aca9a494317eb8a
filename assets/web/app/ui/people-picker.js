// A field for several people: a search by name, and a chip for each choice.

import { bestNames } from "../commands/offers.js";
import { LIST_SEPARATOR, inviteesIn } from "../model/invitees.js";
import { explain } from "../protocol/codes.js";
import { h, isComposing } from "./dom.js";
import { iconButton } from "./icons.js";
import { OfferList } from "./offer-list.js";
import { render } from "./render.js";
import { avatar, foreign, verbatimInput } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Invitee } from "../model/invitees.js" */

const MOST = 200;

/** @param {Invitee & {fullName?: string, remove: () => void}} props */
const personChip = ({ name, fullName, problem, remove }) =>
  h(
    "span",
    { class: problem ? "person-chip refusal" : "person-chip" },
    !problem && avatar(name),
    foreign(fullName ? `${fullName} (${name})` : name),
    iconButton("close", `Remove ${name}`, remove),
  );

export class PeoplePicker {
  onChange = () => {};
  /** @type {Invitee[]} */
  chosen = [];
  input = verbatimInput({
    id: `people-${crypto.randomUUID()}`,
    name: "guest",
    placeholder: "Type a name, or paste a list",
  });
  #chat;
  #suggests;
  #list = new OfferList(this.input, "People", ({ text }) => this.#add(text));
  #chips = h("div", { class: "person-chips" });
  #problems = h("div", { class: "problem", role: "alert" });
  /** The refusals of the last attempt, by name. @type {Map<string, string>} */
  #failures = new Map();
  #isFull = false;

  /**
   * @param {Chat} chat
   * @param {string} label
   * @param {boolean} [suggests] Lists people before anything is typed.
   */
  constructor(chat, label, suggests = false) {
    const { input } = this;
    this.#chat = chat;
    this.#suggests = suggests;
    this.element = h(
      "div",
      { class: "people-picker" },
      h("label", { for: input.id }, label),
      h("div", { class: "people-field" }, this.#chips, input),
      this.#problems,
      this.#list.element,
    );
    input.addEventListener("input", () => {
      if (LIST_SEPARATOR.test(input.value)) this.#add(input.value);
      else this.#offer();
    });
    input.addEventListener("keydown", (event) => this.#onKey(event));
    input.addEventListener("paste", (event) => this.#onPaste(event));
    this.#offer();
  }

  /** Turns the typed rest into chips. Returns false if they do not fit. */
  commit() {
    this.#add(this.input.value);
    return !this.#isFull;
  }

  /**
   * Runs an action for all at once, and shows each failure. Returns the others' results by name.
   * @template T
   * @param {(name: string) => Promise<T>} action
   */
  async tryEach(action) {
    /** @type {Map<string, T>} */
    const results = new Map();
    const names = this.chosen.filter(({ problem }) => !problem).map(({ name }) => name);
    const outcomes = await Promise.allSettled(names.map(action));
    this.#failures.clear();
    for (const [at, outcome] of outcomes.entries()) {
      if (outcome.status === "fulfilled") results.set(names[at], outcome.value);
      else this.#failures.set(names[at], explain(outcome.reason));
    }
    this.#draw();
    return results;
  }

  /** @param {string[]} names */
  remove(names) {
    this.chosen = this.chosen.filter(({ name }) => !names.includes(name));
    for (const name of names) this.#failures.delete(name);
    this.#draw();
  }

  /** @param {string} text */
  #add(text) {
    const added = inviteesIn(text, this.#chat.model?.people.active ?? []);
    const all = new Map([...this.chosen, ...added].map((one) => [one.name, one]));
    this.#isFull = all.size > MOST;
    if (!this.#isFull) this.chosen = [...all.values()];
    this.input.value = this.#isFull ? text.split(LIST_SEPARATOR).join(",") : "";
    this.#draw();
    this.#chips.scrollTop = this.#chips.scrollHeight;
  }

  #offer() {
    const { model } = this.#chat;
    const typed = this.input.value.trim();
    if (!model || !(typed || this.#suggests)) return this.#list.show([]);
    const direct = [...model.conversations.values()].filter(({ isRoom }) => !isRoom);
    const lastAt = new Map(direct.map(({ title, lastAtMs }) => [title, lastAtMs]));
    const guests = [...lastAt.keys()].filter((name) => name.includes("@"));
    const taken = new Set([model.myName, ...this.chosen.map(({ name }) => name)]);
    const people = model.people.active.filter(({ bot }) => typed || !bot);
    const candidates = [...people, ...guests.map((name) => ({ name }))]
      .filter(({ name }) => !taken.has(name))
      .map((one) => ({ ...one, recency: lastAt.get(one.name) }));
    this.#list.show(bestNames(typed, candidates), typed !== "" && !taken.has(typed.toLowerCase()));
  }

  #draw() {
    const chips = this.chosen.map(({ name, problem = this.#failures.get(name) }) => ({
      name,
      problem,
      fullName: this.#chat.model?.people.named(name)?.fullName,
      remove: () => {
        this.input.focus();
        this.remove([name]);
      },
    }));
    const lines = chips.flatMap(({ name, problem }) => {
      if (!problem) return [];
      return problem.startsWith(`“${name}”`) ? problem : `${name}: ${problem}`;
    });
    if (this.#isFull) lines.push(`Choose at most ${MOST} people at a time.`);
    render(this.#chips, { chips }, ({ chips }) => chips.map(personChip));
    render(this.#problems, { lines }, ({ lines }) =>
      lines.map((line) => h("p", {}, foreign(line))),
    );
    this.#offer();
    this.onChange();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { key } = event;
    const { value } = this.input;
    const last = this.chosen.at(-1);
    if (isComposing(event) || (key === "Tab" && !value)) return;
    if (this.#list.onKey(event)) event.stopPropagation();
    else if (key === "Enter" && value.trim()) this.commit();
    else if (key === "Backspace" && !value && last && !event.repeat) this.#takeBack(last);
    else return;
    event.preventDefault();
  }

  /** A marked name returns to the input, to be corrected. @param {Invitee} invitee */
  #takeBack({ name, problem }) {
    if (problem || this.#failures.has(name)) this.input.value = name;
    this.remove([name]);
  }

  /** The browser would drop the line breaks between the names. @param {ClipboardEvent} event */
  #onPaste(event) {
    const { value, selectionStart, selectionEnd } = this.input;
    const text = event.clipboardData?.getData("text/plain") ?? "";
    if (!LIST_SEPARATOR.test(text)) return;
    event.preventDefault();
    this.#add(value.slice(0, selectionStart ?? 0) + text + value.slice(selectionEnd ?? 0));
  }
}
