// A room's members and topic, and the user's own part in it.

import { invite, leavingWarning, loadMembers, namesIn } from "../../model/members.js";
import { userKey } from "../../protocol/bytes.js";
import { Notify, Role } from "../../protocol/codes.js";
import { rank } from "../../text/names.js";
import { h, update } from "../dom.js";
import { avatar, button, counted, field, foreign, verbatimInput } from "../widgets.js";
import { confirm, form, openDialog, submit } from "./dialog.js";

/** @import { Member } from "../../generated.js" */

const MOST_SHOWN = 200;
const LEVELS = {
  [Notify.MENTIONS]: "Mentions and replies",
  [Notify.ALL]: "Every message",
  [Notify.NOTHING]: "Nothing",
};
const ROLES = {
  [Role.INVITED]: "invited",
  [Role.MODERATOR]: "moderator",
  [Role.OWNER]: "owner",
  [Role.BANNED]: "banned",
};

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../../model/conversation.js").Conversation} conversation
 * @param {import("../navigation.js").Navigation} navigation
 */
export function showRoom(chat, conversation, navigation) {
  const { model } = chat;
  const { id, title, room } = conversation;
  if (!model || !room) return;
  /** @type {Member[]} */
  let members = [];

  const load = async () => {
    members = await loadMembers(chat, conversation);
    chat.onChange();
  };
  const topic = h("input", { name: "topic", value: room.topic, autocomplete: "off" });
  const setTopic = () =>
    chat.changeRoom(id, { topic: topic.value.trim(), version: conversation.room?.version });
  const options = Object.entries(LEVELS).map(([value, label]) =>
    h("option", { value, selected: Number(value) === room.notify }, label),
  );
  const level = h("select", { name: "notify" }, ...options);
  level.addEventListener("change", () =>
    dialog.attempt(() => chat.changeRoom(id, { notify: Number(level.value) })),
  );
  const guest = verbatimInput({ name: "guest", required: true });
  const inviteTyped = async () => {
    const typed = guest.value;
    await invite(chat, conversation, namesIn(typed));
    guest.value = guest.value.replace(typed, "");
    await load();
  };
  const leave = async () => {
    const details =
      (await leavingWarning(chat, conversation)) || "You can join it again at any time.";
    if (!(await confirm(`Leave ${title}?`, details, "Leave"))) return;
    await chat.changeRoom(id, { role: { role: Role.NONE } });
    dialog.close();
  };
  const filter = verbatimInput({
    name: "filter",
    "data-typing": true,
    "aria-label": "Find a member",
    placeholder: "Find a member",
    input: () => chat.onChange(),
  });
  /** @param {Member} member */
  const describe = ({ user, name, role }) => {
    const key = userKey(user);
    const isOnline = key === model.me || model.people.online.has(key);
    const fullName = model.people.byKey.get(key)?.fullName;
    const about = [fullName, ROLES[role], isOnline && "online"].filter(Boolean).join(" · ");
    return { user, name, about, isOnline, fit: rank(filter.value, name, fullName) };
  };
  /** @param {ReturnType<typeof describe>} member */
  const item = ({ user, name, about, isOnline }) => {
    const click = () => {
      dialog.close();
      if (user) navigation.open(model.direct(user, name).key);
    };
    return h(
      "li",
      {},
      h(
        "button",
        { type: "button", name, title: "Write to this member", click },
        avatar(name, isOnline),
        foreign(name, "name"),
        foreign(about, "faint"),
      ),
    );
  };

  const heading = h("h3");
  const list = h("ul", { class: "choices" });
  const dialog = openDialog(title, [
    form(() => dialog.finish(setTopic), field("Topic", topic), submit("Set topic")),
    field("Notify me of", level),
    form(() => dialog.attempt(inviteTyped), field("Invite by name", guest), submit("Invite")),
    heading,
    filter,
    list,
    button("Leave this room", () => dialog.attempt(leave)),
  ]);
  dialog.follow(() => {
    const all = members.map(describe);
    const found = all.filter(({ fit }) => fit > 0);
    found.sort(
      (a, b) =>
        b.fit - a.fit || Number(b.isOnline) - Number(a.isOnline) || (a.name < b.name ? -1 : 1),
    );
    const online =
      model.people.onlineInRoom.get(id ?? 0n) ?? all.filter((one) => one.isOnline).length;
    const text = `${counted(conversation.room?.members ?? 0, "member")}, ${online} online`;
    update(heading, [text], () => [text]);
    const shown = found.slice(0, MOST_SHOWN);
    const more = found.length - shown.length;
    update(list, [more, ...shown.map(({ name, about }) => `${name} ${about}`)], () => [
      ...shown.map(item),
      more > 0 && h("li", { class: "faint" }, `and ${more.toLocaleString()} more: type a name`),
    ]);
  });
  void dialog.attempt(load);
}
