// Saves a file on the user's device.

import { safeName } from "../text/file-line.js";

/** @import { Bytes } from "../protocol/bytes.js" */

/** A download is given this long to begin. */
const SAVE_MS = 60_000;

/**
 * Hands a file to the browser's downloads, with a type that it does not display.
 * @param {string} name
 * @param {Bytes} bytes
 */
export function save(name, bytes) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  link.download = safeName(name);
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), SAVE_MS);
}
