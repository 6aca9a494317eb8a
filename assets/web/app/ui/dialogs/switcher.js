// Goes to a conversation, joins or makes a room, or begins to write to somebody.

import { userKey } from "../../protocol/bytes.js";
import { directKey, roomKey } from "../../model/conversation.js";
import { h, isComposing, update } from "../dom.js";
import { avatar, counted, field, foreign, icon, verbatimInput } from "../widgets.js";
import { openDialog, openForm, submit } from "./dialog.js";

/** @import { Conversation as Info } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Model } from "../../model/model.js" */
/** @import { Navigation } from "../navigation.js" */
/**
 * @typedef {object} Choice
 * @property {string} title
 * @property {string} about
 * @property {boolean} [isOnline]
 * @property {() => Promise<string | undefined>} open Returns the key of the conversation.
 */

const MOST = 50;

/**
 * @param {Chat} chat
 * @param {Model} model
 * @param {Info[]} rooms Those that the user may join.
 * @returns {Choice[]}
 */
function known(chat, model, rooms) {
  const { online, byKey, active } = model.people;
  const own = [...model.conversations.values()].sort(
    (a, b) => b.alerts - a.alerts || b.lastAtMs - a.lastAtMs,
  );
  return [
    ...own.map(({ key, title, room, other }) => {
      const about = room?.topic ?? byKey.get(userKey(other))?.fullName ?? "";
      return { title, about, isOnline: online.has(userKey(other)), open: async () => key };
    }),
    ...rooms
      .filter(({ id }) => !model.conversations.has(roomKey(id)))
      .map(({ id, title, room }) => {
        const about = [`Join · ${counted(room?.members ?? 0, "member")}`, room?.topic]
          .filter(Boolean)
          .join(" · ");
        return { title: `#${title}`, about, open: () => chat.join(id) };
      }),
    ...active.flatMap(({ user, name, fullName }) => {
      if (!user || model.conversations.has(directKey(user))) return [];
      return {
        title: name,
        about: fullName,
        isOnline: online.has(userKey(user)),
        open: async () => model.direct(user, name).key,
      };
    }),
  ];
}

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 */
export function showSwitcher(chat, navigation) {
  const { model } = chat;
  if (!model) return;
  const list = h("ul", {
    id: "choices",
    class: "choices",
    role: "listbox",
    "aria-label": "Rooms and people",
  });
  const input = verbatimInput({
    name: "find",
    role: "combobox",
    "aria-controls": list.id,
    "aria-expanded": "true",
    "aria-label": "Name of a room or person",
    placeholder: "Name of a room or person",
    autofocus: true,
  });
  const dialog = openDialog("Find a room or person", [input, list], "tall");
  /** @type {Info[]} */
  let rooms = [];
  /** @type {Choice[]} */
  let choices = [];
  /** The title of the choice that the user has moved to. The list changes as answers arrive. */
  let chosen = "";
  let asked = Promise.resolve();
  const typed = () => input.value.trim().toLowerCase().replace(/^[#@]/, "");
  const index = () =>
    Math.max(
      choices.findIndex(({ title }) => title === chosen),
      0,
    );

  const choose = (/** @type {Choice} */ choice) =>
    dialog.attempt(async () => {
      const key = await choice.open();
      dialog.close();
      if (key) navigation.open(key);
    });
  /** Users of linked clusters are in no list. */
  const lookUp = async () => {
    const { found } = await chat.client.request({ lookup: { name: typed() } });
    return found?.user && model.direct(found.user, found.name).key;
  };
  const draw = () => {
    const word = typed();
    const nameOf = (/** @type {Choice} */ { title }) => title.replace(/^#/, "");
    const rank = (/** @type {Choice} */ one) =>
      Number(nameOf(one) === word) + Number(nameOf(one).startsWith(word));
    const isWanted = (/** @type {Choice} */ one) =>
      one.title.startsWith("#") || !input.value.startsWith("#");
    choices = known(chat, model, rooms).filter(
      (one) => isWanted(one) && `${one.title} ${one.about}`.toLowerCase().includes(word),
    );
    choices = choices.sort((a, b) => rank(b) - rank(a)).slice(0, MOST);
    if (word.includes("@") && !choices.some(({ title }) => title === word))
      choices.push({ title: word, about: "Write to this user", open: lookUp });
    choices.push({
      title: "New room…",
      about: "",
      open: async () => void createRoom(chat, navigation, word),
    });
    update(
      list,
      [index(), ...choices.map(({ title, about, isOnline }) => title + about + isOnline)],
      () =>
        choices.map((choice, at) => {
          const attributes = {
            id: `choice-${at}`,
            role: "option",
            "aria-selected": String(at === index()),
            click: () => choose(choice),
          };
          const sign =
            at === choices.length - 1
              ? icon("attach")
              : choice.title.startsWith("#")
                ? icon("room")
                : avatar(choice.title, choice.isOnline);
          return h(
            "li",
            attributes,
            sign,
            foreign(nameOf(choice), "name"),
            foreign(choice.about, "faint"),
          );
        }),
    );
    input.setAttribute("aria-activedescendant", `choice-${index()}`);
  };
  const ask = () => {
    const search = typed();
    asked = dialog.attempt(async () => {
      const { roomList } = await chat.client.request({ rooms: { search } });
      if (search === typed()) rooms = roomList?.rooms.filter(({ room }) => !room?.archived) ?? [];
      draw();
    });
  };
  input.addEventListener("input", () => {
    chosen = "";
    draw();
    ask();
  });
  input.addEventListener("keydown", async (event) => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (isComposing(event) || (!step && event.key !== "Enter")) return;
    event.preventDefault();
    if (step) {
      chosen = choices.at((index() + step) % choices.length)?.title ?? "";
      draw();
      return list.children[index()].scrollIntoView({ block: "nearest" });
    }
    // The room that was typed may be in the answer that is still on its way.
    if (!chosen && !choices.some(({ title }) => title.replace(/^#/, "") === typed())) await asked;
    await choose(choices[index()]);
  });
  dialog.follow(draw);
  ask();
}

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 * @param {string} suggestion
 */
function createRoom(chat, navigation, suggestion) {
  const name = verbatimInput({ name: "name", value: suggestion, required: true, autofocus: true });
  const topic = h("input", { name: "topic", autocomplete: "off" });
  const isPrivate = h("input", { name: "private", type: "checkbox" });
  const create = async () => {
    const title = name.value.trim().toLowerCase().replace(/^#/, "");
    await chat.changeRoom(undefined, {
      create: { name: title, topic: topic.value.trim(), private: isPrivate.checked },
    });
    const room = [...(chat.model?.conversations.values() ?? [])].find(
      (one) => one.title === `#${title}`,
    );
    if (room) navigation.open(room.key);
  };
  const privacy = h(
    "label",
    { class: "check" },
    isPrivate,
    "Private: only those who are invited can join",
  );
  openForm(
    "New room",
    create,
    field("Name", name),
    field("Topic", topic),
    privacy,
    submit("Create room"),
  );
}
