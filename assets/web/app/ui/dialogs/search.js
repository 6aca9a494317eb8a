// Searches all conversations and public rooms. It opens as it was left.

import { Search } from "../../model/search.js";
import { h, touch } from "../dom.js";
import { render } from "../render.js";
import { counted, verbatimInput } from "../widgets.js";
import { form, openDialog, submit } from "./dialog.js";
import { moveInResults, resultItem, resultProps } from "./results.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Model } from "../../model/model.js" */
/** @import { Navigation } from "../navigation.js" */

const HINT =
  'Narrow it down with "exact words", word:INC-42 for a whole word, from:bob, in:#ops, after:2h ' +
  "or before:2026-12-24. Exclude with -from:bob or -in:#alerts.";

/** @type {WeakMap<Model, {search: Search, scrollTop: number, visited: string}>} */
const byLogin = new WeakMap();

/** @param {Search} search */
function summaryOf({ state, results, isLocal, isJoinedOnly }) {
  if (state === "none") return HINT;
  if (state === "running") return "Searching…";
  const more = state === "more" ? " These are the newest; add words or before: for others." : "";
  const local = isLocal ? " Only the messages saved in this browser were searched." : "";
  const joined = isJoinedOnly ? " This server cannot search rooms that you have not joined." : "";
  return `${counted(results.length, "message")} found.${more}${local}${joined}`;
}

/** A line must not break at the hyphen of a condition. @param {{text: string}} props */
const summaryView = ({ text }) =>
  text
    .split(/(\S+:\S+)/)
    .map((part, at) => (at % 2 ? h("span", { class: "condition" }, part) : part));

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 */
export function showSearch(chat, navigation, query = "") {
  const { model } = chat;
  if (!model) return;
  const kept = byLogin.get(model) ?? { search: new Search(chat), scrollTop: 0, visited: "" };
  byLogin.set(model, kept);
  const { search } = kept;
  const input = verbatimInput({
    name: "search",
    // A field of the type "search" would keep Escape from closing the dialog.
    role: "searchbox",
    enterkeyhint: "search",
    value: query || search.typed,
    "aria-label": "Words to find",
    placeholder: "Words to find",
    required: true,
    "data-typing": true,
    // A phone's keyboard would cover the results.
    autofocus: !touch.matches || search.results.length === 0,
  });
  const summary = h("p", { class: "faint", role: "status" });
  const list = h("ul", { class: "results" });
  const run = () => {
    kept.scrollTop = list.scrollTop = 0;
    kept.visited = "";
    void dialog.attempt(() => search.run(input.value));
  };
  /** @type {(name: "wholeWords" | "hideBots", label: string) => HTMLElement} */
  const option = (name, label) => {
    const change = () => {
      search[name] = box.checked;
      if (input.value.trim()) run();
    };
    const box = h("input", { type: "checkbox", name: label, checked: search[name], change });
    return h("label", { class: "check" }, box, label);
  };
  const options = h(
    "div",
    { class: "search-options" },
    option("wholeWords", "Whole words"),
    option("hideBots", "Hide bots"),
  );
  const dialog = openDialog(
    "Search",
    [form(run, input, submit("Search"), options), summary, list],
    "tall search",
  );
  dialog.element.addEventListener("keydown", (event) => moveInResults(list, input, event));
  list.addEventListener("scroll", () => dialog.element.open && (kept.scrollTop = list.scrollTop));
  if (query) run();
  else void search.verify();
  dialog.follow(() => {
    const items = search.results.map(({ conversation, message, pieces }) => {
      const open = () => {
        Object.assign(kept, { visited: message.key, scrollTop: list.scrollTop });
        dialog.close();
        navigation.open(conversation.key, message.seq);
      };
      const isCurrent = message.key === kept.visited;
      return { ...resultProps(model, conversation, message, open, pieces), isCurrent };
    });
    render(list, { items }, ({ items }) => items.map(resultItem));
    render(summary, { text: summaryOf(search) }, summaryView);
  });
  list.scrollTop = kept.scrollTop;
  if (!query && input.autofocus) input.select();
}
