// Shows below an urgent message who has answered it, with the buttons that answer and end it.

import { acknowledge, callOff } from "../../model/urgent-answers.js";
import { answersTo, callsIn, mayAcknowledge, mayCallOff } from "../../model/urgent.js";
import { h } from "../dom.js";
import { attempt } from "../notices.js";
import { render } from "../render.js";
import { restFocus } from "../typing.js";
import { button, foreign } from "../widgets.js";

/** The button goes away, and would take the focus with it. @param {() => Promise<unknown>} action */
export function answerBy(action) {
  if (document.activeElement instanceof HTMLButtonElement) document.activeElement.blur();
  restFocus();
  return attempt(action);
}

/**
 * @param {HTMLElement} element
 * @param {import("../../model/model.js").Model} model
 * @param {import("../message-actions.js").Context} context
 * @param {bigint} seq
 */
export function drawAnswers(element, model, { chat, conversation }, seq) {
  const call = callsIn(model, conversation).find((one) => one.seq === seq);
  const props = {
    groups: call ? answersTo(call) : [],
    kind: call?.own?.isAwaited ? "button primary" : "button",
    answer: call && mayAcknowledge(call) && (() => answerBy(() => acknowledge(chat, call))),
    end: call && mayCallOff(model, call) && (() => answerBy(() => callOff(chat, call))),
  };
  render(element, props, ({ groups, kind, answer, end }) => [
    ...groups.map(({ label, names }) =>
      h("p", {}, h("b", {}, `${label}: `), foreign(names.join(", "))),
    ),
    answer && button("Acknowledge", answer, { class: kind }),
    end && button("Call off", end),
  ]);
}
