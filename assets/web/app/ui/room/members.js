// Lists the members of a room, and those who are invited or banned.

import { absenceOf } from "../../model/away.js";
import { isPresent } from "../../model/members.js";
import { mayInvite } from "../../model/room-rights.js";
import { userKey } from "../../protocol/bytes.js";
import { Role } from "../../protocol/codes.js";
import { rank } from "../../text/names.js";
import { invitationForm } from "../dialogs/invite.js";
import { h, spoken } from "../dom.js";
import { menuButton } from "../menu.js";
import { render } from "../render.js";
import { avatar, button, counted, foreign, verbatimInput } from "../widgets.js";
import { changesFor, showMemberMenu } from "./member-menu.js";

/** @import { Member } from "../../generated.js" */
/** @import { Panel, RoomContext } from "./context.js" */

const PAGE = 50;
const MOST_SHOWN = 500;
/** The few with a special role come first, so that a long list does not hide them. */
const ORDER = [Role.OWNER, Role.MODERATOR, Role.INVITED, Role.BANNED, Role.MEMBER];
const ROLES = {
  [Role.INVITED]: "invited",
  [Role.MODERATOR]: "moderator",
  [Role.OWNER]: "owner",
  [Role.BANNED]: "banned",
};

/**
 * Presence has no part in the order, since rows must not move under the pointer.
 * @type {(context: RoomContext, search: string) => Member[]}
 */
function findMembers({ model, roster }, search) {
  const described = roster.members.map((member) => {
    const fullName = model.people.byKey.get(userKey(member.user))?.fullName;
    const fit = rank(search, member.name, fullName);
    return { member, fit, place: ORDER.indexOf(member.role), shown: fullName || member.name };
  });
  return described
    .filter(({ fit }) => fit > 0)
    .sort((a, b) => b.fit - a.fit || a.place - b.place || a.shown.localeCompare(b.shown))
    .map(({ member }) => member);
}

/**
 * @param {RoomContext} context
 * @param {Member} member
 */
function rowProps(context, member) {
  const { model, conversation, roster, navigation } = context;
  const { user, name, role } = member;
  const key = userKey(user);
  const person = model.people.byKey.get(key);
  const about = [
    person?.fullName && name,
    key === model.me && "you",
    person?.bot && "bot",
    person?.disabled && "disabled",
    absenceOf(person),
  ];
  const isVoiced = conversation.room?.moderated && roster.isVoiced(member);
  return {
    name,
    title: person?.fullName || name.replace("*@", "Everybody in "),
    about: about.filter(Boolean).join(" · "),
    role: ROLES[role] ?? (isVoiced ? "may write" : ""),
    isOnline: key === model.me || model.people.online.has(key),
    write: user && !name.startsWith("*@") && (() => navigation.open(model.direct(user, name).key)),
    manage:
      changesFor(context, member).length > 0 &&
      ((/** @type {HTMLElement} */ anchor) => showMemberMenu(context, member, anchor)),
  };
}

/** @param {ReturnType<typeof rowProps>} props */
function memberRow({ name, title, about, role, isOnline, write, manage }) {
  const person = h(
    "button",
    { type: "button", name, title: write && "Send a message", click: write, disabled: !write },
    avatar(name, isOnline),
    h("span", { class: "title" }, foreign(title, "name"), about && foreign(about, "faint")),
    role && h("small", { class: "role" }, role),
    isOnline && spoken("online"),
  );
  const menu = manage && menuButton(`Manage ${name}`, manage);
  if (menu) menu.name = `manage ${name}`;
  return h("li", {}, person, menu);
}

/** @param {RoomContext} context */
function summary({ model, conversation: { name, room }, roster }) {
  if (roster.problem || !roster.isLoaded) return roster.problem || "Loading…";
  const present = roster.members.filter(isPresent).map(({ user }) => userKey(user));
  if (name.includes("@"))
    return `${counted(room?.members ?? 0, "member")}. Only those of your cluster are listed.`;
  const online = present.filter((key) => key === model.me || model.people.online.has(key));
  return `${counted(present.length, "member")}, ${online.length} online`;
}

/** @type {(context: RoomContext) => Panel} */
export function membersPanel(context) {
  const { chat, conversation, roster } = context;
  let limit = PAGE;
  let found = { search: "", among: roster.members, members: findMembers(context, "") };
  const invitation = invitationForm(chat, conversation, () => chat.onChange());
  const filter = verbatimInput({
    name: "filter",
    "data-typing": true,
    "aria-label": "Find a member",
    placeholder: "Find a member",
    input: () => chat.onChange(),
  });
  const list = h("div", { class: "members", tabindex: -1 });
  const showMore = () => {
    limit += PAGE;
    chat.onChange();
  };
  const draw = () => {
    invitation.hidden = !mayInvite(conversation);
    const search = filter.value;
    if (found.search !== search || found.among !== roster.members)
      found = { search, among: roster.members, members: findMembers(context, search) };
    const props = {
      summary:
        search && found.members.length === 0 ? "Nobody here has this name." : summary(context),
      rows: found.members.slice(0, limit).map((member) => rowProps(context, member)),
      rest: found.members.length - limit,
      showMore: limit < MOST_SHOWN && showMore,
    };
    render(list, props, ({ summary, rows, rest, showMore }) => [
      h("small", {}, foreign(summary)),
      h("ul", { class: "choices" }, ...rows.map(memberRow)),
      rest > 0 && h("small", {}, `Type a name to find the other ${rest.toLocaleString()}.`),
      rest > 0 && showMore && button("Show more", showMore),
    ]);
  };
  return { element: h("div", { class: "members" }, invitation, filter, list), draw };
}
