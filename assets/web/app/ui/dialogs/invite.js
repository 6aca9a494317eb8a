// Invites several people to a room, and reports the result for each.

import { findUser, inviteUser, loadMembers } from "../../model/members.js";
import { Feature, Role } from "../../protocol/codes.js";
import { fill, h } from "../dom.js";
import { PeoplePicker } from "../people-picker.js";
import { foreign } from "../widgets.js";
import { form, submit } from "./dialog.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */

/**
 * Those who could not be invited stay in the picker. Returns sentences about the others.
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {PeoplePicker} picker
 */
export async function inviteChosen(chat, conversation, picker) {
  /** @type {ReturnType<typeof loadMembers> | undefined} */
  let loaded;
  const results = await picker.tryEach(async (name) => {
    loaded ??= loadMembers(chat, conversation);
    const [found, members] = await Promise.all([findUser(chat, name), loaded]);
    // A pasted list must not lift a ban unnoticed.
    if (members.some((one) => one.name === found.name && one.role === Role.BANNED))
      throw new Error("banned from this room: lift the ban first");
    return inviteUser(chat, conversation, found, members);
  });
  const names = [...results.keys()];
  picker.remove(names);
  const outcomes = {
    Invited: names.filter((name) => results.get(name)),
    "Already here": names.filter((name) => !results.get(name)),
  };
  return Object.entries(outcomes).flatMap(([outcome, who]) =>
    who.length > 0 ? `${outcome}: ${who.join(", ")}.` : [],
  );
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {() => unknown} onInvited
 */
export function invitationForm(chat, conversation, onInvited) {
  const picker = new PeoplePicker(chat, "Invite people");
  const status = h("p", { class: "faint", role: "status" });
  const run = async () => {
    if (element.ariaBusy || !picker.commit()) return;
    if (picker.chosen.length === 0) return fill(status, "Choose at least one person.");
    element.ariaBusy = "true";
    fill(status, "Inviting…");
    const done = await inviteChosen(chat, conversation, picker);
    element.ariaBusy = null;
    const start = chat.model?.supports(Feature.THREADS) ? "their invitation" : "they join";
    if (done.length > 0 && !conversation.room?.sharedHistory)
      done.push(`New members see what is written after ${start}.`);
    fill(status, done.length > 0 && foreign(done.join(" ")));
    if (done.length > 0) onInvited();
  };
  const element = form(run, picker.element, submit("Invite"), status);
  element.className = "invitation-form";
  return element;
}
