// Explains the commands.

import { commandIn, usage } from "../../commands/parse.js";
import { COMMANDS } from "../../commands/table.js";
import { h } from "../dom.js";
import { openDialog } from "./dialog.js";

/** @param {import("../../commands/table.js").Command} command */
const meaning = ({ help, names: [, ...aliases] }) =>
  aliases.length > 0 ? `${help} (also /${aliases.join(", /")})` : help;

/** Returns the help for this command, or opens the list of all. @param {string} name */
export function showHelp(name) {
  const command = commandIn(name.replace(/^\/?/, "/"));
  if (command) return `${usage(command)} · ${meaning(command)}`;
  if (name) throw new Error(`no command “${name}” here: /help lists them`);
  const entries = COMMANDS.flatMap((one) => [h("dt", {}, usage(one)), h("dd", {}, meaning(one))]);
  openDialog("Commands", [
    h("p", {}, "To send a text that begins with a slash, type two: //etc/hosts."),
    h("dl", { class: "commands", tabindex: 0 }, ...entries),
  ]);
}
