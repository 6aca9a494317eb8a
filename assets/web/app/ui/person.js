// A person's names. Anybody can choose any full name, so the login stands beside it
// unless the full name is unmistakable.

import { absenceOf } from "../model/away.js";
import { groupTitle } from "../model/conversation.js";
import { isUnmistakable } from "../model/unmistakable.js";
import { userKey } from "../protocol/bytes.js";
import { h } from "./dom.js";
import { foreign } from "./widgets.js";

/** @import { Conversation } from "../model/conversation.js" */
/** @import { Model } from "../model/model.js" */
/** @typedef {ReturnType<typeof namesOf>} Names */

/**
 * @param {Model} model
 * @param {Conversation} conversation
 * @param {{senderKey: string, senderName?: string}} message
 */
export function namesOf(model, conversation, { senderKey, senderName }) {
  const { fullName = "", bot = false } = model.people.byKey.get(senderKey) ?? {};
  const login = model.nameOf(conversation, senderKey, senderName);
  const hidesLogin = isUnmistakable(model.people, senderKey);
  return { login, fullName: fullName === login ? "" : fullName, hidesLogin, isBot: bot };
}

/**
 * A conversation's title, in which the people of a group have their full names.
 * @param {Model} model
 * @param {Conversation} conversation
 */
export function fullTitle(model, conversation) {
  if (conversation.groupMembers.length === 0) return conversation.title;
  const keys = conversation.groupMembers.map(({ user }) => userKey(user));
  const names = keys
    .filter((key) => key !== model.me)
    .map((senderKey) => {
      const { login, fullName, hidesLogin } = namesOf(model, conversation, { senderKey });
      return fullName && !hidesLogin ? `${fullName} (${login})` : fullName || login;
    });
  return groupTitle(names);
}

/** @param {{login: string, fullName: string, hidesLogin?: boolean}} names */
export const personName = ({ login, fullName, hidesLogin }) =>
  h(
    "span",
    { class: "person-name", title: hidesLogin && `@${login}` },
    h("strong", {}, foreign(fullName || login)),
    ...(fullName && fullName !== login && !hidesLogin ? [" ", foreign(login, "login-name")] : []),
  );

/**
 * @param {Model} model
 * @param {string} user
 */
export function presenceOf({ people, me }, user) {
  const person = people.byKey.get(user);
  if (person?.disabled) return "disabled";
  return absenceOf(person) || (user === me || people.online.has(user) ? "online" : "offline");
}
