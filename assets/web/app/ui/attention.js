// Whether somebody is looking at the conversation.

import { isSeen } from "../model/unread.js";
import { openDialogs } from "./dom.js";

/** By the wall clock, which also runs while the device sleeps. */
let lastInputMs = Date.now();
/** Alt is held while the user steps through conversations on the way to another one. */
let isPassing = false;
let inputs = 0;
let isInputAwaited = false;

/** Rises with each key, click, touch, scroll and pointer movement. */
export const inputCount = () => inputs;

/** Makes the next input count as the user's return. */
export function awaitInput() {
  isInputAwaited = true;
}

export const isWatched = () =>
  isSeen({
    isInView: !document.hidden && !isPassing,
    hasFocus: document.hasFocus(),
    isCovered: openDialogs().length > 0,
    idleMs: Math.abs(Date.now() - lastInputMs),
  });

/** @param {() => void} onReturn Called when the user may be looking again. */
export function watchAttention(onReturn) {
  const options = { capture: true, passive: true };
  /** @param {Event} event */
  const onInput = (event) => {
    const wasWatched = isWatched() && !isInputAwaited;
    isInputAwaited = false;
    inputs++;
    lastInputMs = Date.now();
    isPassing = "altKey" in event && event.altKey === true;
    if (!wasWatched && isWatched()) onReturn();
  };
  for (const name of ["keydown", "keyup", "beforeinput", "pointerdown", "click", "wheel"])
    addEventListener(name, onInput, options);
  let lastPoint = "";
  addEventListener("pointermove", (event) => {
    // WebKit also sends this event when rows move below a resting pointer.
    const point = `${event.screenX} ${event.screenY}`;
    if (lastPoint && point !== lastPoint) onInput(event);
    lastPoint = point;
  });
  addEventListener("focus", onInput);
  addEventListener("close", onReturn, options);
}
