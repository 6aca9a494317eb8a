// Says why a part of the page is not there yet.

import { h } from "./dom.js";
import { render } from "./render.js";
import { button } from "./widgets.js";

const PROBLEMS = {
  failed: "This page's server has not sent all of it yet. Trying again…",
  replaced: "The server has another version of this page. Reload to go on; your drafts are kept.",
};

/**
 * @param {HTMLElement} element
 * @param {import("../parts.js").Part<unknown>} part
 */
export function drawLoading(element, { problem }) {
  render(element, { problem }, ({ problem }) => [
    h("p", { role: "status" }, problem ? PROBLEMS[problem] : "Loading…"),
    problem === "replaced" && button("Reload", () => location.reload()),
  ]);
}
