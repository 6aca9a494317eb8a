// Draws a QR code that a server has computed.

import { h } from "./dom.js";
import { outline } from "./widgets.js";

/** Scanners need this many light modules around the code. */
const QUIET_ZONE = 4;

/**
 * @param {{qr: Uint8Array, qrWidth: number}} code
 * @param {string} label
 */
export function qrCode({ qr, qrWidth }, label) {
  const side = qrWidth + 2 * QUIET_ZONE;
  const modules = Array.from(qr, (isDark, at) =>
    isDark ? `M${at % qrWidth} ${Math.floor(at / qrWidth)}h1v1h-1z` : "",
  );
  const svg = outline(modules.join(""));
  svg.setAttribute("viewBox", `${-QUIET_ZONE} ${-QUIET_ZONE} ${side} ${side}`);
  return h("div", { class: "qr", role: "img", "aria-label": label }, svg);
}
