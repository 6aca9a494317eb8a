// The fields for choosing a password. Only an administrator can replace a mistyped one.

import { preparedPassword } from "../text/password.js";
import { weakness } from "../text/weak-password.js";
import { h } from "./dom.js";
import { field, verbatimInput } from "./widgets.js";

/** Servers accept shorter ones, which scripts may use. */
const LEAST_CHARACTERS = 8;

export class NewPassword {
  #inputs;
  #userName;
  /** Missing before the login, when the cluster's policy is unknown. @type {number | undefined} */
  #least;
  #hint = h("small", { "aria-live": "polite" });
  #show = h("input", { name: "show", type: "checkbox", change: () => this.#setType() });

  /**
   * @param {string} label
   * @param {string} name
   * @param {() => string} [userName]
   */
  constructor(label, name, userName = () => "") {
    this.#userName = userName;
    const attributes = { autocomplete: "new-password", required: true };
    this.#inputs = [name, "repeated"].map((name) => verbatimInput({ name, ...attributes }));
    this.#setType();
    const [first, repeated] = this.#inputs;
    for (const input of this.#inputs) input.addEventListener("input", () => this.#drawHint());
    this.#drawHint();
    const firstField = field(label, first);
    firstField.append(this.#hint);
    this.fields = [
      firstField,
      field("Repeat the password", repeated),
      h("label", { class: "check" }, this.#show, "Show the password"),
    ];
  }

  /** @param {number} least The cluster's minimum length. */
  setPolicy(least) {
    this.#least = Math.max(least, LEAST_CHARACTERS);
    this.#drawHint();
  }

  /** Throws if the user must correct it. Otherwise hides it, so that nothing takes it for text. */
  read() {
    const [password, repeated] = this.#inputs.map(({ value }) => preparedPassword(value));
    const least = this.#least ?? LEAST_CHARACTERS;
    if ([...password].length < least) {
      const caveat = this.#least ? "" : ", or more if your administrator requires it";
      throw new Error(`this password is too short: use at least ${least} characters${caveat}`);
    }
    if (password !== repeated) throw new Error("the two passwords differ: type them again");
    this.#hide();
    return password;
  }

  clear() {
    for (const input of this.#inputs) input.value = "";
    this.#drawHint();
    this.#hide();
  }

  #drawHint() {
    const { value } = this.#inputs[0];
    const reason = [...value].length >= LEAST_CHARACTERS && weakness(value, this.#userName());
    const advice = "Four unrelated words are hard to guess.";
    const rule = this.#least ? `At least ${this.#least} characters.` : advice;
    const text = reason ? `This password is weak: ${reason}. ${advice}` : rule;
    this.#hint.classList.toggle("weak", Boolean(reason));
    // A screen reader would repeat the text at each key.
    if (this.#hint.textContent !== text) this.#hint.textContent = text;
  }

  #hide() {
    this.#show.checked = false;
    this.#setType();
  }

  #setType() {
    for (const input of this.#inputs) input.type = this.#show.checked ? "text" : "password";
  }
}
