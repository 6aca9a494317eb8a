// Leads the users of iPhones to the Home Screen before they log in. That app shares no storage with
// the browser in which a link opens, and has no address bar.

import { findLoginLink } from "../text/login-link.js";
import { confirm, openDialog, openForm, submit } from "./dialogs/dialog.js";
import { IS_INSTALLED, NEEDS_HOME_SCREEN, h } from "./dom.js";
import { replaceAddress } from "./history.js";
import { fragment } from "./navigation.js";
import { render } from "./render.js";
import { copyText } from "./toast.js";
import { button, field, verbatimInput } from "./widgets.js";

export const ADD_TO_HOME_SCREEN = "Add to Home Screen";
const USE_LINK = "Paste a link";
const WHY =
  "Only the app on the Home Screen gets notifications and keeps your login. Safari forgets a site that you rarely visit.";

/** @param {HTMLElement} [copy] The button that copies a link for the login. */
export const homeScreenSteps = (copy) => [
  h("p", {}, WHY),
  h(
    "ol",
    { class: "steps" },
    copy && h("li", {}, copy),
    h(
      "li",
      {},
      `Tap Share, then “${ADD_TO_HOME_SCREEN}”.`,
      h("small", {}, "In Safari, Share may be under ⋯."),
    ),
    h("li", {}, `Open rustchat there, and ${copy ? `tap “${USE_LINK}”` : "log in"}.`),
  ),
];

export class HomeScreen {
  #login;
  #card = h("form");
  #guide = h("main", { class: "login" }, this.#card);
  #onChange;
  #isSkipped = false;

  /**
   * @param {import("./login-view.js").LoginView} login
   * @param {() => void} onChange
   */
  constructor(login, onChange) {
    this.#login = login;
    this.#onChange = onChange;
    if (IS_INSTALLED) {
      const paste = button(USE_LINK, () => this.#askForLink());
      login.element.querySelector("img")?.after(paste);
    } else if (NEEDS_HOME_SCREEN) {
      const explain = () => openDialog(ADD_TO_HOME_SCREEN, homeScreenSteps(), "small");
      const note = h(
        "div",
        { class: "more" },
        h("small", {}, WHY),
        button(ADD_TO_HOME_SCREEN, explain),
      );
      login.element.querySelector("form")?.append(note);
    }
    login.element.addEventListener("paste", (event) => {
      const link = findLoginLink(event.clipboardData?.getData("text") ?? "");
      if (!link) return;
      event.preventDefault();
      void this.#use(link);
    });
  }

  /** Returns the screen for the link in the address. */
  draw() {
    if (this.#isSkipped) return this.#login.element;
    const props = {
      isBrief: fragment().has("device"),
      copy: () => copyText(location.href, "Link copied"),
      skip: () => {
        this.#isSkipped = true;
        this.#onChange();
      },
    };
    render(this.#card, props, ({ isBrief, copy, skip }) => [
      h("h1", {}, "Install the app first"),
      ...homeScreenSteps(button("Copy the link", copy, { class: "button primary" })),
      h(
        "small",
        {},
        "If you use the link here, the app stays logged out.",
        isBrief && " It works once, within 10 minutes: keep the code open on your other device.",
      ),
      button("Continue in this browser", skip),
    ]);
    return this.#guide;
  }

  #askForLink() {
    const input = verbatimInput({ name: "link", required: true, autofocus: true });
    const read = async () => {
      const link = findLoginLink(input.value);
      if (link) return link;
      throw new Error("this is no link for logging in: copy all of it, from https:// to its end");
    };
    const hint = "An invitation, a link for your password, or one from another of your devices.";
    const children = [field("Your link", input, hint), submit("Continue")];
    openForm(USE_LINK, children, read, (link) => this.#use(link));
  }

  /** @param {{origin: string, fragment: string}} link */
  async #use({ origin, fragment }) {
    // The servers of one cluster have several addresses, but another cluster must not get the secret.
    const details = `It is for ${origin}, and this is ${location.origin}. Use it only if both are the same chat.`;
    if (origin !== location.origin && !(await confirm("Use this link here?", details, "Use it")))
      return;
    replaceAddress(`/${fragment}`);
    await this.#login.begin();
  }
}
