// Chooses a reaction.

import { h } from "../dom.js";
import { button, field } from "../widgets.js";
import { form, openDialog, submit } from "./dialog.js";

const USUAL = [
  "👍",
  "✅",
  "👀",
  "❤️",
  "🎉",
  "😂",
  "🙏",
  "🔥",
  "🚀",
  "🤔",
  "😢",
  "👎",
  "⚠️",
  "🚨",
  "❌",
  "❓",
  "💯",
  "👏",
];

/** @param {(text: string) => unknown} onChoice */
export function chooseReaction(onChoice) {
  const choose = (/** @type {string} */ text) => {
    dialog.close();
    onChoice(text);
  };
  const buttons = USUAL.map((text, index) =>
    button(text, () => choose(text), { class: "emoji", autofocus: index === 0 }),
  );
  const other = h("input", {
    name: "reaction",
    required: true,
    // With `maxlength`, the beginning of a sentence would become a reaction.
    pattern: "\\s*\\S{1,20}\\s*",
    title: "One emoji, or one word of at most 20 letters",
    "data-typing": true,
    autocomplete: "off",
  });
  const own = form(
    () => choose(other.value.trim()),
    field("Another emoji, or a word", other),
    submit("React"),
  );
  const dialog = openDialog("React", [h("div", { class: "emojis" }, ...buttons), own], "small");
}
