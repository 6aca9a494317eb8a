// Opens the group conversation with the chosen people, which the servers create if it is new.

import { findUser } from "../../model/members.js";
import { userKey } from "../../protocol/bytes.js";
import { Feature } from "../../protocol/codes.js";
import { PeoplePicker } from "../people-picker.js";
import { form, openDialog, submit } from "./dialog.js";

/** @import { UserId } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Navigation } from "../navigation.js" */

/**
 * Returns the key of the conversation. With one other person, that is the direct conversation.
 * @param {Chat} chat
 * @param {{user: UserId, name: string}[]} people
 */
async function findOrCreate(chat, people) {
  const { model } = chat;
  const others = people.filter(({ user }) => userKey(user) !== model?.me);
  if (!model || others.length === 0) throw new Error("choose at least one other person");
  if (others.length === 1) return model.direct(others[0].user, others[0].name).key;
  if (chat.status.server && !model.supports(Feature.THREADS))
    throw new Error("groups need newer servers: create a private room instead");
  const keys = new Set([model.me, ...others.map(({ user }) => userKey(user))]);
  const find = () =>
    [...model.conversations.values()].find(
      ({ groupMembers, room }) =>
        room?.mayWrite &&
        groupMembers.length === keys.size &&
        groupMembers.every(({ user }) => keys.has(userKey(user))),
    );
  const users = others.map(({ user }) => user);
  if (!find()) await chat.changeRoom(undefined, { createGroup: { users } });
  const group = find();
  if (!group) throw new Error("the group is not in your list yet: try again");
  return group.key;
}

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 */
export function createGroup(chat, navigation, typed = "") {
  const picker = new PeoplePicker(chat, "People", true);
  picker.input.autofocus = true;
  picker.input.value = typed;
  const run = async () => {
    const found = await picker.tryEach((name) => findUser(chat, name));
    if (found.size < picker.chosen.length)
      throw new Error("nothing was created: remove the marked names, or try again");
    return findOrCreate(chat, [...found.values()]);
  };
  const onSubmit = () =>
    !dialog.element.ariaBusy &&
    picker.commit() &&
    dialog.finish(run, (key) => navigation.open(key));
  const confirm = submit("Start conversation");
  confirm.classList.add("primary");
  const content = form(onSubmit, picker.element, confirm);
  content.className = "stack";
  const dialog = openDialog("New group", [content], "small creation");
}
