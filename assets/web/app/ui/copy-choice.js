// The switch for the saved copy, at the login and in the account.

import { h } from "./dom.js";

export function copyChoice() {
  const input = h("input", { type: "checkbox", name: "keeps-copy", checked: true });
  const text = h(
    "span",
    {},
    "Save recent messages in this browser",
    h("small", {}, "To read them when no server answers. Turn this off on a shared computer."),
  );
  return { input, element: h("label", { class: "check explained" }, input, text) };
}
