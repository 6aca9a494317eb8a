// What the user can do with a message, by button or by key.

import { markUnreadFrom } from "../model/marks.js";
import { mayPin, mayWrite } from "../model/member-rights.js";
import { messageKey } from "../protocol/bytes.js";
import { Kind } from "../protocol/codes.js";
import { copyable } from "../text/clipboard.js";
import { messageFragment } from "../text/message-link.js";
import { confirm } from "./dialogs/dialog.js";
import { openRare } from "./dialogs/rare.js";
import { chooseReaction } from "./dialogs/reactions.js";
import { IS_APPLE } from "./dom.js";
import { iconButton } from "./icons.js";
import { menuButton, openMenu } from "./menu.js";
import { attempt } from "./notices.js";
import { render } from "./render.js";
import { excerpt, urgencyOf } from "./text.js";
import { copyText, toast } from "./toast.js";
import { restFocus } from "./typing.js";
import { timeInWords } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */
/** @import { Conversation } from "../model/conversation.js" */
/** @import { Message } from "../model/message.js" */
/** @import { Icon } from "./icons.js" */
/**
 * @typedef {object} Context
 * @property {Chat} chat
 * @property {Conversation} conversation
 * @property {import("./navigation.js").Navigation} navigation
 * @property {{rootKey: string}} [thread] Is set for the rows of a thread.
 * @property {import("../model/reply-counts.js").ReplyCounts} [counts] Is set for those of a timeline.
 * @property {(id: Message["id"]) => Message | undefined} find
 * @property {(message: Message, keepsId?: boolean) => void} openThread
 * @property {(mode: "reply" | "edit", message: Message) => void} compose
 * @property {(seq: bigint) => void} jumpTo
 */
/** @typedef {{icon: Icon, label: string, key: string, run: () => void, isDanger?: boolean}} Action */

/** The keys of the actions that also have a button outside the menu. */
const IN_TOOLBAR = ["+", "t"];

/** Held with an action's key. On a Mac, Option with a letter writes a sign. */
export const ACTION_MODIFIER = IS_APPLE ? "Control" : "Alt";

/** @param {string} key */
const shortcut = (key) => `${ACTION_MODIFIER} ${key.toUpperCase()}`;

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
 * @param {{key: string}} message
 */
export const isPinned = ({ details }, { key }) =>
  Boolean(details?.pins.some((pin) => pin.message && messageKey(pin.message) === key));

/**
 * @param {Context} context
 * @param {Message} message
 * @returns {Action[]}
 */
function actionsFor(context, message) {
  const { chat, conversation, navigation, thread, compose, openThread } = context;
  if (message.kind !== Kind.TEXT) return [];
  const isOwn = message.senderKey === chat.model?.me;
  const { isPreview } = conversation;
  const isWritable = mayWrite(conversation);
  const link = messageFragment({ id: message.id, conversation: conversation.id });
  const on = !isPinned(conversation, message);
  const react = () =>
    chooseReaction((text) => attempt(() => chat.toggleReaction(conversation, message, text)));
  const pin = () =>
    chat.setAttribute({
      pin: { room: conversation.id, pin: { message: message.id, seq: message.seq }, on },
    });
  const markUnread = async () => {
    await markUnreadFrom(chat, conversation, message.seq);
    toast("Marked as unread.");
  };
  const remove = async () => {
    if (await confirm("Delete this message for everybody?", excerpt(message), "Delete"))
      await chat.delete(conversation, [message.id]);
  };
  /** @type {(Action | false)[]} */
  const all = [
    isWritable && { icon: "react", label: "React", key: "+", run: react },
    thread
      ? {
          icon: "next",
          label: "Show in the conversation",
          key: "t",
          run: () => navigation.open(conversation.key, message.seq),
        }
      : {
          icon: "thread",
          label: isWritable ? "Reply in thread" : "Open the thread",
          key: "t",
          run: () => openThread(message),
        },
    isWritable && {
      icon: "reply",
      label: "Quote and reply",
      key: "r",
      run: () => compose("reply", message),
    },
    !isPreview && {
      icon: "unread",
      label: "Mark as unread",
      key: "u",
      run: () => attempt(markUnread),
    },
    {
      icon: "copy",
      label: "Copy the text",
      key: "y",
      run: () => copyText(copyable(urgencyOf(conversation, message).rest)),
    },
    {
      icon: "link",
      label: "Copy a link",
      key: "l",
      run: () => copyText(`${location.origin}/${link}`, "Link copied"),
    },
    message.reactions.size > 0 && {
      icon: "people",
      label: "Who reacted",
      key: "w",
      run: () => openRare((rare) => rare.showReactions(context, message)),
    },
    !isOwn && {
      icon: "mention",
      label: "About the sender",
      key: "i",
      run: () => openRare((rare) => rare.showSender(context, message)),
    },
    mayPin(conversation) && {
      icon: "pin",
      label: on ? "Pin" : "Unpin",
      key: "p",
      run: () => attempt(pin),
    },
    isOwn &&
      isWritable && { icon: "edit", label: "Edit", key: "e", run: () => compose("edit", message) },
    !isPreview &&
      (isOwn || conversation.isModerator) && {
        icon: "delete",
        label: "Delete",
        key: "d",
        isDanger: true,
        run: () => attempt(remove),
      },
  ];
  return all.filter((action) => action !== false);
}

/**
 * @param {Context} context
 * @param {Message} message
 * @param {HTMLElement} anchor
 */
function showMenu(context, message, anchor) {
  const { chat, conversation, find } = context;
  const current = () => find(message.id) ?? message;
  const items = actionsFor(context, message).map((action) => ({
    ...action,
    name: action.icon,
    keys: shortcut(action.key),
    run: () => runAction(context, current(), action.key),
  }));
  const name = chat.model?.nameOf(conversation, message.senderKey, message.senderName);
  const menu = openMenu(`${name} · ${timeInWords(message.atMs, "date")}`, items, anchor);
  menu.follow(() => (current().isDeleted || chat.open !== conversation) && menu.close());
}

/**
 * @param {HTMLElement} toolbar
 * @param {Context} context
 * @param {Message} message
 */
export function drawToolbar(toolbar, context, message) {
  const props = {
    actions: actionsFor(context, message).filter(({ key }) => IN_TOOLBAR.includes(key)),
    run: (/** @type {string} */ key) => runAction(context, message, key),
    more: (/** @type {HTMLElement} */ anchor) => showMenu(context, message, anchor),
  };
  render(toolbar, props, ({ actions, run, more }) => [
    ...actions.map(({ icon, label, key }) =>
      iconButton(icon, `${label} (${shortcut(key)})`, () => run(key)),
    ),
    actions.length > 0 && menuButton("More actions", more),
  ]);
}
