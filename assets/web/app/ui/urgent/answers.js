// Shows below an urgent message who has answered it, with the buttons that answer and end it.

import { answersTo, callsIn } from "../../model/urgent.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { foreign } from "../widgets.js";
import { buttonProps, buttonsView } from "./buttons.js";

/**
 * @param {HTMLElement} element
 * @param {import("../../model/model.js").Model} model
 * @param {import("../message-actions.js").Context} context
 * @param {bigint} seq
 */
export function drawAnswers(element, model, { chat, conversation }, seq) {
  const call = callsIn(model, conversation).find((one) => one.seq === seq);
  const props = {
    lines: call ? answersTo(model, call) : [],
    isSender: call?.sender === model.myName,
    buttons: buttonProps(chat, element, call),
  };
  render(element, props, ({ lines, isSender, buttons }) => [
    ...lines.map(({ label, text, isFailure }) =>
      h(
        "p",
        { class: isFailure && (isSender ? "unreached own" : "unreached") },
        h("b", {}, `${label}: `),
        foreign(text),
      ),
    ),
    ...buttonsView(buttons),
  ]);
}
