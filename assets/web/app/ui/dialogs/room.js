// A room's members and topic, and the user's own part in it.

import { userKey } from "../../protocol/bytes.js";
import { Notify, Role } from "../../protocol/codes.js";
import { h, update } from "../dom.js";
import { avatar, button, counted, field, foreign, verbatimInput } from "../widgets.js";
import { confirm, form, openDialog, submit } from "./dialog.js";

/** @import { Member } from "../../generated.js" */

const LEVELS = {
  [Notify.MENTIONS]: "Mentions and replies",
  [Notify.EVERYTHING]: "Every message",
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
  const { model, client } = chat;
  const { id, title, room } = conversation;
  if (!model || !room) return;
  /** @type {Member[]} */
  let members = [];
  let hasMore = false;

  /** @param {Member[]} before */
  const load = async (before) => {
    const { memberList } = await client.request({
      members: { room: id, after: before.at(-1)?.user },
    });
    members = [...before, ...(memberList?.members ?? [])];
    hasMore = Boolean(memberList?.more);
    chat.onChange();
  };
  const topic = h("input", { name: "topic", value: room.topic, autocomplete: "off" });
  const setTopic = async () => {
    await chat.changeRoom(id, { topic: topic.value.trim(), version: conversation.room?.version });
    dialog.close();
  };
  const options = Object.entries(LEVELS).map(([value, label]) =>
    h("option", { value, selected: Number(value) === room.notify }, label),
  );
  const level = h("select", { name: "notify" }, ...options);
  level.addEventListener("change", () =>
    dialog.attempt(() => chat.changeRoom(id, { notify: Number(level.value) })),
  );
  const guest = verbatimInput({ name: "guest", required: true });
  const invite = async () => {
    const { found } = await client.request({
      lookup: { name: guest.value.trim().replace(/^@/, "") },
    });
    if (found?.user) await chat.changeRoom(id, { role: { user: found.user, role: Role.INVITED } });
    guest.value = "";
    await load([]);
  };
  const leave = async () => {
    const details = room.private
      ? "You need an invitation to come back."
      : "You can join it again at any time.";
    if (!(await confirm(`Leave ${title}?`, details, "Leave"))) return;
    await chat.changeRoom(id, { role: { role: Role.NONE } });
    dialog.close();
  };
  /** @param {Member} member */
  const item = ({ user, name, role }) => {
    const key = userKey(user);
    const isOnline = key === model.me || model.people.online.has(key);
    const click = () => {
      dialog.close();
      if (user) navigation.open(model.direct(user, name).key);
    };
    const about = [model.people.byKey.get(key)?.fullName, ROLES[role], isOnline && "online"]
      .filter(Boolean)
      .join(" · ");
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
    form(() => dialog.attempt(setTopic), field("Topic", topic), submit("Set topic")),
    field("Notify me of", level),
    form(() => dialog.attempt(invite), field("Invite by name", guest), submit("Invite")),
    heading,
    list,
    button("Leave this room", () => dialog.attempt(leave)),
  ]);
  dialog.follow(() => {
    const isOnline = (/** @type {Member} */ { user }) =>
      Number(userKey(user) === model.me || model.people.online.has(userKey(user)));
    const sorted = members.toSorted(
      (a, b) => isOnline(b) - isOnline(a) || (a.name < b.name ? -1 : 1),
    );
    const online = model.people.onlineInRoom.get(id ?? 0n) ?? sorted.filter(isOnline).length;
    const text = `${counted(conversation.room?.members ?? 0, "member")}, ${online} online`;
    update(heading, [text], () => [text]);
    update(
      list,
      sorted.map((member) => `${member.name} ${member.role} ${isOnline(member)}`),
      () => [
        ...sorted.map(item),
        hasMore &&
          h(
            "li",
            {},
            button("More members", () => dialog.attempt(() => load(members))),
          ),
      ],
    );
  });
  void dialog.attempt(() => load([]));
}
