// Searches all conversations.

import { messagesOf } from "../../model/message.js";
import { printable } from "../../text/printable.js";
import { parseSearch } from "../../text/search.js";
import { fill, h } from "../dom.js";
import { counted, verbatimInput } from "../widgets.js";
import { form, openDialog, submit } from "./dialog.js";
import { resultItem } from "./results.js";

/** @import { Run } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Navigation } from "../navigation.js" */

const MOST = 100;
const BEFORE_MATCH = 60;
const AFTER_MATCH = 200;

/**
 * The part of a text around the first word that is found in it as it was typed.
 * @param {string} text
 * @param {string[]} words
 */
function aroundMatch(text, words) {
  const line = printable(text.replace(/\s+/g, " "));
  const found =
    words.length > 0 &&
    new RegExp(
      words.map((word) => word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")).join("|"),
      "i",
    ).exec(line);
  if (!found) return [line.slice(0, AFTER_MATCH)];
  const start = Math.max(found.index - BEFORE_MATCH, 0);
  const end = found.index + found[0].length;
  return [
    (start > 0 ? "…" : "") + line.slice(start, found.index),
    h("mark", {}, found[0]),
    line.slice(end, end + AFTER_MATCH),
  ];
}

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 */
export function showSearch(chat, navigation, query = "") {
  const input = verbatimInput({
    name: "search",
    // A field of the type "search" would keep Escape from closing the dialog.
    role: "searchbox",
    enterkeyhint: "search",
    value: query,
    "aria-label": "Words to find",
    placeholder: "Words to find",
    required: true,
    autofocus: true,
  });
  const summary = h(
    "p",
    { class: "faint", role: "status" },
    'Narrow it down with "exact words", from:bob, in:#ops, after:2h or before:2026-12-24.',
  );
  const list = h("ul", { class: "results" });
  /** @type {Map<HTMLElement, {conversation: Conversation, key: string}>} */
  const shown = new Map();
  let searches = 0;

  /** @param {Run} run @param {string[]} words */
  const add = (run, words) => {
    const { model } = chat;
    const conversation = model?.byId(run.conversation);
    if (!model || !conversation) return;
    for (const message of messagesOf([run])) {
      const open = () => {
        dialog.close();
        navigation.open(conversation.key, message.seq);
      };
      const item = resultItem(model, conversation, message, open, aroundMatch(message.text, words));
      shown.set(list.appendChild(item), { conversation, key: message.key });
    }
  };
  const run = async () => {
    const own = ++searches;
    const search = { ...parseSearch(input.value, Date.now()), limit: MOST };
    shown.clear();
    fill(list);
    fill(summary, "Searching…");
    try {
      const { searched } = await chat.client.request({ search }, ({ matches }) => {
        if (own === searches) matches?.runs.forEach((one) => add(one, search.words));
      });
      const more = searched?.more ? " These are the newest; add words or before: for others." : "";
      if (own === searches)
        fill(summary, `${counted(list.children.length, "message")} found.${more}`);
    } catch (error) {
      if (own !== searches) return;
      fill(summary);
      throw error;
    }
  };
  const dialog = openDialog(
    "Search",
    [form(() => dialog.attempt(run), input, submit("Search")), summary, list],
    "tall",
  );
  if (query) void dialog.attempt(run);
  dialog.follow(() => {
    for (const [item, { conversation, key }] of shown) {
      if (chat.model?.deleted.has(key) || chat.model?.find(conversation.key) !== conversation)
        item.remove();
    }
  });
}
