// Clicks that reach their element. Between aiming and clicking, the element can move, be replaced, or
// be covered by a dialog. Such a click is dropped and repeated.

import assert from "node:assert/strict";
import { eventually } from "./wait.js";

/** Runs in the page. Returns the middle of an element, if a click there would reach it. */
export function middleOf(selector) {
  const element = document.querySelector(selector);
  if (!element) throw new Error(`nothing matches ${selector}`);
  element.scrollIntoView({ block: "nearest", inline: "nearest" });
  const box = element.getBoundingClientRect();
  const point = [box.x + box.width / 2, box.y + box.height / 2];
  if (element.disabled || !element.contains(document.elementFromPoint(...point)))
    throw new Error(`${element.outerHTML} cannot be clicked`);
  return point;
}

/** Runs in the page. Drops pointer events that miss the element, until a click has reached it. */
function guardClick(selector) {
  const over = (window.clickGuard = new AbortController());
  let hasMissed = false;
  const check = (event) => {
    hasMissed ||= !event.target.closest(selector);
    if (hasMissed) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (event.type === "click") {
      over.abort();
    }
  };
  for (const type of ["pointerdown", "mousedown", "click"])
    addEventListener(type, check, { capture: true, signal: over.signal });
}

/** Runs in the page. Returns whether the click has arrived, as it has if the document is new. */
function endGuard() {
  const hasArrived = window.clickGuard?.signal.aborted ?? true;
  window.clickGuard?.abort();
  return hasArrived;
}

export const click = (page, selector) =>
  eventually(async () => {
    const point = await page.evaluate(middleOf, selector);
    await page.evaluate(guardClick, selector);
    await page.mouse.click(...point);
    // The click may be loading another document, which fails a script.
    assert(await eventually(() => page.evaluate(endGuard)), `${selector} keeps moving`);
  });
