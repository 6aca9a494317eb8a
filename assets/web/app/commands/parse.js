// Reads commands by their table. Every word becomes an argument, or the command is refused.

import { firstWord, split } from "./parameters.js";
import { COMMANDS } from "./table.js";

/** @import { Command } from "./table.js" */
/** @typedef {{command: Command, values: string[]}} Call */

const QUOTED_LENGTH = 20;
const AS_TEXT = "Begin with // to send this as text.";

export class UnknownCommand extends Error {}

/** The command with whose name or alias a text begins. @param {string} text */
export function commandIn(text) {
  const [word] = firstWord(text.toLowerCase());
  return COMMANDS.find(({ names }) => names.some((name) => `/${name}` === word));
}

/** Such as `/msg NAME [TEXT]`. @param {Command} command */
export function usage({ names, parameters }) {
  const labels = parameters.map(({ label, isRequired }) => (isRequired ? label : `[${label}]`));
  return [`/${names[0]}`, ...labels].join(" ");
}

/**
 * Returns a call with one value for each parameter, or the text to send.
 * @param {string} typed
 * @returns {Call | string}
 */
export function parse(typed) {
  if (/^[\s\p{Cf}]+\/(?!\/)/u.test(typed))
    throw new Error(`a command has no blank before its slash. ${AS_TEXT}`);
  if (typed.startsWith("//")) return typed.slice(1);
  if (!typed.startsWith("/")) return typed;
  const quoted = (/** @type {string} */ text) => firstWord(text)[0].slice(0, QUOTED_LENGTH);
  const command = commandIn(typed);
  if (!command)
    throw new UnknownCommand(`no command ${quoted(typed)} here: /help lists them. ${AS_TEXT}`);
  let [, text] = firstWord(typed);
  const values = [];
  for (const parameter of command.parameters) {
    const [value, rest] = split(parameter, text);
    if (parameter.isRequired && !text)
      throw new Error(`${usage(command)}: ${parameter.label} is missing`);
    if (parameter.isRequired && !value) break;
    values.push(value);
    text = rest;
  }
  if (text) throw new Error(`“${quoted(text)}” does not fit here. Write ${usage(command)}`);
  return { command, values };
}
