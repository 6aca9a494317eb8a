// Offers the settings of a room that the user's role may change.

import { actingRole } from "../../model/room-rights.js";
import { Kind, Role } from "../../protocol/codes.js";
import { noteInWords } from "../../text/notes.js";
import { confirm, openDialog } from "../dialogs/dialog.js";
import { h } from "../dom.js";
import { render } from "../render.js";
import { toast } from "../toast.js";
import { button, timeInWords } from "../widgets.js";
import { editSetting, rowButton, settingRow } from "./context.js";
import { ROOM_SWITCHES } from "./switches.js";

/** @import { Panel, RoomContext } from "./context.js" */
/** @import { Switch } from "./switches.js" */

/** Only notes with words that a user has chosen can be deleted. */
const FREE_TEXT = /^(topic|renamed) .|\n/s;

/** @type {(context: RoomContext, setting: Switch, on: boolean) => Promise<boolean>} */
async function turn({ chat, conversation: { id, room } }, { key, beforeOn, beforeOff }, on) {
  // The servers refuse the change if the room is changed while the question is open.
  const version = room?.version;
  const question = on ? beforeOn : beforeOff;
  if (question && !(await confirm(...question))) return false;
  if (key === "openMentions") await chat.setAttribute({ openMentions: { room: id, on, version } });
  else await chat.changeRoom(id, { [key]: on, version });
  return true;
}

/** @param {RoomContext} context */
function showEarlierTopics({ chat, conversation }) {
  const list = h("div");
  const hint = "To find older ones, open the room and scroll back first.";
  const dialog = openDialog("Topics, names and reasons", [list, h("small", {}, hint)]);
  dialog.follow(() => {
    const notes = (conversation.timeline?.messages ?? [])
      .filter(({ kind, written }) => kind === Kind.NOTE && FREE_TEXT.test(written))
      .map(({ id, seq, senderName, written, atMs }) => {
        const text = `${senderName || "an administrator"} ${noteInWords(written)}`;
        const remove = async () => {
          if (await confirm("Delete this for everybody?", text, "Delete"))
            await chat.delete(conversation, [id]);
        };
        return { seq, text, at: timeInWords(atMs, "date"), remove: () => dialog.attempt(remove) };
      });
    render(list, { notes: notes.reverse() }, ({ notes }) => [
      notes.length === 0 && h("p", {}, "The loaded messages have none."),
      ...notes.map(({ seq, text, at, remove }) =>
        settingRow(at, text, button("Delete", remove, { name: `delete ${seq}` })),
      ),
    ]);
  });
}

/** @param {Switch & {isOn?: boolean, isBusy: boolean, set: (on: boolean) => unknown}} props */
function switchRow({ key, label, about, isOn, isBusy, set }) {
  if (isOn === undefined) {
    const on = rowButton("On", `${label}: on`, () => set(true));
    const off = rowButton("Off", `${label}: off`, () => set(false));
    const both = h("span", { class: "buttons" }, on, off);
    return settingRow(label, `${about} This server does not report whether it is on.`, both);
  }
  const control = h("button", {
    type: "button",
    role: "switch",
    class: "switch",
    name: key,
    "aria-label": label,
    "aria-description": about,
    "aria-checked": String(isOn),
    "aria-busy": String(isBusy),
    click: () => set(!isOn),
  });
  return settingRow(label, about, control);
}

/** @type {(context: RoomContext) => Panel} */
export function settingsPanel(context) {
  const { conversation, roster, attempt } = context;
  const element = h("div");
  /** @type {Set<Switch>} */
  const busy = new Set();
  // Each change needs the version that the one before it has made.
  let queue = Promise.resolve();
  const values = () => ({
    ...conversation.room,
    openTopic: roster.hasOpenTopic,
    openMentions: conversation.details?.openMentions ?? false,
  });
  /** @type {(setting: Switch, on: boolean) => Promise<void>} */
  const set = async (setting, on) => {
    if (busy.has(setting)) return;
    busy.add(setting);
    draw();
    const change = async () => {
      if (await turn(context, setting, on)) toast(`${setting.label}: ${on ? "on" : "off"}`);
    };
    await (queue = queue.then(() => attempt(change)));
    busy.delete(setting);
    draw();
  };
  const rename = () =>
    editSetting(context, {
      key: "name",
      label: "Name",
      hint: "Use a–z, digits, dots, hyphens and underscores. Scripts need the new name.",
      read: () => conversation.name.slice(1),
    });
  const draw = () => {
    const own = actingRole(conversation);
    const switches = ROOM_SWITCHES.filter(
      ({ key, role }) => role <= own && (key !== "openTopic" || roster.isLoaded),
    ).map((setting) => ({
      ...setting,
      isOn: values()[setting.key],
      isBusy: busy.has(setting),
      set: (/** @type {boolean} */ on) => set(setting, on),
    }));
    const props = {
      title: conversation.title,
      isOwner: own === Role.OWNER,
      switches,
      rename,
      review: !conversation.room?.archived && (() => showEarlierTopics(context)),
    };
    render(element, props, ({ title, isOwner, switches, rename, review }) => [
      isOwner && settingRow("Name", title, rowButton("Rename", "Rename this room", rename)),
      ...switches.map(switchRow),
      review &&
        settingRow(
          "Earlier topics",
          "A replaced topic stays in the history until it is deleted.",
          rowButton("Review", "Review earlier topics", review),
        ),
    ]);
  };
  return { element, draw };
}
