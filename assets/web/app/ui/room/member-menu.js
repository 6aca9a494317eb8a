// Offers what the user may do with one member of a room.

import { isPresent, lastOwnerWarning, removal } from "../../model/members.js";
import { memberChanges } from "../../model/room-rights.js";
import { userKey } from "../../protocol/bytes.js";
import { Role } from "../../protocol/codes.js";
import { confirm, openForm, submit } from "../dialogs/dialog.js";
import { h } from "../dom.js";
import { openMenu } from "../menu.js";
import { field } from "../widgets.js";

/** @import { Member, RoomAction } from "../../generated.js" */
/** @import { MemberChange } from "../../model/room-rights.js" */
/** @import { Partly } from "../../protocol/codec.js" */
/** @import { RoomContext } from "./context.js" */

/** @type {Record<MemberChange, {label: string, role?: number, isDanger?: boolean}>} */
const CHANGES = {
  owner: { label: "Make owner…", role: Role.OWNER },
  moderator: { label: "Make moderator", role: Role.MODERATOR },
  member: { label: "Make member", role: Role.MEMBER },
  voice: { label: "Allow to write" },
  unvoice: { label: "Stop from writing" },
  withdraw: { label: "Withdraw the invitation", role: Role.NONE, isDanger: true },
  remove: { label: "Remove…", role: Role.NONE, isDanger: true },
  ban: { label: "Ban…", role: Role.BANNED, isDanger: true },
  unban: { label: "Lift the ban", role: Role.NONE },
};

/**
 * Removing, lifting a ban and withdrawing an invitation are the same request, so it must not be
 * sent for somebody whose role has changed.
 * @type {(context: RoomContext, member: Member, action: Partly<RoomAction>) => Promise<void>}
 */
async function commit({ chat, conversation, roster }, { user, name, role }, action) {
  if (roster.members.find((one) => userKey(one.user) === userKey(user))?.role !== role)
    throw new Error(`the role of ${name} has just changed: check the list, and try again`);
  await chat.changeRoom(conversation.id, action);
}

/** @param {RoomContext} context */
const wayBack = ({ conversation: { room } }) =>
  room?.private
    ? "They need an invitation to come back."
    : "They can join again, unless you ban them.";

/** @type {(context: RoomContext, member: Member) => void} */
function removeWithReason(context, member) {
  const reason = h("input", { name: "reason", autofocus: true, autocomplete: "off" });
  openForm(
    `Remove ${member.name}?`,
    [
      h("p", {}, wayBack(context)),
      field("Reason (optional)", reason, "The whole room sees it."),
      submit("Remove"),
    ],
    () => commit(context, member, removal(member.user, reason.value.trim())),
  );
}

/** @type {(context: RoomContext, member: Member, change: MemberChange) => Promise<boolean>} */
async function isConfirmed({ chat, model, conversation }, { user, name }, change) {
  if (userKey(user) === model.me) {
    const details = `${await lastOwnerWarning(chat, conversation)} Only an owner can undo this.`;
    return confirm(`Step down in ${conversation.title}?`, details.trim(), "Step down");
  }
  switch (change) {
    case "owner":
      return confirm(
        `Make ${name} an owner?`,
        "They can do all that you can, and you cannot take that back.",
        "Make owner",
      );
    case "ban":
      return confirm(
        `Ban ${name}?`,
        "They are removed, and cannot join until the ban is lifted.",
        "Ban",
      );
    case "remove":
      return confirm(
        `Remove ${name.replace("*@", "everybody in ")}?`,
        "Their cluster keeps the messages that it has.",
        "Remove",
      );
    default:
      return true;
  }
}

/** @type {(context: RoomContext, member: Member, change: MemberChange) => Promise<void>} */
async function apply(context, member, change) {
  const { user, name } = member;
  // The servers record no reason for users of other clusters.
  if (change === "remove" && !name.includes("@")) return removeWithReason(context, member);
  const { role } = CHANGES[change];
  const action =
    role === undefined ? { voice: { user, on: change === "voice" } } : { role: { user, role } };
  if (await isConfirmed(context, member, change)) await commit(context, member, action);
}

/** @type {(context: RoomContext, member: Member) => MemberChange[]} */
export function changesFor({ model, conversation, roster }, member) {
  const isSelf = userKey(member.user) === model.me;
  const canOwn = (/** @type {Member} */ one) =>
    one !== member && isPresent(one) && !one.name.includes("@");
  const hasSuccessor = isSelf && roster.members.some(canOwn);
  return memberChanges(conversation, member, {
    isSelf,
    hasSuccessor,
    isVoiced: roster.isVoiced(member),
  });
}

/** @type {(context: RoomContext, member: Member, anchor: HTMLElement) => void} */
export function showMemberMenu(context, member, anchor) {
  const items = changesFor(context, member).map((change) => ({
    ...CHANGES[change],
    name: change,
    run: () => context.attempt(() => apply(context, member, change)),
  }));
  const { user, name } = member;
  // A stray Enter runs the first item, which must therefore change nothing.
  const write = user &&
    !name.startsWith("*@") && {
      label: "Send a message",
      run: () => context.navigation.open(context.model.direct(user, name).key),
    };
  openMenu(name, [write, ...items], anchor);
}
