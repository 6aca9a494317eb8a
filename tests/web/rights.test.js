// A message offers only the actions that the servers would accept.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

test("pinning, reacting and editing follow the member's rights", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol");
  await cluster.run(["rooms", "role", "ops", "carol", "owner"]);
  await alice.say("the disk is full");
  await carol.act("the disk", "+");
  await carol.press("👀");
  await becomes(() => alice.text(".reactions"), "👀 1");
  const offered = () =>
    alice.page.$eval(".message:has(.text)", (row) => {
      row.dispatchEvent(new Event("pointerenter"));
      row.querySelector("[name=more]").click();
      const menu = [...document.querySelectorAll("dialog.menu[open]")].at(-1);
      const names = ["react", "pin", "edit"].filter((name) => menu.querySelector(`[name=${name}]`));
      menu.close();
      return names;
    });
  assert.deepEqual(await offered(), ["react", "edit"]);

  await carol.press("people");
  await carol.press("Settings");
  await carol.press("openTopic");
  await becomes(offered, ["react", "pin", "edit"]);
  await cluster.run(["rooms", "set", "ops", "--moderated", "on"]);
  await becomes(offered, ["pin"]);
  await becomes(() => alice.text(".closed"), /^Only moderators, and members whom they allow/);
  assert.equal(await alice.count(".composer[hidden]"), 1);
  await alice.press("reaction 👀");
  await becomes(() => alice.text(".reacted dd"), "carol");
  await alice.press("close");
  for (const name of ["Members", "manage alice", "voice"]) await carol.press(name);
  await becomes(offered, ["react", "pin", "edit"]);
  await alice.say("thanks");
  assert.equal(await alice.text(".closed"), "");
});

test("a failed message cannot be moved to an input that is hidden", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  await cluster.kill(1);
  await alice.say("queued");
  await alice.page.goto("about:blank");
  cluster.up(1);
  await cluster.ready();
  await cluster.run(["rooms", "archive", "ops"]);
  await alice.page.goto(cluster.url(1));
  await becomes(() => alice.text(".closed"), /archived/);
  await becomes(() => alice.texts(".unsent .state button"), ["Send again", "Discard"]);
});
