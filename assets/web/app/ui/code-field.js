// The field for a code of the user's second factor: from their app, or a recovery code.

import { touch } from "./dom.js";
import { button, field, verbatimInput } from "./widgets.js";

/** @param {import("./dom.js").Attributes} attributes */
export const codeInput = (attributes) =>
  verbatimInput({
    autocomplete: "one-time-code",
    inputmode: "numeric",
    pattern: ".*\\S.*",
    required: true,
    ...attributes,
  });

export function codeField(label = "Code", autofocus = true) {
  const input = codeInput({ name: "code", autofocus });
  const element = field(label, input, "From your authenticator app, or a recovery code.");
  // A phone's number pad lacks the letters of recovery codes.
  const showLetters = () => {
    input.inputMode = "text";
    input.blur();
    input.focus();
  };
  if (touch.matches)
    element.append(button("Type a recovery code", showLetters, { class: "link-button" }));
  return { input, element };
}
