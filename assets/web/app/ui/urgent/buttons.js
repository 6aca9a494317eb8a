// The buttons that respond to an urgent message. They are disabled for a moment whenever another
// message may have moved under the pointer.

import { acknowledge, callOff, confirmDrill, takeOver } from "../../model/urgent-answers.js";
import { REACTION_MS } from "../../model/urgent-target.js";
import { mayAcknowledge, mayCallOff, mayTake } from "../../model/urgent.js";
import { openForm, submit } from "../dialogs/dialog.js";
import { attempt } from "../notices.js";
import { toast } from "../toast.js";
import { restFocus } from "../typing.js";
import { button, field, verbatimInput } from "../widgets.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Call } from "../../model/urgent.js" */

/** The message that each element shows. @type {WeakMap<HTMLElement, {key?: string, isSettled: boolean}>} */
const shown = new WeakMap();
let hasJustResponded = false;

/** Whether the element has shown this message long enough. @type {(chat: Chat, element: HTMLElement, key?: string) => boolean} */
function isSettled(chat, element, key) {
  const last = shown.get(element);
  if (last?.key === key) return Boolean(last?.isSettled);
  const current = { key, isSettled: false };
  shown.set(element, current);
  setTimeout(() => {
    current.isSettled = true;
    chat.onChange();
  }, REACTION_MS);
  return false;
}

/** @type {(chat: Chat, action: () => Promise<unknown>) => void} */
function respond(chat, action) {
  if (hasJustResponded) return;
  hasJustResponded = true;
  setTimeout(() => {
    hasJustResponded = false;
    chat.onChange();
  }, REACTION_MS);
  // A held key must not press the next message's button.
  if (document.activeElement instanceof HTMLButtonElement) document.activeElement.blur();
  restFocus();
  chat.onChange();
  void attempt(action);
}

/** @param {Chat} chat */
function askForCode(chat) {
  const code = verbatimInput({
    name: "code",
    inputmode: "numeric",
    required: true,
    autofocus: true,
  });
  const hint = "It is in the drill's push notification, and proves that the push arrived.";
  openForm(
    "Confirm the drill",
    [field("Code", code, hint), submit("Confirm")],
    () => confirmDrill(chat, code.value.trim()),
    toast,
  );
}

/**
 * Call this whenever the element is drawn, also without a message.
 * @param {Chat} chat
 * @param {HTMLElement} element
 * @param {Call} [call]
 */
export function buttonProps(chat, element, call) {
  const { model } = chat;
  const disabled = !isSettled(chat, element, call?.key) || hasJustResponded;
  if (!call || !model) return {};
  /** @param {typeof acknowledge} action */
  const by = (action) => () => respond(chat, () => action(chat, call));
  return {
    disabled,
    isAwaited: call.own?.isAwaited,
    answer: mayAcknowledge(call) && by(acknowledge),
    take: mayTake(model, call) && by(takeOver),
    enterCode: call.needsCode && (() => askForCode(chat)),
    end: mayCallOff(model, call) && by(callOff),
  };
}

/** @param {Partial<ReturnType<typeof buttonProps>>} props */
export function buttonsView({ disabled, isAwaited, answer, take, enterCode, end }) {
  return [
    answer &&
      button("Acknowledge", answer, { class: isAwaited ? "button primary" : "button", disabled }),
    take && button("Take", take, { title: "Acknowledge, and stop paging the others", disabled }),
    enterCode && button("Enter code", enterCode),
    end && button("Call off", end, { disabled }),
  ];
}
