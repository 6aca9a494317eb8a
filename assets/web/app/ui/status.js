// Says how the connection is, and what that means for the user's messages.

import { hasLeader, hasMajority } from "../client/servers.js";
import { awayUntil } from "../model/away.js";
import { QUIET_MS } from "../model/chat.js";
import { showUnsent } from "./dialogs/unsent.js";
import { h } from "./dom.js";
import { attempt } from "./notices.js";
import { render } from "./render.js";
import { button, counted, foreign, timeInWords } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */

/** @param {Chat} chat */
export function statusLine({ status: { server } }) {
  if (!server?.cluster) return "Connecting…";
  return `Server ${server.seat} · ${server.cluster.live} of ${server.cluster.voters} up`;
}

/** @param {Chat} chat */
function trouble({ status: { server, problem }, copy }) {
  const cluster = server?.cluster;
  if (copy?.atMs) {
    const saved = `This is the offline cache from ${timeInWords(copy.atMs, "date")}.`;
    if (!problem) return `No server answers. ${saved}`;
    // A server's texts have no full stop.
    return `${problem.text.replace(/\.?$/, ".")} ${saved} Still connecting…`;
  }
  if (!cluster) return problem?.text ?? "No server answers. Trying all of them.";
  if (hasMajority(cluster) && !hasLeader(cluster)) return "The servers are electing a leader.";
  return `No majority (${cluster.live} of ${cluster.voters} servers up). You can read and search.`;
}

/** Counts the messages that wait for the user's decision. Empty if there are none. @param {Chat} chat */
function heldInWords({ outbox }) {
  const failed = outbox.filter(({ failure, isOverdue }) => failure && !isOverdue);
  const overdue = outbox.filter(({ isOverdue }) => isOverdue);
  const isAgeKnown = overdue.every(({ writtenAtMs }) => writtenAtMs !== undefined);
  const waited = `${isAgeKnown ? "waited" : "may have waited"} for more than a day`;
  const sentences = [
    failed.length > 0 && `${counted(failed.length, "message")} could not be sent.`,
    overdue.length > 0 &&
      `${counted(overdue.length, "message")} ${waited}. Please send or discard ${overdue.length === 1 ? "it" : "them"}.`,
  ];
  return sentences.filter(Boolean).join(" ");
}

export class Banner {
  element = h("div", { class: "banner", role: "status" });
  #chat;
  #timer = 0;
  /** Reloads with the newer version that is ready. @type {(() => void) | undefined} */
  upgrade;

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  draw() {
    const chat = this.#chat;
    const quietMs =
      chat.troubleSince === undefined ? Infinity : chat.troubleSince + QUIET_MS - performance.now();
    clearTimeout(this.#timer);
    if (quietMs > 0 && quietMs < Infinity) this.#timer = setTimeout(() => chat.onChange(), quietMs);
    let text;
    if (chat.copy?.isShown && chat.outbox.length === 0) text = trouble(chat);
    else if (quietMs <= 0 || chat.copy?.isShown)
      text = `${trouble(chat)} New messages wait here. Keep this page open to send them.`;
    else text = heldInWords(chat);
    const unsent = text ? chat.outbox.length : 0;
    const { copy, model } = chat;
    const props = {
      text,
      unsent,
      away: awayUntil(model?.people.byKey.get(model.me)),
      resume: () => attempt(() => chat.setAttribute({ awayUntilMs: 0n })),
      list: () => showUnsent(chat),
      upgrade: this.upgrade,
      choose:
        copy?.choice === "unasked" &&
        text === "" &&
        ((/** @type {boolean} */ keeps) => attempt(() => copy.choose(keeps))),
    };
    render(this.element, props, ({ text, unsent, list, upgrade, choose, away, resume }) => [
      away !== "" &&
        h(
          "p",
          { class: "off-duty" },
          `You are ${away}: you are not paged, and get no push notifications.`,
          button("Resume paging", resume, { class: "link-button" }),
        ),
      text !== "" &&
        h(
          "p",
          { class: "trouble" },
          foreign(text),
          unsent > 0 && button(`${unsent} unsent`, list, { class: "link-button" }),
        ),
      choose &&
        h(
          "p",
          {},
          "Save recent messages in this browser, to read them when no server answers?",
          button("Save them", () => choose(true), { class: "link-button", name: "keep-copy" }),
          button("No, this computer is shared", () => choose(false), {
            class: "link-button",
            name: "decline-copy",
          }),
        ),
      upgrade &&
        h(
          "p",
          {},
          "A new version of this page is ready.",
          button("Reload", upgrade, { class: "link-button" }),
        ),
    ]);
  }
}
