// The commands for the directory: who somebody is, and what it says about the user.

import { absenceOf, awayUntil } from "../model/away.js";
import { findUser, isPresent, loadMembers } from "../model/members.js";
import { userKey } from "../protocol/bytes.js";

/** @import { Member } from "../generated.js" */
/** @import { Run } from "./context.js" */

/** @type {Run} */
export async function whois({ chat, model, here }, typed) {
  if (!typed && here.isRoom) throw new Error("/whois NAME: the name is missing");
  const { user, name } = await findUser(chat, typed || here.title);
  const key = userKey(user);
  const hasUser = (/** @type {Member[]} */ members) =>
    members.some((one) => userKey(one.user) === key && isPresent(one));
  const rooms = [...model.conversations.values()].filter(
    (one) => !one.isPersonal && !one.isInvitation,
  );
  const lists = await Promise.all(rooms.map((room) => loadMembers(chat, room, hasUser)));
  const shared = rooms.filter((_, at) => hasUser(lists[at])).map(({ title }) => title);
  const person = model.people.byKey.get(key);
  const facts = [
    name,
    person?.fullName,
    person?.bot && "bot",
    person?.disabled && "disabled",
    absenceOf(person),
    (key === model.me || model.people.online.has(key)) && "online",
    shared.length > 0 && `in ${shared.sort().join(" ")}`,
  ];
  return facts.filter(Boolean).join(" · ");
}

/** @type {Run} */
export async function name({ chat, model }, text) {
  const fullName = text === "-" ? "" : text || model.people.byKey.get(model.me)?.fullName;
  if (text) await chat.setAttribute({ fullName });
  return fullName ? `Your full name is ${fullName}.` : "You have no full name.";
}

/** @type {Run} */
export async function away({ chat, model }, text) {
  const away = text || (model.people.byKey.get(model.me)?.away ? "" : "away");
  await chat.setAttribute({ away });
  if (!away && awayUntil(model.people.byKey.get(model.me)))
    return "Your away message is removed, but you are still not paged. /offduty off ends that.";
  return away ? "You are away. /away alone ends that." : "You are back.";
}
