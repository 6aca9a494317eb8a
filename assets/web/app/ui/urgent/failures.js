// Tells the sender of an urgent message about failures that happen after it was sent.

import { callsIn, unreachedInWords } from "../../model/urgent.js";
import { messageKey } from "../../protocol/bytes.js";
import { mayNotify, notify } from "../notifications.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Message } from "../../model/message.js" */
/** @import { Call } from "../../model/urgent.js" */
/** @typedef {{text: string, place: string, seq: bigint, dismiss?: () => void}} Failure */

/** The servers warn of the other causes when the message is sent. */
const LATE_CAUSES = ["push_rejected", "push_delayed"];
const MOST_NAMES = 5;
const MOST_FAILURES = 3;

/** @type {WeakMap<Message, "notified" | "dismissed">} */
const reports = new WeakMap();

/** @type {(chat: Chat, conversation: Conversation, calls: Call[]) => Failure[]} */
function unansweredIn(chat, { unanswered: report, id, key, title, isRoom }, calls) {
  if (!report?.refersTo || reports.get(report) === "dismissed") return [];
  const subject = messageKey(report.refersTo);
  const call = calls.find(({ message }) => message && messageKey(message) === subject);
  if (call?.unlisted?.acknowledged || call?.recipients.some((one) => one.acknowledgedMs)) return [];
  const { seq } = call ?? report;
  const text = `Nobody acknowledged your urgent message ${isRoom ? "in" : "to"} ${title}.`;
  if (!reports.has(report) && mayNotify(chat)) {
    // The push has the same tag, so that each replaces the other.
    const options = { body: text, tag: `unanswered-${id}-${seq}`, requireInteraction: true };
    void notify(`UNANSWERED: ${title}`, { id: report.refersTo, conversation: id }, options);
  }
  reports.set(report, "notified");
  const dismiss = () => {
    reports.set(report, "dismissed");
    chat.onChange();
  };
  return [{ text, place: key, seq, dismiss }];
}

/** @type {(call: Call) => Failure[]} */
function failedPushes({ isOpen, unreached, conversation, seq }) {
  const names = unreached.filter(({ cause }) => LATE_CAUSES.includes(cause)).map(unreachedInWords);
  if (!isOpen || names.length === 0) return [];
  const more = names.splice(MOST_NAMES).length > 0 ? " and others" : "";
  return [
    {
      text: `Your urgent message is not reaching ${names.join(", ")}${more}.`,
      place: conversation.key,
      seq,
    },
  ];
}

/** Returns the failures to show, and notifies once of each unanswered message. @param {Chat} chat */
export function followFailures(chat) {
  const { model, copy } = chat;
  if (!model || copy?.isShown) return [];
  const all = [...model.conversations.values()].flatMap((conversation) => {
    const own = callsIn(model, conversation).filter(({ sender }) => sender === model.myName);
    return [...unansweredIn(chat, conversation, own), ...own.flatMap(failedPushes)];
  });
  return all.slice(0, MOST_FAILURES);
}
