// The second step of a login: it asks for a code, or first sets up the second factor.

import { rarePart } from "../parts.js";
import { codeField } from "./code-field.js";
import { h, touch } from "./dom.js";
import { drawLoading } from "./loading.js";

export class FactorStep {
  #heading;
  #explanation;
  #loading = h("div");
  /**
   * Missing while the part for an enrolment loads.
   * @type {{input: HTMLInputElement, element: HTMLElement} | undefined}
   */
  #field;

  /** @param {import("../generated.js").FactorOffer} [offer] The factor to set up. */
  constructor(offer) {
    this.offer = offer;
    this.#heading = h("h1", { tabindex: -1 }, offer ? "Set up a second factor" : "Enter your code");
    const text = offer
      ? "Your administrator requires a code from your phone whenever you add a device."
      : "If you have lost both your app and your recovery codes, ask your administrator.";
    this.#explanation = h("p", { class: "faint" }, text);
  }

  /** Returns the content of the form. */
  draw() {
    if (!this.offer)
      return [this.#heading, (this.#field ??= codeField()).element, this.#explanation];
    this.#field ??= rarePart.exports?.enrolmentFields(this.offer);
    if (!this.#field) drawLoading(this.#loading, rarePart);
    return [this.#heading, this.#explanation, this.#field?.element ?? this.#loading];
  }

  /** On a phone, the keyboard would cover the instructions of an enrolment. */
  focus() {
    const input = this.offer && touch.matches ? undefined : this.#field?.input;
    (input ?? this.#heading).focus({ preventScroll: true });
  }

  /** Also selects the code, so that the next one replaces it. */
  read() {
    const input = this.#field?.input;
    input?.focus();
    input?.select();
    return input && { code: input.value, seed: this.offer?.seed };
  }
}
