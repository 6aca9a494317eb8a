// A group is shown by its people's names, and behaves like a direct conversation.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { notifications, recordNotifications } from "./support/notifications.js";
import { becomes } from "./support/wait.js";

const TITLE = "alice, Dan Okafor";

async function start(tab, names) {
  await tab.keys("Control-k", "Tab", "Enter");
  await tab.fill("guest", names);
  assert.equal(await tab.count("dialog [name=name]"), 0);
  await tab.press("Start conversation");
  await becomes(() => tab.count("dialog[open]"), 0);
}

test("groups", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.run(["user", "import", "-"], { input: "user,full name\ndan,Dan Okafor\n" });
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol", { before: recordNotifications });
  await carol.installed();
  const listed = (section) => carol.texts(`[aria-label="${section}"] .name`);

  await t.test("its first message needs its members, who do not have to join", async () => {
    await start(alice, "carol, dan");
    await becomes(() => alice.text("main h1"), "carol, Dan Okafor");
    await alice.say("lunch?");
    await becomes(() => listed("Needs you"), [TITLE]);
    await becomes(() => notifications(carol), ["alice in the group with alice, dan: lunch?"]);
  });

  await t.test("the same people get the same group, and one person gets none", async () => {
    await start(carol, "dan, alice");
    await becomes(() => carol.messages(), ["lunch?"]);
    await becomes(() => carol.text("main"), /beginning of your conversation with alice, dan/);
    await carol.say("yes");
    await inspect(carol, "group-conversation");
    await start(carol, "bob");
    await becomes(() => carol.text("main h1"), "bob");
    await becomes(async () => (await listed("People")).includes(TITLE), true);
  });

  await t.test("the switcher offers it after its people", async () => {
    await carol.keys("Control-k");
    await carol.fill("find", "ali");
    await becomes(() => carol.texts(".choices .name"), ["alice", TITLE, "New room…"]);
    await carol.keys("ArrowDown", "Enter");
    await becomes(() => carol.text("main h1"), TITLE);
  });

  await t.test("it notifies of every message again after it was muted", async () => {
    for (const name of ["Mute", "Unmute"]) {
      await carol.press("menu", "main");
      await carol.press(name);
      await becomes(() => carol.count("nav .entry.muted"), name === "Mute" ? 1 : 0);
    }
    await carol.say("/notify");
    await becomes(() => carol.text(".remark bdi"), "alice, dan notifies you of every message.");
  });

  await t.test("it keeps its title without a server, until it is renamed", async () => {
    await becomes(() => carol.storedOf(["lunch?"]), ["lunch?"]);
    await cluster.kill(1);
    await carol.page.setViewport(PHONE);
    await carol.page.reload();
    await becomes(async () => (await carol.messages())[0], "lunch?");
    assert.equal(await carol.text("main h1"), TITLE);
    cluster.up(1);
    await Promise.all([carol.server(), cluster.ready()]);
    await inspect(carol, "group-conversation");
    await alice.reconnect();
    await alice.loaded();
    for (const name of ["people", "Settings", "Rename this room"]) await alice.press(name);
    await alice.fill("name", "lunch");
    await alice.keys("Enter");
    await becomes(() => carol.text("main h1 bdi"), "#lunch");
  });
});
