// Says how the connection is, and what that means for the user's messages.

import { hasLeader, hasMajority } from "../client/servers.js";
import { showUnsent } from "./dialogs/unsent.js";
import { h, update } from "./dom.js";
import { button, counted, foreign } from "./widgets.js";

/** @import { Chat } from "../model/chat.js" */

/** A failover is shorter than this, and needs no banner. */
const QUIET_MS = 1500;

/** @param {Chat} chat */
export function statusLine({ status: { server } }) {
  if (!server?.cluster) return "Connecting…";
  return `Server ${server.seat} · ${server.cluster.live} of ${server.cluster.voters} up`;
}

/** @param {Chat} chat */
function trouble({ status: { server, problem } }) {
  const cluster = server?.cluster;
  if (!cluster) return problem?.text ?? "No server answers. Trying all of them.";
  if (hasMajority(cluster) && !hasLeader(cluster)) return "The servers are electing a leader.";
  return `No majority (${cluster.live} of ${cluster.voters} servers up). You can read and search.`;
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
    const failed = chat.outbox.filter(({ failure }) => failure).length;
    let text = "";
    if (quietMs <= 0)
      text = `${trouble(chat)} New messages wait here. Keep this page open to send them.`;
    else if (failed > 0) text = `${counted(failed, "message")} could not be sent.`;
    const unsent = text ? chat.outbox.length : 0;
    const { upgrade } = this;
    update(this.element, [text, unsent, Boolean(upgrade)], () => [
      text !== "" &&
        h(
          "p",
          { class: "trouble" },
          foreign(text),
          unsent > 0 &&
            button(`${unsent} unsent`, () => showUnsent(chat), { class: "link-button" }),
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
