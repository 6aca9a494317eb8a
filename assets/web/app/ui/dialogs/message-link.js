// Goes to the message of a link, or says why that is not possible.

import { locate, roomToJoin } from "../../model/locate.js";
import { Code, Feature, hasCode } from "../../protocol/codes.js";
import { parseMessageLink } from "../../text/message-link.js";
import { fill, h } from "../dom.js";
import { toast } from "../toast.js";
import { button, foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";

const DAMAGED = "This link is incomplete. Ask its sender to copy all of it.";
const OFFLINE = "The message opens as soon as a server answers.";
const UNSAVED = "This message is not in the offline cache. It opens as soon as a server answers.";
const BANNED = "This message seems to be in a room from which you are banned.";
const UNREADABLE =
  "This message was removed, is from before you joined, or is in a private conversation that you are not in. Ask the sender of the link.";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../navigation.js").Navigation} navigation
 * @param {string} url
 */
export function openMessageLink(chat, navigation, url) {
  const link = parseMessageLink(url);
  const state = h("p", { role: "status" });
  const buttons = h("div", { class: "buttons" });
  const dialog = openDialog("Link to a message", [state, buttons], "small late");
  if (!link) return fill(state, DAMAGED);

  /** @type {(text: string, ...choices: HTMLElement[]) => void} */
  const show = (text, ...choices) => {
    fill(state, foreign(text));
    fill(buttons, ...choices);
  };
  const offerRoom = async () => {
    const found = await roomToJoin(chat, link);
    // Of a public room in this cluster, a current server has shown all that joining would.
    const wasSearched =
      chat.model?.supports(Feature.FULL_SEARCH) &&
      found?.room?.sharedHistory &&
      !found.room.private &&
      !found.title.includes("@");
    if (!found || wasSearched) return show(UNREADABLE);
    const title = `#${found.title}`;
    const advice = found.room?.sharedHistory
      ? "Join it to read on."
      : "New members do not see its earlier messages.";
    const join = button(`Join ${title}`, () => go(found.id), { class: "button primary" });
    // A link from another cluster may have the number of a room here by chance.
    show(`This message seems to be in ${title}, which you are not in. ${advice}`, join);
  };
  /** @param {bigint} [room] Is joined first. */
  const follow = async (room) => {
    show("Looking for the message…");
    const joined = room && (await chat.join(room));
    const found = await locate(chat, link);
    const key = found?.conversation.key ?? joined;
    if (!dialog.element.open) return;
    if (!key) return offerRoom();
    dialog.close();
    navigation.open(key, found?.message.seq);
    if (!found) toast("You have joined, but the message is not among those that you can read.");
  };
  /** @type {(room?: bigint) => Promise<void>} */
  const go = (room) =>
    dialog.attempt(async () => {
      const nextSession = chat.client.nextSession();
      try {
        await follow(room);
      } catch (error) {
        if (!room && hasCode(error, Code.BANNED)) return show(BANNED);
        const retry = button("Try again", () => go());
        // A tap on a notification often wakes a page that has yet to notice its dead connection.
        const isOffline = chat.copy?.isShown || hasCode(error, Code.DISCONNECTED);
        if (room || !isOffline) {
          show("The message could not be opened.", retry);
          throw error;
        }
        if (chat.copy?.isShown) show(UNSAVED);
        else show(OFFLINE, retry);
        void nextSession.then(() => (dialog.element.open ? go() : undefined));
      }
    });
  void go();
}
