// Asks before the user's data is removed from this browser.

import { countUnfinished } from "../../client/login.js";
import { attempt } from "../notices.js";
import { counted } from "../widgets.js";
import { confirm } from "./dialog.js";

/** @import { Chat } from "../../model/chat.js" */

/**
 * Empty if there are none.
 * @param {import("../../client/login.js").Unfinished} texts
 */
export const unfinishedInWords = ({ drafts, unsent }) =>
  [drafts && counted(drafts, "draft"), unsent && counted(unsent, "unsent message")]
    .filter(Boolean)
    .join(" and ");

/** @param {Chat} chat */
export const confirmLogout = (chat) =>
  attempt(async () => {
    const texts = unfinishedInWords(await countUnfinished());
    const lost = texts && ` That includes ${texts}.`;
    const canRevoke = chat.troubleSince === undefined || !chat.model;
    const stays = canRevoke
      ? ""
      : " The servers cannot be told now: log this device out from another one later.";
    if (
      !(await confirm(
        "Log out?",
        `All that this browser has stored is removed.${lost}${stays}`,
        "Log out",
      ))
    )
      return;
    const device = chat.model?.device.id;
    if (device && canRevoke) await chat.client.request({ revoke: { device } });
    await chat.push?.onLogout();
    await chat.client.forgetUser();
  });
