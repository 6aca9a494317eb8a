// Confirms an action whose result cannot be seen.

import { explain } from "../protocol/codes.js";
import { h, openDialogs } from "./dom.js";
import { foreign } from "./widgets.js";

const LEAST_MS = 2000;
const MS_PER_CHARACTER = 60;

/** @param {string} text */
export function toast(text) {
  document.querySelector(".toast")?.remove();
  const element = h("div", { class: "toast", role: "alert" }, foreign(text));
  // An open dialog covers all that is outside it, also for screen readers.
  const show = () => {
    const dialog = openDialogs().at(-1);
    (dialog ?? document.body).append(element);
    dialog?.addEventListener("close", () => element.parentNode && show());
  };
  show();
  setTimeout(() => element.remove(), Math.max(LEAST_MS, MS_PER_CHARACTER * text.length));
}

/**
 * Safari allows this only within a gesture, so a text that takes time is given as a promise.
 * @param {string | Promise<string>} text
 * @param {string} done
 */
export async function copyText(text, done = "Copied") {
  const type = "text/plain";
  try {
    if (typeof text === "string") await navigator.clipboard.writeText(text);
    else if (!window.ClipboardItem) await navigator.clipboard.writeText(await text);
    else {
      const blob = text.then((text) => new Blob([text], { type }));
      await navigator.clipboard.write([new ClipboardItem({ [type]: blob })]);
    }
    toast(done);
  } catch {
    const refusal = "Nothing was copied. Allow this site to use the clipboard, and try again.";
    toast(await Promise.resolve(text).then(() => refusal, explain));
  }
}
