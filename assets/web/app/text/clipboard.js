// Prepares other people's text for the clipboard, as crates/tui/src/chat/text/clipboard.rs does.

import { withoutColours } from "./printable.js";

/**
 * Removes control characters, which could take effect where the text is pasted. Tabs and line
 * breaks stay, except for line breaks at the end, which would make a shell run the line.
 * @param {string} text
 */
export const copyable = (text) =>
  withoutColours(text)
    .replace(/\r\n?/g, "\n")
    .replace(/(?![\t\n])\p{Cc}/gu, "")
    .replace(/(?<!\n)\n+$/, "");
