// Rows and headers leave out what the reader does not need, and keep it within reach.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ONLY_CHROMIUM, PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

test("on a phone", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  const { page } = alice;
  const rooms = (...words) => cluster.run(["rooms", ...words]);
  const lastNote = async () => (await alice.texts(".note")).at(-1);

  await t.test("a join is shown until something follows, and a ban stays", async () => {
    await cluster.send("bob", "#ops", ["before"]);
    await cluster.send("carol", "carol", []);
    await becomes(lastNote, /^carol joined/);
    await rooms("set", "ops", "--topic", "Checkout is slow");
    await rooms("role", "ops", "carol", "banned");
    await cluster.send("bob", "#ops", ["after"]);
    await becomes(() => alice.messages(), ["before", "after"]);
    assert.match(await lastNote(), /set the topic: Checkout is slow · .* banned carol/);
    assert.doesNotMatch(await alice.text(".note"), /joined/);
    assert.equal(await alice.count("[name=fold]"), 0, "the line leaves nothing out");
  });

  await t.test("a login appears beside a full name once somebody else uses that", async () => {
    await alice.say("/name Alice Ng", "hello");
    const name = async () => (await alice.texts(".message .person-name")).at(-1);
    await becomes(name, "Alice Ng");
    await cluster.run(["user", "add", "ang", "--full-name", "Alice Ng"]);
    await becomes(name, "Alice Ng alice");
  });

  await t.test("a long topic is shortened, but not its link", async () => {
    const call = "https://meet.example.org/inc-42";
    await rooms("set", "ops", "--topic", `${"Checkout is slow. ".repeat(4)}Call: ${call} now`);
    await page.waitForSelector(".bar a");
    const isWhole = (link) => {
      const { left, right, y, height } = link.getBoundingClientRect();
      const isHit = (x) => link.contains(document.elementFromPoint(x, y + height / 2));
      return isHit(left + 1) && isHit(right - 1) && link.scrollWidth <= link.clientWidth;
    };
    assert(await page.$eval(".bar a", isWhole));
    await inspect(alice, "topic");
  });

  await t.test("a thread's Back button counts what needs the user outside it", async () => {
    const [{ id }] = await cluster.send("bob", "#ops", ["the root"]);
    await alice.act("the root", "t");
    await page.waitForSelector(".thread .message");
    await cluster.send("bob", "#ops", ["@alice in the thread"], "--reply-to", id);
    await cluster.send("bob", "#ops", ["@alice in the room"]);
    await cluster.send("bob", "alice", ["direct"]);
    await becomes(() => alice.text("nav [name='#ops'] .badge"), "@2");
    await becomes(() => alice.text("nav [name=bob] .badge"), "1");
    assert.equal(await alice.text(".thread [name=back] .tally"), "2 unread");
    await inspect(alice, "thread-badge");
    await alice.press("back", ".thread");
    await becomes(() => alice.count(".thread"), 0);
  });

  await t.test("a row's menu opens by a long press or by keyboard", ONLY_CHROMIUM, async () => {
    await alice.press("back");
    const row = await page.waitForSelector("nav [name=bob]", { visible: true });
    const opacity = () =>
      page.$eval("[name='Options of bob']", (button) => getComputedStyle(button).opacity);
    assert.equal(await opacity(), "0");
    // As on iOS, which does not have this event.
    await page.evaluate(() =>
      addEventListener("contextmenu", (event) => event.stopPropagation(), { capture: true }),
    );
    await row.touchStart();
    await page.waitForSelector("dialog.menu");
    await page.touchscreen.touchEnd();
    await alice.press("Add to favourites");
    await becomes(() => alice.count("dialog"), 0);

    await row.focus();
    await alice.keys("Tab");
    assert.equal(await opacity(), "1");
    await alice.keys("Enter");
    await page.waitForSelector("[name='Remove from favourites']");
  });
});
