// What the user can do with a message, by button or by key.

import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { confirm } from "./dialogs/dialog.js";
import { chooseReaction } from "./dialogs/reactions.js";
import { IS_APPLE } from "./dom.js";
import { attempt } from "./notices.js";
import { excerpt } from "./text.js";
import { restFocus } from "./typing.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Icon } from "./icons.js" */
/**
 * @typedef {object} Context
 * @property {Chat} chat
 * @property {Conversation} conversation
 * @property {(mode: "reply" | "edit", message: Message) => void} compose
 * @property {(seq: bigint) => void} jumpTo
 */
/** @typedef {{icon: Icon, label: string, key: string, run: () => void}} Action */

/** Held with an action's key. On a Mac, Option with a letter writes a sign. */
export const ACTION_MODIFIER = IS_APPLE ? "Control" : "Alt";

/**
 * Ends the selection and runs the action with this key. Returns whether there is one.
 * @param {Context} context
 * @param {Message} message
 * @param {string} key
 */
export function runAction(context, message, key) {
  const action = actionsFor(context, message).find((one) => one.key === key);
  if (!action) return false;
  if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
  restFocus();
  action.run();
  return true;
}

/**
 * @param {Conversation} conversation
 * @param {Message} message
 */
export const isPinned = ({ details }, { key }) =>
  Boolean(details?.pins.some((pin) => pin.message && messageKey(pin.message) === key));

/**
 * @param {Context} context
 * @param {Message} message
 * @returns {Action[]}
 */
export function actionsFor({ chat, conversation, compose }, message) {
  if (message.kind !== Kind.TEXT) return [];
  const isOwn = message.senderKey === chat.model?.me;
  const on = !isPinned(conversation, message);
  const react = () =>
    chooseReaction((text) => attempt(() => chat.toggleReaction(conversation, message, text)));
  const pin = () =>
    chat.setAttribute({
      pin: { room: conversation.id, pin: { message: message.id, seq: message.seq }, on },
    });
  const remove = async () => {
    if (await confirm("Delete this message for everybody?", excerpt(message), "Delete"))
      await chat.delete(conversation, [message.id]);
  };
  /** @type {(Action | false)[]} */
  const all = [
    { icon: "react", label: "React", key: "+", run: react },
    { icon: "reply", label: "Reply", key: "r", run: () => compose("reply", message) },
    {
      icon: "copy",
      label: "Copy",
      key: "y",
      run: () => attempt(() => navigator.clipboard.writeText(message.text)),
    },
    conversation.isRoom && {
      icon: "pin",
      label: on ? "Pin" : "Unpin",
      key: "p",
      run: () => attempt(pin),
    },
    isOwn && { icon: "edit", label: "Edit", key: "e", run: () => compose("edit", message) },
    (isOwn || conversation.isModerator) && {
      icon: "delete",
      label: "Delete",
      key: "d",
      run: () => attempt(remove),
    },
  ];
  return all.filter((action) => action !== false);
}
