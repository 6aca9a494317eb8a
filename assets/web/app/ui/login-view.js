// The screen before the login: with a password, an invitation, a password link or a device link.

import { countUnfinished } from "../client/login.js";
import * as storage from "../client/storage.js";
import { Code, explain } from "../protocol/codes.js";
import { copyChoice } from "./copy-choice.js";
import { closeDialogs, confirm } from "./dialogs/dialog.js";
import { confirmLogout, unfinishedInWords } from "./dialogs/logout.js";
import { h } from "./dom.js";
import { FactorStep } from "./login-factor.js";
import { fragment } from "./navigation.js";
import { NewPassword } from "./new-password.js";
import { hasPasswordLink, passwordLink } from "./password-link.js";
import { render } from "./render.js";
import { button, field, foreign, verbatimInput } from "./widgets.js";

/** @import { Credentials, MayReplace } from "../client/login.js" */
/** @import { Chat } from "../model/chat.js" */

const DEVICE_BYTES = 16;
const SECRET_BYTES = 32;
const TEXTS = {
  password: { title: "Log in", submit: "Log in", other: "New here? Create an account" },
  register: { title: "Create your account", submit: "Create account", other: "I have an account" },
  welcome: { title: "Choose your password", submit: "Save and log in", other: "I have a password" },
  link: {
    title: "Add this device",
    submit: "Log in on this device",
    other: "Log in with a password",
  },
};

/**
 * Missing if the link was cut or changed.
 * @returns {Credentials | undefined}
 */
function deviceLink() {
  const code = fragment().get("device") ?? "";
  if (!/^[\w-]*$/.test(code) || code.length !== ((DEVICE_BYTES + SECRET_BYTES) * 4) / 3)
    return undefined;
  const bytes = Uint8Array.from(atob(code.replaceAll("-", "+").replaceAll("_", "/")), (c) =>
    c.charCodeAt(0),
  );
  return { kind: "link", device: bytes.slice(0, DEVICE_BYTES), secret: bytes.slice(DEVICE_BYTES) };
}

