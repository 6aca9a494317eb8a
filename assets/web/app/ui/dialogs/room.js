// The dialog of a room, with a tab for each of its panels.

import { actingRole } from "../../model/room-rights.js";
import { Roster } from "../../model/roster.js";
import { Role, disconnected, explain } from "../../protocol/codes.js";
import { arrange, h } from "../dom.js";
import { warn } from "../notices.js";
import { render } from "../render.js";
import { aboutPanel } from "../room/about.js";
import { membersPanel } from "../room/members.js";
import { settingsPanel } from "../room/settings.js";
import { button, foreign } from "../widgets.js";
import { closeDialogs, openDialog } from "./dialog.js";

/** @typedef {"About" | "Members" | "Settings"} Tab */

/** @param {{tabs: Tab[], chosen: Tab, choose: (tab: Tab) => void}} props */
const tabsView = ({ tabs, chosen, choose }) =>
  tabs.map((tab) =>
    button(tab, () => choose(tab), {
      class: undefined,
      role: "tab",
      tabindex: tab === chosen ? 0 : -1,
      "aria-selected": String(tab === chosen),
    }),
  );

/** @type {(list: HTMLElement, event: KeyboardEvent) => void} */
function onTabKey(list, event) {
  const tabs = [...list.querySelectorAll("button")];
  const at = tabs.findIndex((tab) => tab === event.target);
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: -1 }[event.key];
  if (to === undefined || event.altKey) return;
  event.preventDefault();
  const tab = tabs.at(to % tabs.length);
  tab?.focus();
  tab?.click();
}

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../../model/conversation.js").Conversation} conversation
 * @param {import("../navigation.js").Navigation} navigation
 * @param {Tab} chosen
 */
export function showRoom(chat, conversation, navigation, chosen = "Members") {
  const { model } = chat;
  if (!model || !conversation.room) return warn(explain(disconnected()));
  const list = h("div", { role: "tablist" });
  list.addEventListener("keydown", (event) => onTabKey(list, event));
  const content = h("div", { role: "tabpanel" });
  const { element, attempt, follow } = openDialog(conversation.title, [list, content], "room");
  const [heading] = element.querySelectorAll("h2");
  const roster = new Roster(chat, conversation);
  model.watchers.add(roster.onPush);
  element.addEventListener("close", () => model.watchers.delete(roster.onPush));
  const context = { chat, model, conversation, roster, navigation, attempt };
  const panels = {
    About: aboutPanel(context),
    Members: membersPanel(context),
    Settings: settingsPanel(context),
  };
  /** @param {Tab} tab */
  const choose = (tab) => {
    chosen = tab;
    content.scrollTop = 0;
    draw();
  };
  const draw = () => {
    if (!element.open) return;
    // The dialogs above this one are about the same room.
    if (model.conversations.get(conversation.key) !== conversation) return closeDialogs();
    void roster.refresh();
    /** @type {Tab[]} */
    const tabs = ["About", "Members"];
    if (actingRole(conversation) >= Role.MODERATOR) tabs.push("Settings");
    if (!tabs.includes(chosen)) chosen = "About";
    element.ariaLabel = conversation.title;
    content.ariaLabel = chosen;
    render(heading, { title: conversation.title }, ({ title }) => [foreign(title)]);
    render(list, { tabs, chosen, choose }, tabsView);
    arrange(content, [panels[chosen].element]);
    panels[chosen].draw();
  };
  follow(draw);
}
