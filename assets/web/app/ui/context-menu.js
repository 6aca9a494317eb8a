// Opens the context menu of an element by a right click, the menu key or a long press.

/** Safari on iOS fires no `contextmenu` event, so the press is timed here. */
const LONG_PRESS_MS = 500;

/**
 * @param {HTMLElement} element
 * @param {() => void} open
 */
export function onContextMenu(element, open) {
  /** @type {number | undefined} */
  let timer;
  /** The finger that has opened the menu is still down. */
  let isHeld = false;
  const cancel = () => {
    clearTimeout(timer);
    timer = undefined;
  };
  const openOnce = () => {
    if (isHeld) return;
    isHeld = timer !== undefined;
    cancel();
    open();
  };
  element.addEventListener("contextmenu", (event) => {
    event.preventDefault();
    openOnce();
  });
  const start = () => {
    cancel();
    timer = setTimeout(openOnce, LONG_PRESS_MS);
  };
  element.addEventListener("touchstart", start, { passive: true });
  // The browser cancels the pointer when the touch turns into scrolling.
  element.addEventListener("pointercancel", cancel);
  for (const name of ["touchend", "touchcancel"]) {
    element.addEventListener(name, (event) => {
      // Lifting the finger would otherwise click whatever the menu has put below it.
      if (isHeld && event.cancelable) event.preventDefault();
      isHeld = false;
      cancel();
    });
  }
}
