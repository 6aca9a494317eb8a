// The entry of the part with the list of emoji, which is generated from the terminal's.

export { EMOJI_GROUPS, emojiNamed, findEmoji } from "./text/emoji-list.js";
