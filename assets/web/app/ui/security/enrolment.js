// Shows a new second factor for the user's authenticator app, at the login and in the account.

import { codeInput } from "../code-field.js";
import { h, touch } from "../dom.js";
import { qrCode } from "../qr-code.js";
import { copyText } from "../toast.js";
import { button, field } from "../widgets.js";

/** @import { FactorOffer } from "../../generated.js" */

const TOKENS_NEEDED =
  "IRC clients that log in with your password need a token from now on, and scripts a code or a bot's token. Your other devices stay logged in.";

/** @param {FactorOffer} offer */
function appSetup(offer) {
  const code = qrCode(offer, "QR code for your authenticator app");
  const key = h(
    "p",
    {},
    h("code", { class: "factor-key", translate: "no" }, offer.secret.replace(/.{4}(?=.)/g, "$& ")),
    button("Copy key", () => copyText(offer.secret, "Key copied"), { class: "link-button" }),
  );
  if (!touch.matches)
    return [h("p", {}, "Scan this with an authenticator app, or type the key into it."), code, key];
  // A phone cannot scan its own screen.
  return [
    h("a", { class: "button", href: offer.uri }, "Add to an app on this device"),
    h("p", {}, "Or scan this with an authenticator app elsewhere, or type the key."),
    code,
    key,
  ];
}

/**
 * The instructions, and the field for the app's first code.
 * @param {FactorOffer} offer
 */
export function enrolmentFields(offer) {
  // A phone's keyboard would cover the instructions.
  const input = codeInput({ name: "new-code", "data-typing": true });
  const element = h(
    "div",
    { class: "enrolment" },
    ...appSetup(offer),
    h("p", { class: "caution" }, TOKENS_NEEDED),
    field("Code that the app shows", input),
  );
  return { input, element };
}
