// Goes to a conversation, joins, reads or makes a room, or begins to write to somebody.

import { awayUntil } from "../../model/away.js";
import { userKey } from "../../protocol/bytes.js";
import { Code, Feature, hasCode } from "../../protocol/codes.js";
import { directKey, roomKey } from "../../model/conversation.js";
import { fold, GROUP_RANK, isExact, isScattered, rank } from "../../text/names.js";
import { h, isComposing } from "../dom.js";
import { icon, iconButton } from "../icons.js";
import { followLink, isMessageLink } from "../jumps.js";
import { listedName } from "../list-row.js";
import { fullTitle } from "../person.js";
import { render } from "../render.js";
import { avatar, counted, foreign, verbatimInput } from "../widgets.js";
import { openDialog } from "./dialog.js";
import { openRare } from "./rare.js";

/** @import { Conversation as Info } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */
/** @import { Model } from "../../model/model.js" */
/** @import { Navigation } from "../navigation.js" */
/**
 * @typedef {object} Choice
 * @property {string} title Is unique, so a group has its room name here.
 * @property {string} [group] The names of a group's people, which are shown and searched instead.
 * @property {string} about
 * @property {string} [fullName]
 * @property {string} [topic]
 * @property {boolean} [isOnline]
 * @property {boolean} [isStranger] A person without a conversation, who comes after all rooms.
 * @property {() => Promise<string | undefined>} open Returns the key of the conversation.
 */

const MOST = 50;
/** Below every match of a name. */
const TOPIC_RANK = 1;
/** @type {Choice} */
const NEW_ROOM = { title: "New room…", about: "", open: async () => undefined };
const LINK = { ...NEW_ROOM, title: "Go to this message" };

/** @param {(string | false | undefined)[]} parts */
const inLine = (...parts) => parts.filter(Boolean).join(" · ");

/**
 * @param {Chat} chat
 * @param {Model} model
 * @param {Info[]} rooms Those that the user may join or read.
 * @param {boolean} isReading Rooms open without being joined.
 * @returns {Choice[]}
 */
function allChoices(chat, model, rooms, isReading) {
  const { online, byKey, active } = model.people;
  const own = [...model.conversations.values()].sort(
    (a, b) => b.alerts - a.alerts || b.lastAtMs - a.lastAtMs,
  );
  return [
    ...own.map((conversation) => {
      const { key, name, room, other, isGroup } = conversation;
      const person = byKey.get(userKey(other));
      return {
        title: name,
        group: isGroup ? fullTitle(model, conversation) : undefined,
        about: room
          ? inLine(room.archived && "Archived", room.topic)
          : ((awayUntil(person) || person?.away) ?? ""),
        fullName: person?.fullName,
        topic: room?.topic,
        isOnline: online.has(userKey(other)),
        open: async () => key,
      };
    }),
    ...rooms
      .filter(({ id }) => !model.conversations.has(roomKey(id)))
      .map(({ id, title, room }) => {
        const { archived, members = 0, topic } = room ?? {};
        const action = archived ? "Archived" : isReading ? "Read" : "Join";
        const about = inLine(action, counted(members, "member"), topic);
        const open = async () => (archived || isReading ? roomKey(id) : chat.join(id));
        return { title: `#${title}`, about, topic, open };
      }),
    ...active.flatMap(({ user, name, fullName, away }) => {
      if (!user || model.conversations.has(directKey(user))) return [];
      return {
        title: name,
        about: awayUntil(byKey.get(userKey(user))) || away,
        fullName,
        isStranger: true,
        isOnline: online.has(userKey(user)),
        open: async () => model.direct(user, name).key,
      };
    }),
  ];
}

/**
 * Asks for the rooms that the user may join or read. Without a server there are none, which is no
 * error.
 * @param {Chat} chat
 * @param {string} name
 */
async function findRooms({ client }, name) {
  try {
    const { roomList } = await client.request({ rooms: { search: name.toLowerCase() } });
    return roomList?.rooms ?? [];
  } catch (error) {
    if (hasCode(error, Code.DISCONNECTED)) return [];
    throw error;
  }
}

/**
 * @param {string} search
 * @param {Choice} choice
 */
function rankOf(search, { title, group, fullName, topic = "" }) {
  // A person comes before the groups that they are in.
  if (group) return search ? Math.min(rank(search, group), GROUP_RANK) : rank(search, title);
  if (!title.startsWith("#")) return rank(search, title, fullName);
  return rank(search, title) || (fold(topic).includes(fold(search)) ? TOPIC_RANK : 0);
}

/** @param {{choices: Choice[], selected: number, pick: (at: number) => unknown}} props */
const choicesView = ({ choices, selected, pick }) =>
  choices.map(({ title, group, fullName, about, isOnline }, at) => {
    const sign = title.startsWith("#") ? icon(group ? "people" : "room") : avatar(title, isOnline);
    const attributes = {
      id: `choice-${at}`,
      role: "option",
      "aria-selected": String(at === selected),
      click: () => pick(at),
    };
    return h(
      "li",
      attributes,
      title === NEW_ROOM.title ? icon("plus") : sign,
      listedName(group ?? title, fullName),
      foreign(about, "faint"),
    );
  });

