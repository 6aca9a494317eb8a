// The commands that decide who is paged: /offduty and /team.

import { awayUntil, endInWords } from "../model/away.js";
import { loadTeams } from "../model/teams.js";
import { requirePaging } from "../model/urgent-answers.js";
import { endOfPeriod } from "../text/time.js";

/** @import { Context, Run } from "./context.js" */

/** @type {(context: Pick<Context, "chat" | "model">, time: string) => Promise<string>} */
export async function offduty({ chat, model }, time) {
  requirePaging(chat);
  if (!time) {
    const away = awayUntil(model.people.byKey.get(model.me));
    return away
      ? `You are ${away}. /offduty off ends that.`
      : "You are on duty. /offduty 8h stops pages for 8 hours.";
  }
  if (time.toLowerCase() === "off") {
    await chat.setAttribute({ awayUntilMs: 0n });
    return "You are on duty: urgent messages page you.";
  }
  const untilMs = new Date(endOfPeriod(time, Date.now())).getTime();
  if (!(untilMs > Date.now()))
    throw new Error(
      "this is not a time in the future: write 8h, 3d, 17:00, a date as YYYY-MM-DD, or off",
    );
  await chat.setAttribute({ awayUntilMs: BigInt(untilMs) });
  return `You are not paged until ${endInWords(untilMs)}.`;
}

/** @type {Run} */
export async function team({ chat }, typed, names) {
  requirePaging(chat);
  const name = typed.toLowerCase().replace(/^@/, "");
  const members = names
    .split(/[\s,]+/)
    .map((one) => one.replace(/^@/, ""))
    .filter(Boolean);
  if (members.length > 0) await chat.setAttribute({ teamMembers: { team: name, members } });
  const teams = (await loadTeams(chat)).filter((one) => !name || one.name === name);
  if (name && teams.length === 0)
    throw new Error(`there is no team @${name}: /team lists the teams`);
  const lines = teams.map((one) => `@${one.name}: ${one.members.join(", ") || "no members"}`);
  return lines.join(" · ") || "There are no teams. An administrator can create one.";
}
