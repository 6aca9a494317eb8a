// Small cards for what a row or the header has no room for: a person, reactions, the whole topic.

import { h } from "../dom.js";
import { reactionsOf } from "../message-parts.js";
import { namesOf, personName, presenceOf } from "../person.js";
import { render } from "../render.js";
import { TextView } from "../text.js";
import { avatar, button, foreign } from "../widgets.js";
import { openDialog } from "./dialog.js";

/** @import { Message } from "../../model/message.js" */
/** @import { Model } from "../../model/model.js" */
/** @import { Context } from "../message-actions.js" */

/**
 * The card closes when the user leaves its conversation.
 * @param {Pick<Context, "chat" | "conversation">} context
 * @param {string} title
 * @param {HTMLElement} content
 * @param {(model: Model) => void} draw
 */
function openCard({ chat, conversation }, title, content, draw) {
  const dialog = openDialog(title, [content], "small");
  dialog.follow(() =>
    chat.model && chat.open === conversation ? draw(chat.model) : dialog.close(),
  );
  return dialog;
}

/**
 * @param {Context} context
 * @param {Message} message
 */
export function showSender(context, message) {
  const { chat, conversation, navigation } = context;
  const { sender, senderKey } = message;
  const card = h("div", { class: "person-card" });
  const dialog = openCard(context, "Profile", card, (model) => {
    const names = namesOf(model, conversation, message);
    const person = model.people.byKey.get(senderKey);
    const write = () => {
      dialog.close();
      if (sender) navigation.open(model.direct(sender, names.login).key);
    };
    const isGuest = names.login.includes("@");
    const presence = person?.name && chat.status.server ? presenceOf(model, senderKey) : "";
    const props = {
      names,
      about: isGuest ? "user of a linked cluster" : names.isBot ? "bot" : presence,
      isOnline: model.people.online.has(senderKey),
      write: (isGuest || Boolean(person?.name && !person.disabled)) && write,
    };
    render(card, props, ({ names, about, isOnline, write }) => [
      avatar(names.login, isOnline),
      h("div", {}, personName({ ...names, hidesLogin: false }), foreign(about, "faint")),
      write && button("Message", write, { class: "button primary" }),
    ]);
  });
}

/**
 * @param {Context} context
 * @param {Message} message
 */
export function showReactions(context, { id }) {
  const list = h("dl", { class: "reacted", tabindex: 0 });
  const content = h("div");
  openCard(context, "Who reacted", content, (model) => {
    const message = context.find(id);
    const reactions = message ? reactionsOf(model, context.conversation, message) : [];
    render(list, { reactions }, ({ reactions }) =>
      reactions.flatMap(({ text, people }) => [
        h("dt", {}, foreign(text)),
        ...people.map((names) => h("dd", {}, avatar(names.login), personName(names))),
      ]),
    );
    render(content, { list: reactions.length > 0 && list }, ({ list }) => [
      list || "This message has no reactions.",
    ]);
  });
}

/** @param {Pick<Context, "chat" | "conversation">} context */
export function showTopic(context) {
  const { conversation } = context;
  const topic = new TextView();
  openCard(context, `Topic of ${conversation.title}`, topic.element, () =>
    topic.draw({
      text: conversation.room?.topic || "This room has no topic.",
      author: conversation.name,
      isLine: true,
    }),
  );
}
