// Shows a room's topic and kind, and the user's own choices for it.

import { mayPin } from "../../model/member-rights.js";
import { leavingWarning } from "../../model/members.js";
import { Notify, Role } from "../../protocol/codes.js";
import { confirm } from "../dialogs/dialog.js";
import { showExport } from "../dialogs/export.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { TextView } from "../text.js";
import { editSetting, rowButton, settingRow } from "./context.js";

/** @import { Chat } from "../../model/chat.js" */
/** @import { Conversation } from "../../model/conversation.js" */
/** @import { Panel, RoomContext } from "./context.js" */

const LEVELS = {
  [Notify.MENTIONS]: "Mentions and replies",
  [Notify.ALL]: "Every message",
  [Notify.NOTHING]: "Nothing",
};

/** @type {(chat: Chat, conversation: Conversation) => Promise<void>} */
export async function confirmLeaving(chat, conversation) {
  const details =
    (await leavingWarning(chat, conversation)) || "You can join it again at any time.";
  if (await confirm(`Leave ${conversation.title}?`, details, "Leave"))
    await chat.changeRoom(conversation.id, { role: { role: Role.NONE } });
}

/** @param {Conversation} conversation */
function rulesInWords({ room, name }) {
  const [, cluster] = name.split("@");
  const rules = [
    cluster && `It belongs to the cluster ${cluster}, whose users run it.`,
    room?.archived && "It is archived: nobody can write or join.",
    !room?.archived && (room?.private ? "Only invited people can join." : "Everybody can join."),
    room?.default && "New users are added to it.",
    `New members ${room?.sharedHistory ? "can" : "cannot"} read earlier messages.`,
    room?.moderated && "Only moderators, and members whom they allow, can write.",
  ];
  return rules.filter(Boolean).join(" ");
}

/** @param {RoomContext} context */
function levelChooser({ chat, conversation, attempt }) {
  let pending = 0;
  const change = async () => {
    pending++;
    await attempt(() => chat.changeRoom(conversation.id, { notify: Number(element.value) }));
    pending--;
    draw();
  };
  const options = Object.entries(LEVELS).map(([value, label]) => h("option", { value }, label));
  /** @type {HTMLSelectElement} */
  const element = h("select", { name: "notify", "aria-label": "Notify me of", change }, ...options);
  const draw = () => {
    const level = String(conversation.room?.notify);
    if (pending === 0 && element.value !== level) element.value = level;
  };
  return { element, draw };
}

/** @type {(context: RoomContext) => Panel} */
export function aboutPanel(context) {
  const { chat, conversation, attempt } = context;
  const element = h("div");
  const topic = new TextView();
  const level = levelChooser(context);
  const read = () => conversation.room?.topic ?? "";
  const hint = "It stands below the room's name, and can have links.";
  const fixed = {
    level: level.element,
    edit: () => editSetting(context, { key: "topic", label: "Topic", hint, read }),
    save: () => showExport(chat, conversation),
    leave: () => attempt(() => confirmLeaving(chat, conversation)),
  };
  const draw = () => {
    topic.draw({ text: read(), author: conversation.name, isLine: true });
    level.draw();
    const props = {
      ...fixed,
      topic: read() ? topic.element : "This room has no topic.",
      mayEdit: mayPin(conversation),
      kind: conversation.room?.private ? "Private room" : "Public room",
      rules: rulesInWords(conversation),
      scope: `This holds on all your devices.${conversation.isMuted ? " The room is also muted for a while." : ""}`,
      isMember: !conversation.isInvitation,
    };
    render(element, props, ({ topic, mayEdit, edit, kind, rules, isMember, ...own }) => {
      const forMembers = [
        settingRow("Notify me of", own.scope, own.level),
        settingRow(
          "Export",
          "Save the messages as a file.",
          rowButton("Export", "Export this room", own.save),
        ),
        settingRow(
          "Leave",
          "Your messages stay in the room.",
          rowButton("Leave", "Leave this room", own.leave),
        ),
      ];
      return [
        settingRow("Topic", topic, mayEdit && rowButton("Edit", "Edit the topic", edit)),
        settingRow(kind, rules),
        ...(isMember ? forMembers : []),
      ];
    });
  };
  return { element, draw };
}
