// Chooses a reaction.

import { openRare } from "./rare.js";

/** @param {(text: string) => unknown} onChoice */
export const chooseReaction = (onChoice) =>
  openRare((rare) => new rare.EmojiPicker("reaction", onChoice));
