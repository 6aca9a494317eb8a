// The link with which a user chooses a password. Opening it spends nothing: only the form does.

import { confirmLogout } from "./dialogs/logout.js";
import { h } from "./dom.js";
import { replaceAddress } from "./history.js";
import { fragment } from "./navigation.js";
import { render } from "./render.js";
import { button } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */

export const hasPasswordLink = () => fragment().has("welcome");

/** Missing if the link was cut. The servers at its end are for terminals. */
export function passwordLink() {
  const found = /^([\w.-]+)\/(\w{5}-){4}\w{5}/.exec(fragment().get("welcome") ?? "");
  return found ? { name: found[1], code: found[0] } : undefined;
}

/**
 * Draws the choice for a browser that is logged in.
 * @param {HTMLElement} element
 * @param {Chat} chat
 */
export function drawLinkOrChat(element, chat) {
  const own = chat.model?.myName;
  const name = passwordLink()?.name;
  const stay = () => {
    replaceAddress("/");
    chat.onChange();
  };
  const text =
    name === own
      ? "If you have chosen your password already, just continue."
      : `This link sets the password of ${name ?? "an account"}.`;
  const logOut = () => confirmLogout(chat);
  render(element, { own, text, stay, logOut }, ({ own, text, stay, logOut }) => [
    h("h1", {}, `You are logged in as ${own}`),
    h("p", {}, text),
    button(`Continue as ${own}`, stay, { class: "button primary", name: "stay" }),
    button("Log out and use the link", logOut, { name: "use-link" }),
  ]);
}