export class LoginView {
  #chat;
  /** @type {keyof typeof TEXTS} */
  #mode = "password";
  /** The kind of the attempt that the status is about. @type {keyof typeof TEXTS | undefined} */
  #tried;
  #name = verbatimInput({
    name: "username",
    autocomplete: "username",
    required: true,
    maxlength: 64,
  });
  #password = h("input", {
    name: "password",
    type: "password",
    autocomplete: "current-password",
    required: true,
  });
  #newPassword = new NewPassword("Password", "password", () => this.#name.value);
  #invite = verbatimInput({ name: "invite" });
  #copy = copyChoice();
  /** Takes the place of the fields once a server has asked for a code. @type {FactorStep | undefined} */
  #step;
  /** Waits for the end of the attempt, since a busy form ignores a code. @type {FactorStep | undefined} */
  #nextStep;
  /** Those of a factor that this login has enrolled. @type {string[] | undefined} */
  #recoveryCodes;
  #fields = h("div", { class: "fields" });
  #problem = h("div", { class: "problem", role: "alert" });
  #submit = h("button", { class: "button primary", name: "submit" });
  #more = h("div", { class: "more" });
  /** The name of the account that this browser has stored. */
  #previous = "";
  #unfinished = "";
  /** Why the form was not sent. */
  #mistake = "";
  #isAsking = false;

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    const form = h(
      "form",
      {},
      h("img", { src: "/icon.svg", alt: "rustchat" }),
      this.#fields,
      this.#copy.element,
      this.#problem,
      this.#submit,
      this.#more,
    );
    this.element = h("main", { class: "login" }, form);
    form.addEventListener("input", () => chat.client.prepareLogin());
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#mistake = "";
      try {
        this.#logIn();
      } catch (error) {
        this.#mistake = explain(error);
      }
      chat.onChange();
    });
  }

  /** Call this when the screen appears, and when a link is opened on it. */
  async begin() {
    const link = fragment();
    this.#mode = link.has("device") ? "link" : link.has("invite") ? "register" : "password";
    this.#tried = undefined;
    this.#dropStep();
    this.#mistake = "";
    this.#invite.value = link.get("invite") ?? "";
    if (hasPasswordLink()) {
      this.#mode = "welcome";
      this.#name.value = passwordLink()?.name ?? "";
      this.#invite.value = passwordLink()?.code ?? "";
    }
    // A link that is opened on this screen must not undo a refusal.
    if ((await storage.load("keepsCopy").catch(() => false)) === false)
      this.#copy.input.checked = false;
    const device = await storage.load("device").catch(() => undefined);
    this.#previous = device?.account?.name ?? "";
    if (this.#mode === "password") this.#name.value ||= this.#previous;
    this.#unfinished = await countUnfinished().then(unfinishedInWords, () => "");
    this.#chat.onChange();
  }

  /** @param {import("../model/model.js").Model} model */
  end(model) {
    model.unsavedRecoveryCodes = this.#recoveryCodes;
    this.#recoveryCodes = undefined;
    this.#dropStep();
    this.#password.value = "";
    this.#name.value = "";
    this.#newPassword.clear();
    closeDialogs();
  }

  draw() {
    const mode = this.#mode;
    const isBusy = this.#isBusy();
    if (this.#nextStep && !isBusy) {
      this.#step = this.#nextStep;
      this.#nextStep = undefined;
    }
    const needsCode = !fragment().get("invite");
    // Another tab has taken the connection, which has ended the login.
    if (this.#isAsking && !isBusy) closeDialogs();
    // Password managers store the name only if it is in a field.
    this.#name.readOnly = mode === "welcome";
    const { firstChild, lastChild } = this.#fields;
    const step = this.#step?.draw();
    const inputs = {
      name: this.#name,
      password: this.#password,
      newPassword: this.#newPassword.fields,
      invite: needsCode && this.#invite,
    };
    render(this.#fields, { mode, step, ...inputs }, (props) => {
      const { mode, step, name, password, newPassword, invite } = props;
      if (step) return step;
      const title = h("h1", {}, TEXTS[mode].title);
      if (mode === "welcome") return [title, field("Your user name", name), ...newPassword];
      if (mode === "link")
        return [
          title,
          h("p", {}, "Continue only if you have made this link yourself, on another device."),
        ];
      const isNew = mode === "register";
      return [
        title,
        field("Name", name, isNew ? "Letters a–z, digits, dot, hyphen and underscore." : undefined),
        ...(isNew ? newPassword : [field("Password", password)]),
        isNew && invite && field("Invitation code", invite, "If you were given one."),
      ];
    });
    if (this.#fields.firstChild !== firstChild || this.#fields.lastChild !== lastChild)
      this.#focusFirst();
    this.#copy.element.hidden = step !== undefined;
    const problem = isBusy ? "" : this.#problemText();
    render(this.#problem, { problem }, ({ problem }) => [problem !== "" && foreign(problem)]);
    this.#submit.textContent = isBusy ? "One moment…" : TEXTS[mode].submit;
    this.#submit.ariaDisabled = String(isBusy);
    const more = {
      mode,
      back: step && (() => this.#switchTo(mode)),
      unfinished: this.#unfinished,
      previous: this.#previous,
      change: () => this.#switchTo(mode === "password" ? "register" : "password"),
      remove: () => confirmLogout(this.#chat),
    };
    render(this.#more, more, ({ mode, back, unfinished, previous, change, remove }) =>
      back
        ? [button("Back", back, { class: "link-button" })]
        : [
            button(TEXTS[mode].other, change, { class: "link-button", name: "switch" }),
            mode === "password" &&
              h("p", {}, "Forgot your password? Ask your administrator for a new link."),
            unfinished !== "" &&
              h("p", {}, `This browser keeps ${unfinished} until ${previous} logs in again.`),
            previous !== "" &&
              button("Remove the previous account from this browser", remove, {
                class: "link-button",
              }),
          ],
    );
  }

  #dropStep() {
    this.#step = undefined;
    this.#nextStep = undefined;
  }

  #focusFirst() {
    if (this.#step) return this.#step.focus();
    const all = [...this.#fields.querySelectorAll("input")];
    (all.find(({ readOnly }) => !readOnly) ?? this.#submit).focus();
  }

  /** A login that waits for a majority can be replaced, for example to correct the password. */
  #isBusy() {
    const { phase, loginDelay } = this.#chat.status;
    return phase !== "logged-out" && !loginDelay;
  }

  #isLinkCut() {
    return this.#mode === "link" ? !deviceLink() : this.#mode === "welcome" && !passwordLink();
  }

  #problemText() {
    const { problem, loginDelay } = this.#chat.status;
    if (this.#mistake) return this.#mistake;
    if (this.#isLinkCut()) return "This link is incomplete. Scan or copy all of it.";
    if (loginDelay)
      return `${loginDelay} This device cannot log in yet. Keep this page open: it logs in when enough servers are back.`;
    if (!problem || (this.#tried ?? "password") !== this.#mode) return "";
    // The step for the second factor says what to do.
    if (problem.code === Code.CODE_NEEDED || problem.code === Code.ENROLMENT_NEEDED) return "";
    if (problem.code === Code.INVITATION_NEEDED)
      return "New users need an invitation. Ask an administrator for a link.";
    if (problem.code === Code.DEVICE_TAKEN && this.#mode === "link")
      return "Nothing was removed. This link is used now: make a new one for another browser.";
    if (problem.code === Code.DEVICE_TAKEN)
      return "This browser was used with another account. Remove that first.";
    // Servers take the part before the @ for the user name, which may be a namesake's.
    if (problem.code === Code.BAD_CREDENTIALS && this.#name.value.includes("@"))
      return "Wrong name or password. Try your user name, which may differ from your email address. Your administrator can tell you.";
    const isSpent = problem.code === Code.UNKNOWN_DEVICE && this.#mode === "link";
    return isSpent ? "This link is used or has expired. Make a new one." : problem.text;
  }

  /** @param {keyof typeof TEXTS} mode */
  #switchTo(mode) {
    this.#dropStep();
    this.#mode = mode;
    this.#mistake = "";
    this.#chat.onChange();
  }

  #logIn() {
    if (this.#isLinkCut()) return;
    // Servers take a password link as an invitation.
    const kind = this.#mode === "welcome" ? "register" : this.#mode;
    const step = this.#step;
    const typed = {
      name: this.#name.value.trim(),
      password: kind === "register" ? this.#newPassword.read() : this.#password.value,
      invite: this.#invite.value.trim(),
      factor: step?.read(),
    };
    const credentials = kind === "link" ? deviceLink() : { kind, ...typed };
    if (!credentials || this.#isBusy()) return;
    this.#tried = this.#mode;
    this.#chat.client.logIn({
      ...credentials,
      mayReplace: this.#mayReplace,
      keepsCopy: this.#copy.input.checked,
      listener: {
        onNeeded: (offer) => (this.#nextStep = new FactorStep(offer)),
        onAccepted: () => (this.#recoveryCodes = step?.offer?.recoveryCodes),
      },
    });
  }

  /** @type {MayReplace} */
  #mayReplace = async (previous, next, texts) => {
    this.#isAsking = true;
    const isConfirmed = await confirm(
      `Remove what ${previous} has written?`,
      `This browser keeps ${unfinishedInWords(texts)} of ${previous}. Logging in as ${next} removes all of that.`,
      "Remove and log in",
    );
    this.#isAsking = false;
    return isConfirmed;
  };
}
