// The user's mentions and the replies to them, from all rooms.

import { Mentions } from "../../model/mentions.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { button, foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";
import { moveInResults, resultItem, resultProps } from "./results.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Model } from "../../model/model.js" */

const STEP = 20;
const MOST = 100;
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

/** @param {{title: string, results: ReturnType<typeof resultProps>[]}} props */
const groupView = ({ title, results }) => [
  h("h3", {}, title),
  h("ul", { class: "results" }, ...results.map(resultItem)),
];

/**
 * @param {Chat} chat
 * @param {ReturnType<Mentions["first"]>} state
 */
function summaryOf(chat, { entries, isLoading, hasMore, problem }) {
  if (isLoading) return "Loading…";
  if (!chat.status.server) return "No server answers, so some may be missing.";
  if (problem) return `Some are missing. ${problem}`;
  if (entries.length === 0) return "Messages that mention you or reply to you appear here.";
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
  const dialog = openDialog("Mentions and replies", [list, summary, retry, more], "tall inbox");
  dialog.element.addEventListener("keydown", (event) => moveInResults(list, list, event));
  dialog.follow(() => {
    const state = (kept.get(model) ?? keep(chat, model)).mentions.first(count);
    for (const group of [unread, read]) {
      const results = state.entries
        .filter(({ isUnread }) => isUnread === (group === unread))
        .map(({ conversation, message, seq }) =>
          resultProps(model, conversation, message, () => navigation.open(conversation.key, seq)),
        );
      group.hidden = results.length === 0;
      render(group, { title: group === unread ? "Unread" : "Read", results }, groupView);
    }
    render(summary, { text: summaryOf(chat, state) }, ({ text }) => [foreign(text)]);
    retry.hidden = !state.problem || !chat.status.server;
    more.hidden = !state.hasMore || count >= MOST;
  });
}
