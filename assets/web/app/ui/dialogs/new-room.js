// Creates a room and invites people to it.

import { findUser } from "../../model/members.js";
import { Feature, Role, explain } from "../../protocol/codes.js";
import { h } from "../dom.js";
import { PeoplePicker } from "../people-picker.js";
import { field, verbatimInput } from "../widgets.js";
import { form, openDialog, submit } from "./dialog.js";
import { inviteChosen } from "./invite.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Navigation } from "../navigation.js" */
/** @typedef {{name: string, topic?: string, private: boolean, sharesHistory: boolean}} Settings */

/** @param {Chat} chat */
const conversationsOf = ({ model }) => [...(model?.conversations.values() ?? [])];

/**
 * After a failure, the next attempt continues with the room that exists by then.
 * @param {Chat} chat
 * @param {Navigation} navigation
 * @param {{picker: PeoplePicker, fields: HTMLElement[], read: () => Settings}} content
 */
function openCreation(chat, navigation, { picker, fields, read }) {
  const known = new Set(conversationsOf(chat).map(({ key }) => key));
  const confirm = submit("Create room");
  /** @type {{conversation: Conversation, sharesHistory: boolean} | undefined} */
  let created;

  const create = async () => {
    const { sharesHistory, ...settings } = read();
    const name = settings.name.trim().toLowerCase().replace(/^#\s*/, "").replace(/\s+/g, "-");
    // The answer to an earlier attempt may have been lost with its connection.
    const find = () =>
      conversationsOf(chat).find(
        ({ key, title, room }) =>
          title === `#${name}` &&
          !known.has(key) &&
          room?.role === Role.OWNER &&
          room.private === settings.private,
      );
    const found = await picker.tryEach((person) => findUser(chat, person));
    if (found.size < picker.chosen.length)
      throw new Error("nothing was created: remove the marked names, or try again");
    if (!find()) await chat.changeRoom(undefined, { create: { ...settings, name } });
    const conversation = find();
    if (!conversation) throw new Error(`#${name} is not in your list yet: try again`);
    return { conversation, sharesHistory };
  };
  const run = async () => {
    const { conversation, sharesHistory } = (created ??= await create());
    const { id, room, title, key } = conversation;
    try {
      if (sharesHistory && !room?.sharedHistory)
        await chat.changeRoom(id, { sharedHistory: true, version: room?.version });
      await inviteChosen(chat, conversation, picker);
      if (picker.chosen.length > 0) throw new Error("try again, or remove them");
    } catch (cause) {
      for (const one of fields) one.hidden = one !== picker.element;
      confirm.textContent = "Continue";
      throw new Error(`${title} exists, but these people are not invited. ${explain(cause)}`, {
        cause,
      });
    }
    return key;
  };
  const onSubmit = () =>
    !dialog.element.ariaBusy &&
    picker.commit() &&
    dialog.finish(run, (key) => navigation.open(key));
  const content = form(onSubmit, ...fields, confirm);
  content.className = "stack";
  confirm.classList.add("primary");
  const dialog = openDialog("New room", [content], "small creation");
}

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 * @param {string} suggestion
 */
export function createRoom(chat, navigation, suggestion) {
  const name = verbatimInput({ name: "name", value: suggestion, required: true, autofocus: true });
  const topic = h("input", { name: "topic", autocomplete: "off" });
  const isPrivate = h("input", { name: "private", type: "checkbox" });
  const shares = h("input", { name: "history", type: "checkbox" });
  const history = h(
    "label",
    { class: "check", hidden: true },
    shares,
    "Members can read what was written before they joined",
  );
  const picker = new PeoplePicker(chat, "Invite people");
  isPrivate.addEventListener("change", () => (history.hidden = !isPrivate.checked));
  // On old servers, invitees would miss the first messages. The user's own choice overrides this.
  if (!chat.model?.supports(Feature.THREADS))
    picker.onChange = () => (shares.defaultChecked = picker.chosen.length > 0);
  const fields = [
    field("Name", name),
    field("Topic", topic),
    picker.element,
    h("label", { class: "check" }, isPrivate, "Private: only those who are invited can join"),
    history,
  ];
  const read = () => ({
    name: name.value,
    topic: topic.value.trim(),
    private: isPrivate.checked,
    sharesHistory: shares.checked,
  });
  openCreation(chat, navigation, { picker, fields, read });
}
