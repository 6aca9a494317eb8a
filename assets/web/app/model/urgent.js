// The urgent messages that the servers report, and who has answered them.

import { Reach } from "../generated.js";
import { userKey } from "../protocol/bytes.js";
import { Feature } from "../protocol/codes.js";
import { endInWords } from "./away.js";

/** @import { UrgentInfo, UrgentRecipient } from "../generated.js" */
/** @import { Chat } from "./chat.js" */
/** @import { Conversation } from "./conversation.js" */
/** @import { Model } from "./model.js" */
/**
 * `own` is missing unless the user is among its recipients.
 * @typedef {UrgentInfo & {conversation: Conversation, key: string, word: string, own?: UrgentRecipient}} Call
 */

/**
 * The oldest is first. The saved copy of an earlier page has none.
 * @type {(model: Model, conversation: Conversation) => Call[]}
 */
export const callsIn = (model, conversation) =>
  (conversation.details?.urgent ?? []).map((info) => ({
    ...info,
    // The offline cache of version 0.4.0 lacks this list.
    unreached: info.unreached ?? [],
    conversation,
    key: `${conversation.id}-${info.seq}`,
    word: info.isDrill ? "DRILL" : "URGENT",
    own: info.recipients.find(({ user }) => userKey(user) === model.me),
  }));

/**
 * The open conversation's calls are first, and real ones precede drills. The offline cache may be
 * days old, so it pages nobody.
 * @param {Chat} chat
 */
export function awaitingMe({ model, open, copy }) {
  if (!model || copy?.isShown) return [];
  return [...model.conversations.values()]
    .flatMap((conversation) => callsIn(model, conversation))
    .filter(({ own }) => own?.isAwaited)
    .sort((a, b) => Number(a.isDrill) - Number(b.isDrill))
    .sort((a, b) => Number(b.conversation === open) - Number(a.conversation === open));
}

/** A late answer counts, too. @param {Call} call */
export const mayAcknowledge = ({ own }) => own?.acknowledgedMs === 0n;

/** Whether taking the message would stop it from paging others. @type {(model: Model, call: Call) => boolean} */
export const mayTake = (model, { own, isOpen, isDrill, recipients, unlisted }) =>
  model.supports(Feature.PAGING) &&
  own !== undefined &&
  isOpen &&
  !isDrill &&
  (recipients.some((one) => one !== own && one.acknowledgedMs === 0n) ||
    Boolean(unlisted?.unacknowledged));

/** @type {(model: Model, call: Call) => boolean} */
export const mayCallOff = (model, { isOpen, sender, conversation }) =>
  isOpen && (sender === model.myName || conversation.isModerator);

/** @param {Call} call */
export const senderAndPlace = ({ sender, conversation }) => conversation.describeSender(sender);

/** Such as `bob (push rejected)`. @param {import("../generated.js").UnreachedInfo} info */
export const unreachedInWords = ({ name, cause, reason, untilMs }) =>
  `${name} (${cause === "away" && untilMs ? `away until ${endInWords(Number(untilMs))}` : reason})`;

/** Older servers report only how far the push has got. */
const REACH_IN_WORDS = {
  [Reach.NO_SUBSCRIPTION]: " (no push)",
  [Reach.NOT_ACCEPTED]: " (push not delivered)",
};

/**
 * The lines below an urgent message: who cannot be paged, then the recipients by their response.
 * @param {Model} model
 * @param {Call} call
 */
export function answersTo(
  model,
  { recipients, own, isOpen, unreached, unlisted, takenBy, merged },
) {
  const hasVerdict = model.supports(Feature.PAGING) || unreached.length > 0;
  /** @param {(one: UrgentRecipient) => boolean} fits */
  const names = (fits) =>
    recipients
      .filter(fits)
      .map((one) =>
        one === own ? "you" : one.name + (hasVerdict ? "" : (REACH_IN_WORDS[one.reach] ?? "")),
      );
  /** @type {(label: string, listed: string[], more?: number) => {label: string, text: string, isFailure: boolean}} */
  const line = (label, listed, more) => {
    const rest = more && `${more} ${listed.length > 0 ? "more" : more === 1 ? "person" : "people"}`;
    return {
      label,
      text: [listed.join(", "), rest].filter(Boolean).join(" and "),
      isFailure: false,
    };
  };
  /** @param {UrgentRecipient} one */
  const isListedAbove = (one) => isOpen && unreached.some(({ name }) => name === one.name);
  const silent = unlisted?.unacknowledged;
  return [
    {
      ...line(
        isOpen ? "Cannot be paged" : "Could not be paged",
        unreached.map(unreachedInWords),
        unlisted?.unreached,
      ),
      isFailure: true,
    },
    line("Taken by", takenBy ? [takenBy === model.myName ? "you" : takenBy] : []),
    line(
      "Answered",
      names((one) => one.acknowledgedMs > 0n && one.name !== takenBy),
      unlisted?.acknowledged,
    ),
    line(
      "Waiting for",
      names((one) => one.isAwaited),
      isOpen ? silent : 0,
    ),
    line(
      takenBy ? "No longer paged" : "No answer",
      names((one) => one.acknowledgedMs === 0n && !one.isAwaited && !isListedAbove(one)),
      isOpen ? 0 : silent,
    ),
    line("Earlier messages merged into this one", merged ? [String(merged)] : []),
  ].filter(({ text }) => text);
}
