// The urgent messages that the servers report, and who has answered them.

import { Reach } from "../generated.js";
import { userKey } from "../protocol/bytes.js";

/** @import { UrgentInfo, UrgentRecipient } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Model } from "./model.js" */
/**
 * `own` is missing unless the user is among its recipients.
 * @typedef {UrgentInfo & {conversation: Conversation, word: string, own?: UrgentRecipient}} Call
 */

/**
 * The oldest is first. The saved copy of an earlier page has none.
 * @type {(model: Model, conversation: Conversation) => Call[]}
 */
export const callsIn = (model, conversation) =>
  (conversation.details?.urgent ?? []).map((info) => ({
    ...info,
    conversation,
    word: info.isDrill ? "DRILL" : "URGENT",
    own: info.recipients.find(({ user }) => userKey(user) === model.me),
  }));

/**
 * The open conversation's calls are first. The saved copy may be days old, so it calls nobody.
 * @param {Chat} chat
 */
export function awaitingMe({ model, open, copy }) {
  if (!model || copy?.isShown) return [];
  return [...model.conversations.values()]
    .flatMap((conversation) => callsIn(model, conversation))
    .filter(({ own }) => own?.isAwaited)
    .sort((a, b) => Number(b.conversation === open) - Number(a.conversation === open));
}

/** A late answer counts, too. @param {Call} call */
export const mayAcknowledge = ({ own }) => own?.acknowledgedMs === 0n;

/** @type {(model: Model, call: Call) => boolean} */
export const mayCallOff = (model, { isOpen, sender, conversation }) =>
  isOpen && (sender === model.myName || conversation.isModerator);

/** @param {Call} call */
export const senderAndPlace = ({ sender, conversation }) =>
  conversation.isRoom ? `${sender} in ${conversation.title}` : sender;

/** Groups the recipients by their answer, and omits empty groups. @param {Call} call */
export function answersTo({ recipients, own }) {
  /** @type {(label: string, fits: (one: UrgentRecipient) => boolean) => {label: string, names: string[]}} */
  const group = (label, fits) => ({
    label,
    names: recipients.filter(fits).map((one) => {
      if (one === own) return "you";
      return one.reach === Reach.NO_SUBSCRIPTION ? `${one.name} (no push)` : one.name;
    }),
  });
  return [
    group("Answered", (one) => one.acknowledgedMs > 0n),
    group("Waiting for", (one) => one.isAwaited),
    group("No answer", (one) => one.acknowledgedMs === 0n && !one.isAwaited),
  ].filter(({ names }) => names.length > 0);
}
