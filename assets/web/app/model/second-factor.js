// Sets up, replaces and removes the user's second factor.

import { Code, Feature, hasCode } from "../protocol/codes.js";
import { preparedPassword } from "../text/password.js";

/** @import { FactorOffer } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { Chat } from "./chat.js" */

/** @param {Chat} chat */
export async function newOffer(chat) {
  const { factorOffer } = await chat.commit({ newFactor: {} });
  if (!factorOffer) throw new Error("the server has made no key: try again");
  return factorOffer;
}

/**
 * Repeats the change in each new session until it is answered. If it was committed and only its
 * answer was lost, the repetition succeeds although its codes are used.
 * @param {Chat} chat
 * @param {NonNullable<Request["changeFactor"]>} changeFactor
 * @param {() => void} onDelay
 */
async function change(chat, changeFactor, onDelay) {
  const { model } = chat;
  while (model && chat.model === model) {
    try {
      await chat.commit({ changeFactor });
      return model;
    } catch (error) {
      if (!hasCode(error, Code.DISCONNECTED)) throw error;
    }
    onDelay();
    do await chat.client.nextSession();
    while (chat.model?.supports(Feature.READ_ONLY));
  }
  throw new Error("this device was logged out");
}

/**
 * Makes the offer the user's second factor, and gives its recovery codes to the model.
 * @param {Chat} chat
 * @param {FactorOffer} offer
 * @param {{password: string, newCode: string, oldCode?: string}} typed
 * @param {() => void} onDelay
 */
export async function enrol(chat, offer, { password, newCode, oldCode }, onDelay) {
  const request = {
    password: preparedPassword(password),
    code: oldCode,
    enrol: { seed: offer.seed, code: newCode },
  };
  const model = await change(chat, request, onDelay);
  model.unsavedRecoveryCodes = offer.recoveryCodes;
  chat.onChange();
}

/**
 * @param {Chat} chat
 * @param {{password: string, code: string}} typed
 * @param {() => void} onDelay
 */
export async function removeFactor(chat, { password, code }, onDelay) {
  const request = { password: preparedPassword(password), code, remove: {} };
  const model = await change(chat, request, onDelay);
  model.unsavedRecoveryCodes = undefined;
}
