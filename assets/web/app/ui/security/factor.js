// The second factor in the user's account: its state, and the dialogs that change it.

import { enrol, newOffer, removeFactor } from "../../model/second-factor.js";
import { codeField } from "../code-field.js";
import { form, openDialog, openForm, submit } from "../dialogs/dialog.js";
import { fill, h, touch } from "../dom.js";
import { render } from "../render.js";
import { toast } from "../toast.js";
import { button, counted, field } from "../widgets.js";
import { currentPassword } from "./change-password.js";
import { enrolmentFields } from "./enrolment.js";

/** @import { FactorOffer } from "../../generated.js" */
/** @import { Chat } from "../../model/chat.js" */

const FEW_RECOVERY_CODES = 2;

const showDelay = () => toast("Waiting for a server. Keep this page open.");

/**
 * Sets up a second factor, or replaces the present one.
 * @param {Chat} chat
 */
export function showEnrolment(chat, isReplacing = false) {
  const content = h("div", {}, h("p", { role: "status" }, "Making a key…"));
  const title = isReplacing ? "Replace your second factor" : "Set up a second factor";
  const dialog = openDialog(title, [content], "small");

  /** @param {FactorOffer} offer */
  const showForm = (offer) => {
    const fresh = enrolmentFields(offer);
    const old = isReplacing ? codeField("Code of your old second factor", false) : undefined;
    const password = currentPassword("password", false);
    const typed = () => ({
      password: password.value,
      newCode: fresh.input.value,
      oldCode: old?.input.value,
    });
    const element = form(
      () => dialog.finish(() => enrol(chat, offer, typed(), showDelay)),
      old && h("p", {}, "Keep the old entry in your app until you have finished."),
      fresh.element,
      old?.element,
      field("Your password", password),
      submit(isReplacing ? "Replace" : "Turn on"),
    );
    element.className = "stack";
    fill(content, element);
    if (!touch.matches) fresh.input.focus({ preventScroll: true });
  };
  const ask = () =>
    dialog.attempt(async () => {
      try {
        showForm(await newOffer(chat));
      } catch (error) {
        fill(content, button("Try again", ask));
        throw error;
      }
    });
  void ask();
}

/** @param {Chat} chat */
function showRemoval(chat) {
  const password = currentPassword("password");
  const code = codeField("Code", false);
  openForm(
    "Remove your second factor",
    [
      h("p", {}, "Anybody who has your password can then log in as you."),
      field("Your password", password),
      code.element,
      submit("Remove"),
    ],
    () => removeFactor(chat, { password: password.value, code: code.input.value }, showDelay),
    () => toast("Your second factor is removed"),
  );
}

/**
 * @param {object} props
 * @param {{isEnrolled: boolean, isRequired: boolean, recoveryCodes: number} | undefined} props.state
 * @param {Record<"setUp" | "replace" | "remove", () => unknown>} props.actions
 */
function sectionView({ state, actions: { setUp, replace, remove } }) {
  const heading = h("h3", {}, "Second factor");
  if (!state) return [heading, h("p", { class: "faint" }, "Asking a server…")];
  const required = state.isRequired && " Your administrator requires it.";
  if (!state.isEnrolled) {
    return [
      heading,
      h("p", {}, "Off. With it, a new device also needs a code from your phone.", required),
      button("Set up a second factor", setUp),
    ];
  }
  const left = `${counted(state.recoveryCodes, "recovery code")} left.`;
  return [
    heading,
    h("p", {}, `On, with ${left}`, required),
    state.recoveryCodes <= FEW_RECOVERY_CODES &&
      h("p", { class: "caution" }, "Replace your second factor to get new recovery codes."),
    h(
      "div",
      { class: "buttons" },
      button("Replace", replace, { name: "replace-factor" }),
      !state.isRequired && button("Remove", remove, { name: "remove-factor" }),
    ),
  ];
}

/**
 * Keeps the section up to date while its dialog is open.
 * @param {Chat} chat
 * @param {HTMLElement} section
 * @param {ReturnType<typeof openDialog>} dialog
 */
export function followFactor(chat, section, dialog) {
  const closed = new AbortController();
  dialog.element.addEventListener("close", () => closed.abort());
  let isAsking = false;
  // Servers push nothing to a new session while all values are the defaults.
  const ask = async () => {
    isAsking = true;
    const reader = { signal: closed.signal, onDelay: () => {} };
    chat.model?.onFrame(await chat.client.read({ askSecurity: {} }, reader));
    isAsking = false;
    chat.onChange();
  };
  const actions = {
    setUp: () => showEnrolment(chat),
    replace: () => showEnrolment(chat, true),
    remove: () => showRemoval(chat),
  };
  dialog.follow(() => {
    const state = chat.model?.security;
    if (!state && !isAsking) void dialog.attempt(ask);
    render(section, { state, actions }, sectionView);
  });
}
