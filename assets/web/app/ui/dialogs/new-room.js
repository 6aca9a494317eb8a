// Makes a room.

import { h } from "../dom.js";
import { field, verbatimInput } from "../widgets.js";
import { openForm, submit } from "./dialog.js";

/**
 * @param {import("../../model/chat.js").Chat} chat
 * @param {import("../navigation.js").Navigation} navigation
 * @param {string} suggestion
 */
export function createRoom(chat, navigation, suggestion) {
  const name = verbatimInput({ name: "name", value: suggestion, required: true, autofocus: true });
  const topic = h("input", { name: "topic", autocomplete: "off" });
  const isPrivate = h("input", { name: "private", type: "checkbox" });
  const create = async () => {
    const title = name.value.trim().toLowerCase().replace(/^#/, "");
    await chat.changeRoom(undefined, {
      create: { name: title, topic: topic.value.trim(), private: isPrivate.checked },
    });
    return [...(chat.model?.conversations.values() ?? [])].find((one) => one.title === `#${title}`)
      ?.key;
  };
  const fields = [
    field("Name", name),
    field("Topic", topic),
    h("label", { class: "check" }, isPrivate, "Private: only those who are invited can join"),
    submit("Create room"),
  ];
  openForm("New room", fields, create, (key) => key && navigation.open(key));
}
