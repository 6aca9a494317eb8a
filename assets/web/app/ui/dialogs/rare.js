// Opens the dialogs of rare-part.js. Until that has loaded, another dialog takes the keys for them.

import { rarePart } from "../../parts.js";
import { h, touch } from "../dom.js";
import { drawLoading } from "../loading.js";
import { currentField } from "../typing.js";
import { field, verbatimInput } from "../widgets.js";
import { form, openDialog } from "./dialog.js";

/** @param {(dialogs: typeof import("../../rare-part.js")) => void} show */
export function openRare(show) {
  if (rarePart.exports) show(rarePart.exports);
  else void waitAndOpen(show);
}

/** @param {Parameters<typeof openRare>[0]} show */
async function waitAndOpen(show) {
  let isSubmitted = false;
  const state = h("div");
  const input = verbatimInput({ name: "early", "data-typing": true, autofocus: !touch.matches });
  const early = form(() => (isSubmitted = true), field("You can type already", input));
  const dialog = openDialog("One moment", [state, early], "small");
  dialog.follow(() => drawLoading(state, rarePart));
  let isShown = false;
  await dialog.finish(
    () => rarePart.load(),
    (dialogs) => {
      show(dialogs);
      isShown = true;
    },
  );
  // An Enter that was meant for a dialog must not send a message.
  const target = currentField();
  if (isShown && isSubmitted && target?.closest("dialog")) target.form?.requestSubmit();
}