/**
 * @param {Chat} chat
 * @param {Navigation} navigation
 * @param {string} [query]
 * @param {boolean} [isUnasked] Typing has opened it, so Enter alone opens only an exact name.
 */
export function showSwitcher(chat, navigation, query = "", isUnasked = false) {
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
    value: query,
    role: "combobox",
    "aria-controls": list.id,
    "aria-expanded": "true",
    "aria-label": "Name of a room or person",
    placeholder: "Name of a room or person",
    autofocus: true,
  });
  const newGroup = () => {
    dialog.close();
    openRare((rare) => rare.createGroup(chat, navigation, input.value));
  };
  const group = iconButton("people", "", newGroup, "New group…");
  group.classList.add("new-group");
  const reading = h("input", {
    type: "checkbox",
    name: "read",
    change: () => {
      input.focus();
      draw();
    },
  });
  const mayRead = model.supports(Feature.FULL_SEARCH);
  const options = h(
    "div",
    { class: "switcher-options" },
    group,
    mayRead && h("label", { class: "check" }, reading, "Read without joining"),
  );
  const dialog = openDialog("Find a room or person", [input, options, list], "tall");
  const all = () => allChoices(chat, model, rooms, reading.checked);
  /** @type {Info[]} */
  let rooms = [];
  /** @type {Choice[]} */
  let choices = [];
  /** The choices as they were first offered, by title. @type {Map<string, Choice>} */
  const offered = new Map();
  /** The title of the choice that the user has moved to. The list changes as answers arrive. */
  let chosen = "";
  let search = query.trim();
  let asked = Promise.resolve();
  const name = () => search.replace(/^[#@]/, "");
  const hasExact = () => choices[0] === LINK || isExact(rankOf(search, choices[0]));
  /** The choice that Enter opens, or -1. */
  const index = () => {
    if (chosen) return choices.findIndex(({ title }) => title === chosen);
    const isSentence = choices[0] === NEW_ROOM && /\s/.test(search);
    // The person who was meant may be missing from the list, for example without a server.
    const isGuess =
      ![NEW_ROOM, LINK].includes(choices[0]) && isScattered(rankOf(search, choices[0]));
    return isSentence || isGuess || (isUnasked && !hasExact()) ? -1 : 0;
  };

  /** @param {Choice} [clicked] */
  const choose = async (clicked) => {
    if (choices[0] === LINK) {
      dialog.close();
      return followLink(chat, navigation, search);
    }
    const open = async () => {
      // The room that was typed may be in the answer that is still on its way.
      if (!clicked && !chosen && name() && !hasExact()) await asked;
      const choice = clicked ?? choices[index()];
      if (!choice) throw new Error("no room or person has this name: choose one from the list");
      return dialog.element.open ? choice.open() : undefined;
    };
    await dialog.finish(open, (key) =>
      key ? navigation.open(key) : openRare((rare) => rare.createRoom(chat, navigation, name())),
    );
    if (dialog.element.open && search !== input.value.trim()) onInput();
  };
  /** Users of linked clusters are in no list. */
  const lookUp = async () => {
    const { found } = await chat.client.request({ lookup: { name: name().toLowerCase() } });
    return found?.user && model.direct(found.user, found.name).key;
  };
  const draw = () => {
    const byTitle = new Map(all().map((choice) => [choice.title, choice]));
    choices = [...offered.values()]
      .sort((a, b) => Number(!b.isStranger) - Number(!a.isStranger))
      .flatMap(({ title }) => byTitle.get(title) ?? [])
      .map((choice) => ({ ...choice, rank: rankOf(search, choice) }))
      .filter(({ rank }) => rank > 0)
      .sort((a, b) => b.rank - a.rank)
      .slice(0, MOST);
    if (/^@?[^\s#@]+@\S+$/.test(search) && !(choices[0] && hasExact()))
      choices.push({ title: name().toLowerCase(), about: "Write to this user", open: lookUp });
    choices = isMessageLink(search) ? [LINK] : [...choices, NEW_ROOM];
    const selected = index();
    const pick = (/** @type {number} */ at) => choose(choices[at]);
    render(list, { choices, selected, pick }, choicesView);
    input.setAttribute("aria-activedescendant", list.children[selected]?.id ?? "");
  };
  /** Only typing adds choices, and none moves, so no message changes what Enter opens. */
  const offer = () => {
    for (const choice of all()) if (!offered.has(choice.title)) offered.set(choice.title, choice);
    draw();
  };
  const onInput = () => {
    if (dialog.element.ariaBusy) return;
    const own = (search = input.value.trim());
    chosen = "";
    offer();
    if (choices[0] === LINK) return;
    asked = dialog.attempt(async () => {
      const found = await findRooms(chat, name());
      if (own !== search) return;
      rooms = found;
      offer();
    });
  };
  input.addEventListener("input", onInput);
  input.addEventListener("keydown", (event) => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (isComposing(event) || (!step && event.key !== "Enter")) return;
    event.preventDefault();
    if (!step) return void choose();
    chosen = choices.at(Math.max(index() + step, -1) % choices.length)?.title ?? "";
    draw();
    list.children[index()].scrollIntoView({ block: "nearest" });
  });
  onInput();
  dialog.follow(draw);
}
