// Returns a message that was not sent to the input of its conversation or thread.

import { messageKey } from "../protocol/bytes.js";
import { splitUrgency } from "../text/urgency.js";
import { Draft } from "./draft.js";

/** @import { Unsent } from "../client/storage.js" */
/** @import { Chat } from "./chat.js" */

/**
 * @param {Unsent} entry
 * @param {string} label Names the sender of the message that it replies to.
 */
function draftOf({ text, mustPage, refersTo, isUnquoted, file }, label) {
  const attached = file && {
    name: file.info.name,
    size: Number(file.info.size),
    source: /** @type {const} */ ("chosen"),
    file: { ...file, isUploaded: false },
  };
  return new Draft({
    text: mustPage ? `/urgent ${splitUrgency(text).rest}` : text,
    isLiteral: !mustPage && text.trimStart().startsWith("/"),
    subject:
      refersTo && !isUnquoted ? { mode: "reply", id: refersTo, label, before: "" } : undefined,
    attached: attached ? [attached] : [],
  });
}

/**
 * Moves a failed message to the input. A draft that is already there is set aside.
 * @param {Chat} chat
 * @param {Unsent} entry
 * @param {string} label Names the sender of the message that it replies to.
 */
export async function editUnsent({ client, drafts: store }, entry, label) {
  const root = entry.isUnquoted && entry.refersTo;
  const drafts = store.of(entry.place + (root ? `/${messageKey(root)}` : ""));
  const key = drafts.newKey();
  await client.moveToDrafts(store.user, entry, [key, draftOf(entry, label).record]);
  store.announce();
  await store.load();
  const draft = drafts.all.find((one) => one.key === key);
  if (draft) drafts.select(draft);
}
