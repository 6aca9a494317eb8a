// Matches keys to shortcuts, whatever the keyboard layout is.

import { IS_APPLE } from "./dom.js";

/**
 * Returns the key's name in lower case. With a non-Latin layout, a letter key has the name of the
 * Latin letter at its position, so Ctrl+л is Ctrl+K.
 * @param {KeyboardEvent} event
 */
export function shortcutKey(event) {
  const { key, code, keyCode, altKey, ctrlKey } = event;
  const latin = /^Key([A-Z])$/.exec(code)?.[1];
  // AltGr and a Mac's Option key type characters. Windows reports AltGr as Ctrl and Alt.
  const isTyping = (altKey && (ctrlKey || IS_APPLE)) || event.getModifierState("AltGraph");
  if (!latin || isTyping || /^[a-z]$/i.test(key)) return key.toLowerCase();
  // Hebrew and Greek have punctuation on some letter keys. So has Dvorak, but with other key codes.
  const isNonLatin = /\P{ASCII}/u.test(key) || keyCode === latin.charCodeAt(0);
  return (isNonLatin ? latin : key).toLowerCase();
}
