// Whether somebody is looking at the conversation.

import { isSeen } from "../model/unread.js";
import { openDialogs } from "./dom.js";

/** By the wall clock, which also runs while the device sleeps. */
let lastInputMs = Date.now();

export const isWatched = () =>
  isSeen({
    isInView: !document.hidden,
    hasFocus: document.hasFocus(),
    isCovered: openDialogs().length > 0,
    idleMs: Math.abs(Date.now() - lastInputMs),
  });

/** @param {() => void} onReturn Called when the user may be looking again. */
export function watchAttention(onReturn) {
  const options = { capture: true, passive: true };
  const onInput = () => {
    const wasWatched = isWatched();
    lastInputMs = Date.now();
    if (!wasWatched && isWatched()) onReturn();
  };
  for (const name of ["keydown", "beforeinput", "pointerdown", "click", "wheel"])
    addEventListener(name, onInput, options);
  let lastPoint = "";
  addEventListener("pointermove", ({ screenX, screenY }) => {
    // Rows that move below a resting pointer can cause this event, too.
    const point = `${screenX} ${screenY}`;
    if (point !== lastPoint) onInput();
    lastPoint = point;
  });
  addEventListener("focus", onInput);
  addEventListener("close", onReturn, options);
}
