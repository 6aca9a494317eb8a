// The line below the list of conversations that offers push, or says that it has stopped.

import { PushState } from "../../generated.js";
import { NEEDS_HOME_SCREEN } from "../dom.js";
import { ADD_TO_HOME_SCREEN } from "../home-screen.js";
import { attempt } from "../notices.js";
import { showPush } from "./dialog.js";

/** @param {import("../../model/chat.js").Chat} chat */
export function pushOffer(chat) {
  const { push } = chat;
  if (!push?.isLoaded) return undefined;
  const open = () => showPush(chat);
  if (push.isWanted && push.problem) return { label: "Push has stopped here", open };
  if (push.isWanted !== undefined) return undefined;
  const decline = () => attempt(() => push.turnOff());
  if (NEEDS_HOME_SCREEN) return { label: ADD_TO_HOME_SCREEN, open, decline };
  if (push.obstacle || push.info?.state !== PushState.ON) return undefined;
  return { label: "Turn on push notifications", open: () => showPush(chat, "on"), decline };
}
