// After an absence, the server pushes only the newest messages, and the web UI loads the others.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ONLY_CHROMIUM, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes, numbered } from "./support/wait.js";

test("a backlog in a direct conversation", ONLY_CHROMIUM, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.join(t, cluster, "alice");
  await tab.goTo("#ops");
  const url = tab.page.url();
  await tab.page.goto("about:blank");
  const padding = " and so on".repeat(50);
  const texts = numbered("line", 1000).map((text) => text + padding);
  await cluster.send("bob", "alice", ["[!urgent] the disk is full", ...texts]);
  let bytes = 0;
  const session = await tab.page.createCDPSession();
  await session.send("Network.enable");
  session.on("Network.webSocketFrameReceived", ({ response }) => {
    bytes += Buffer.byteLength(response.payloadData, "base64");
  });
  await tab.page.goto(url);

  await t.test("is counted, but not downloaded", async () => {
    await becomes(() => tab.page.title(), /\(1001\)/);
    t.diagnostic(`${bytes} bytes received`);
    assert.ok(0 < bytes && bytes < 150_000, `${bytes} bytes`);
  });

  await t.test("does not hide an urgent message", async () => {
    await becomes(() => tab.text(".urgent-bar"), /the disk is full/);
  });

  await t.test("is loaded when it is opened", async () => {
    await tab.goTo("bob");
    await becomes(() => tab.text(".timeline"), /line 2 and so on/);
  });
});

test("the newest messages can be reached from a mention in the middle of a backlog", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.join(t, cluster, "alice");
  await tab.goTo("alice");
  const url = tab.page.url();
  await tab.page.goto("about:blank");
  const urgent = "[!urgent] @alice the disk is full";
  await cluster.send("bob", "#ops", [...numbered("early", 300), urgent, ...numbered("late", 600)]);
  await tab.page.goto(url);
  // A room that opens before the page knows of the urgent message shows its first unread message.
  await becomes(() => tab.text(".urgent-bar"), /the disk is full/);
  await tab.goTo("#ops");
  await becomes(() => tab.text(".timeline"), /the disk is full/);
  await tab.click(".to-newest");
  await becomes(() => tab.text(".timeline"), /late 600/);
  await becomes(() => tab.count(".to-newest"), 0);
  assert.match(await tab.text(".to-end.up"), /\d{3} new/);
});
