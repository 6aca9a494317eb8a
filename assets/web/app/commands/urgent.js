// The commands that answer and end urgent messages.

import { acknowledge, callOff } from "../model/urgent-answers.js";
import {
  awaitingMe,
  callsIn,
  mayAcknowledge,
  mayCallOff,
  senderAndPlace,
} from "../model/urgent.js";
import { disconnected } from "../protocol/codes.js";

/** @import { Run } from "./context.js" */

/** @type {Run} */
export async function ack({ chat, model, here }) {
  if (!chat.status.server) throw disconnected();
  const call = awaitingMe(chat).at(0) ?? callsIn(model, here).findLast(mayAcknowledge);
  if (!call) throw new Error("no urgent message waits for your answer");
  await acknowledge(chat, call);
  return `You have acknowledged the message of ${senderAndPlace(call)}.`;
}

/** @type {Run} */
export async function calloff({ chat, model, here }) {
  if (!chat.status.server) throw disconnected();
  const open = callsIn(model, here).filter((call) => mayCallOff(model, call));
  const call = open.findLast(({ sender }) => sender === model.myName) ?? open.at(-1);
  if (!call) throw new Error("no urgent message of yours is open here");
  await callOff(chat, call);
  return "The urgent message is called off.";
}
