// A file of its own, since it mostly waits, and files run side by side.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { DEADLINE_MS, becomes } from "./support/wait.js";

/** A server drops a client that is silent for 60 s. */
const HIDDEN_MS = process.env.RUSTCHAT_TEST_LONG ? 180_000 : 70_000;

test("a page without timers stays connected", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const before = (page) =>
    page.evaluateOnNewDocument(() => {
      for (const name of ["setTimeout", "setInterval"]) {
        const start = window[name];
        window[name] = (run, ms) => start(() => window.hasNoTimers || run(), ms);
      }
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (bytes) {
        window.lastSent = { socket: this, at: performance.now() };
        send.call(this, bytes);
      };
    });
  const alice = await Tab.join(t, cluster, "alice", { before });
  await alice.page.evaluate(() => (window.hasNoTimers = window.lastSent));
  const connectedMs = () => alice.page.evaluate(() => window.lastSent.at - window.hasNoTimers.at);
  await becomes(async () => (await connectedMs()) > HIDDEN_MS, true, HIDDEN_MS + DEADLINE_MS);
  assert(await alice.page.evaluate(() => window.lastSent.socket === window.hasNoTimers.socket));
  await cluster.send("bob", "#ops", ["still there"]);
  await becomes(() => alice.messages(), ["still there"]);
});
