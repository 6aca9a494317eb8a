// The user's mentions and the replies to them, from all rooms.

import { seeMentions } from "../../model/marks.js";
import { Mentions } from "../../model/mentions.js";
import { h } from "../dom.js";
import { iconButton } from "../icons.js";
import { render } from "../render.js";
import { button, foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";
import { moveInResults, resultItem, resultProps } from "./results.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Model } from "../../model/model.js" */

const STEP = 20;
const MOST = 100;
/** The next mention takes the place of a dismissed one, where a double click would dismiss it too. */
const DOUBLE_CLICK_MS = 400;
/** Servers do not report what retention removes, so the messages are kept only this long. */
const KEPT_MS = 5 * 60_000;

/** The user comes back to the list after each mention. @type {WeakMap<Model, {mentions: Mentions, forget: () => void}>} */
const kept = new WeakMap();

/** @param {Chat} chat @param {Model} model */
function keep(chat, model) {
  const mentions = new Mentions(model, { request: chat.read, onChange: () => chat.onChange() });
  const over = new AbortController();
  const forget = () => {
    over.abort();
    clearTimeout(timer);
    model.watchers.delete(mentions.onPush);
    kept.delete(model);
    chat.onChange();
  };
  const timer = setTimeout(forget, KEPT_MS);
  // Changes are pushed only while there is a session.
  void chat.client.nextSession(over.signal).then(forget);
  model.watchers.add(mentions.onPush);
  kept.set(model, { mentions, forget });
  return { mentions, forget };
}

/** @typedef {ReturnType<typeof resultProps> & {dismiss: false | (() => void)}} Result */

/** @param {Result} result */
function mentionItem(result) {
  const item = resultItem(result);
  if (result.dismiss) item.append(iconButton("check", "Mark as read", result.dismiss));
  return item;
}

/** @param {{title: string, results: Result[]}} props */
const groupView = ({ title, results }) => [
  h("h3", {}, title),
  h("ul", { class: "results" }, ...results.map(mentionItem)),
];

/**
 * @param {Chat} chat
 * @param {ReturnType<Mentions["first"]>} state
 */
function summaryOf(chat, { entries, isLoading, hasMore, problem }) {
  if (isLoading) return "Loading…";
  if (!chat.status.server) return "No server answers, so some may be missing.";
  if (problem) return `Some are missing. ${problem}`;
  const overflowing = [...(chat.model?.conversations.values() ?? [])]
    .filter(({ details }) => details?.hasUnlistedMentions)
    .map(({ title }) => title);
  if (overflowing.length > 0)
    return `Too many unread mentions to list in ${overflowing.join(", ")}. The oldest may be missing.`;
  if (entries.length === 0)
    return "Mentions, replies to you and replies in threads that you follow appear here.";
  return hasMore && entries.length >= MOST
    ? `These are the last ${MOST}. Search finds others.`
    : "";
}

/**
 * @param {Chat} chat
 * @param {import("../navigation.js").Navigation} navigation
 */
export function showMentions(chat, navigation) {
  const { model } = chat;
  if (!model) return;
  let count = STEP;
  const unread = h("div", { class: "fresh" });
  const read = h("div");
  const list = h("div", { tabindex: -1, autofocus: true }, unread, read);
  const summary = h("p", { class: "faint", role: "status" });
  const retry = button("Try again", () => kept.get(model)?.forget());
  const more = button("Show older", () => {
    count += STEP;
    chat.onChange();
  });
  let dismissedAt = -Infinity;
  /** @type {(conversation: Conversation, seq: bigint) => void} */
  const dismiss = (conversation, seq) => {
    if (performance.now() - dismissedAt < DOUBLE_CLICK_MS) return;
    dismissedAt = performance.now();
    seeMentions(chat, conversation, seq, seq);
    list.focus({ preventScroll: true });
  };
  const dialog = openDialog("Mentions and replies", [list, summary, retry, more], "tall inbox");
  dialog.element.addEventListener("keydown", (event) => moveInResults(list, list, event));
  dialog.follow(() => {
    const state = (kept.get(model) ?? keep(chat, model)).mentions.first(count);
    for (const group of [unread, read]) {
      const results = state.entries
        .filter(({ isUnread }) => isUnread === (group === unread))
        .map(({ conversation, message, seq }) => ({
          ...resultProps(model, conversation, message, () =>
            navigation.open(conversation.key, seq),
          ),
          dismiss: conversation.unseenMentions.includes(seq) && (() => dismiss(conversation, seq)),
        }));
      group.hidden = results.length === 0;
      render(group, { title: group === unread ? "Unread" : "Read", results }, groupView);
    }
    render(summary, { text: summaryOf(chat, state) }, ({ text }) => [foreign(text)]);
    retry.hidden = !state.problem || !chat.status.server;
    more.hidden = !state.hasMore || count >= MOST;
  });
}
