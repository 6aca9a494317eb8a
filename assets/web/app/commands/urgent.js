// The commands that answer and end urgent messages.

import {
  acknowledge,
  callOff,
  confirmDrill,
  requirePaging,
  takeOver,
} from "../model/urgent-answers.js";
import { targetOf } from "../model/urgent-target.js";
import { callsIn, mayCallOff, senderAndPlace } from "../model/urgent.js";
import { disconnected } from "../protocol/codes.js";

/** @import { Run } from "./context.js" */

/** @type {Run} */
export async function ack({ chat, here, screen }, code) {
  if (code) return confirmDrill(chat, code);
  if (!chat.status.server) throw disconnected();
  const call = targetOf(chat, here, screen.shown);
  if (!call) throw new Error("no urgent message waits for your answer");
  await acknowledge(chat, call);
  return `You have acknowledged the message of ${senderAndPlace(call)}.`;
}

/** @type {Run} */
export async function take({ chat, here, screen }) {
  requirePaging(chat);
  const call = targetOf(chat, here, screen.shown, { isTake: true });
  if (!call) throw new Error("no urgent message to you is open here");
  if (call.isDrill) throw new Error("a drill tests everybody, so it cannot be taken: use /ack");
  await takeOver(chat, call);
  return `You have taken the message of ${senderAndPlace(call)}.`;
}

/** @type {Run} */
export async function calloff({ chat, model, here }) {
  if (!chat.status.server) throw disconnected();
  const open = callsIn(model, here).filter((call) => mayCallOff(model, call));
  const call = open.findLast(({ sender }) => sender === model.myName) ?? open.at(-1);
  if (!call) throw new Error("no urgent message of yours is open here");
  await callOff(chat, call);
  if (open.length === 1) return "The urgent message is called off.";
  return `One urgent message is called off. Still paging here: ${open.length - 1}.`;
}
