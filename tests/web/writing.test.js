// Completion, emoji, previews of files, and invitations.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { chart } from "./support/pictures.js";
import { becomes } from "./support/wait.js";

const USERS = "user,full name\nal7,Ann Lévy\nann,Ann Lee\ndan,Dan Okafor\n";

function paste({ page }, text) {
  return page.evaluate((text) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", text);
    const event = new Event("paste", { bubbles: true, cancelable: true });
    const target = document.querySelector("[name=guest]") ?? document.body;
    target.dispatchEvent(Object.assign(event, { clipboardData }));
  }, text);
}

test("writing", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  fs.writeFileSync(cluster.file("users.csv"), USERS);
  await cluster.run(["user", "import", "users.csv"]);
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol", { viewport: PHONE });
  for (const tab of [alice, carol]) await tab.installed();
  const type = (text) => alice.page.keyboard.type(text);
  const arrives = (text) => becomes(async () => (await cluster.storedTexts("alice")).at(-1), text);
  const focused = () => alice.page.evaluate(() => document.activeElement.name);

  await t.test("names, rooms and emoji are completed, and a paste stays as it is", async () => {
    await type("@Ann Le");
    assert.deepEqual(await alice.texts(".completion li"), ["Ann Lévy@al7", "Ann Lee@ann"]);
    await inspect(alice, "completion");
    await type("v\n#o");
    await alice.keys("Tab");
    await type(":rocke");
    await alice.keys("Tab");
    await type(":fire: ");
    await paste(alice, ":fire:");
    await type(" 10:30 :port\n");
    await arrives("@al7 #ops 🚀 🔥 :fire: 10:30 :port");
    await alice.act("10:30", "e");
    await type(" :+1: no");
    await alice.keys("Shift-ArrowLeft", "Shift-ArrowLeft", "Control-b", "Control-i");
    assert.match(await alice.input(), /\*\*_no_\*\*$/);
    await alice.page.evaluate(() => document.execCommand("undo"));
    await alice.keys("Enter");
    await arrives("@al7 #ops 🚀 🔥 :fire: 10:30 :port 👍 **no**");
  });

  await t.test("one picker serves the input and reactions", async () => {
    await alice.keys("Tab", "Enter");
    await alice.page.waitForSelector('[aria-label="Recently used"] [name="🚀"]');
    await alice.keys("ArrowRight", "ArrowDown");
    assert.notEqual(await focused(), "✅");
    await alice.keys("ArrowUp", "Enter");
    await type(" ok\n");
    await arrives("✅ ok");
    for (const [typed, reaction] of [
      ["turt", "🐢"],
      ["check", "✅"],
      ["done", "done"],
    ]) {
      await alice.act("✅ ok", "+");
      await type(`${typed}\n`);
      await carol.page.waitForSelector(`[name="reaction ${reaction}"]`);
    }
    await carol.press("emoji");
    await inspect(carol, "emoji");
    await carol.press("Food and drink");
    await carol.press("🍋");
    assert.equal(await carol.input(), "🍋");
  });

  await t.test("attached files are shown, also after a reload", async () => {
    await carol.give("dragover", "load.png", Buffer.from("x"));
    assert.equal(await carol.count("[data-drop]"), 1);
    await carol.give("drop", "load.png", await chart(carol));
    assert.equal(await carol.count("[data-drop]"), 0);
    await carol.give(
      "paste",
      "db1.log",
      Buffer.from("<b>pool is full</b>\n".repeat(500), "utf16le"),
    );
    await becomes(() => carol.count(".preview canvas, .first-lines"), 2);
    await carol.writeDraft("the load");
    await carol.page.reload();
    await becomes(() => carol.count(".preview canvas, .first-lines"), 2);
    assert.equal(await carol.text(".first-lines"), "<b>pool is full</b>\n".repeat(5).trim());
    await inspect(carol, "previews");
    await carol.press("preview");
    await carol.page.waitForSelector("dialog img");
    await carol.press("close");
    await carol.press("close", ".attached");
    await becomes(() => carol.texts(".attached .lines > bdi"), ["db1.log"]);
  });

  await t.test("a group is made from a pasted list of names", async () => {
    await alice.keys("Control-k", ..."oka", "Tab", "Enter");
    await type("f\n");
    await paste(alice, "Ann Levy\ncarol, zed@east");
    await alice.keys("Enter");
    await becomes(() => alice.texts(".person-chip.refusal bdi"), ["zed@east"]);
    await inspect(alice, "group");
    await alice.press("close", ".person-chip.refusal");
    await alice.keys("Enter");
    await becomes(() => alice.text("main h1"), "Ann Lévy (al7), carol, Dan Okafor");
    await alice.say("the first");
    await becomes(() => alice.messages(), ["the first"]);
    await carol.press("back");
    await carol.press("al7, alice, dan");
    await becomes(() => carol.messages(), ["the first"]);
  });

  await t.test("each invitation has its result, and failures stay in the field", async () => {
    await alice.say("/ban bob");
    await becomes(() => alice.text(".remark bdi"), /bob is banned/);
    await alice.press("people");
    await alice.fill("guest", "Ann Lee, bob, carol, zed");
    await alice.press("Invite");
    await becomes(
      () => alice.text(".invitation-form > p"),
      /^Invited: ann. Already here: carol. .* after their invitation/,
    );
    assert.deepEqual(await alice.texts(".person-chip bdi"), ["bob", "zed"]);
    assert.match(await alice.text(".people-picker .problem"), /bob: Banned.*“zed” was not found/);
    await inspect(alice, "invitations");
  });

  await t.test("the blanks in a new room's name become hyphens", async () => {
    await alice.press("close", "dialog .bar");
    await alice.keys("Control-k");
    await alice.fill("find", "war");
    await alice.keys("Enter");
    await alice.fill("name", "War Room");
    await alice.keys("Enter");
    await becomes(() => alice.text("main h1 bdi"), "#war-room");
  });

  await t.test("the recent emoji go with their user", async () => {
    const recent = () => carol.call("model/recent-emoji.js", "recentEmoji");
    await becomes(recent, ["🍋"]);
    await carol.call("client/storage.js", "forgetUser");
    assert.deepEqual(await recent(), []);
  });
});
