// Offers to join or read a room that a text names. Servers list no private room to outsiders, so
// such a room gets the same answer as one that does not exist.

import { roomKey } from "../../model/conversation.js";
import { Feature } from "../../protocol/codes.js";
import { fill, h } from "../dom.js";
import { button, counted, foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../navigation.js").Navigation} navigation
 * @param {string} name
 */
export async function offerRoom(chat, navigation, name) {
  const state = h("div", { role: "status" }, "Looking for the room…");
  const dialog = openDialog(`#${name}`, [state], "small");
  await dialog.attempt(async () => {
    const { roomList } = await chat.client
      .request({ rooms: { search: name } })
      .finally(() => fill(state));
    const found = roomList?.rooms.find(({ title }) => title === name);
    if (!found?.room)
      return fill(
        state,
        "No room of this name is open to you. If it is private, ask a member to invite you.",
      );
    const { topic, members, archived, sharedHistory } = found.room;
    const mayRead = sharedHistory && chat.model?.supports(Feature.FULL_SEARCH);
    const read = () => {
      dialog.close();
      navigation.open(roomKey(found.id));
    };
    if (archived && mayRead) return dialog.element.open && read();
    if (archived) return fill(state, "This room is archived. Its owners can reopen it.");
    const join = () =>
      dialog.finish(
        () => chat.join(found.id),
        (key) => navigation.open(key),
      );
    fill(
      state,
      h("p", {}, `You are not in this room. It has ${counted(members, "member")}.`),
      topic !== "" && h("p", { class: "faint" }, foreign(topic)),
    );
    state.after(
      h(
        "div",
        { class: "buttons" },
        button("Cancel", dialog.close),
        mayRead && button("Read without joining", read),
        button("Join", join, { class: "button primary" }),
      ),
    );
  });
}
