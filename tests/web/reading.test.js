// Only what was seen is read, and the reader keeps their place.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { DESKTOP, IS_WEBKIT, ONLY_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { chart } from "./support/pictures.js";
import { becomes, numbered } from "./support/wait.js";

/** The texts that are wholly in view after the next drawing. */
const inView = (tab) =>
  tab.page.evaluate(async () => {
    for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame);
    const view = document.querySelector(".scroller").getBoundingClientRect();
    const isInside = ({ top, bottom }) => top >= view.top && bottom <= view.bottom + 2;
    return [...document.querySelectorAll(".message .text")]
      .filter((text) => isInside(text.getBoundingClientRect()))
      .map((text) => text.textContent);
  });
const sees = (tab, text) => becomes(async () => (await inView(tab)).includes(text), true);
const unread = async (tab, name = "#ops") =>
  Number(/(\d+) unread/.exec(await tab.text(`nav [name="${name}"] .spoken`))?.[1] ?? 0);

async function begin(t, options) {
  const cluster = await Cluster.start(t, { size: 1 });
  return { cluster, alice: await Tab.join(t, cluster, "alice", options) };
}

test("a room opens at its first unread text, and stays there while pictures load", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.goTo("alice");
  fs.writeFileSync(cluster.file("chart.png"), await chart(alice));
  await cluster.send("bob", "#ops", ["@alice wait"]);
  for (let count = 0; count < 6; count++)
    await cluster.send("bob", "#ops", [], "--file", "chart.png");
  await cluster.send("bob", "#ops", ["below them"]);
  await becomes(() => unread(alice), 8);
  await alice.page.keyboard.down("Alt");
  await alice.keys("ArrowUp");
  await becomes(async () => (await alice.count(".picture img")) >= 4, true);
  assert.equal(await unread(alice), 8, "the user may be on the way to another room");
  await alice.page.keyboard.up("Alt");
  await becomes(() => alice.text(".to-end"), /[3-5] new/);
  assert((await inView(alice)).includes("@alice wait"));
  await alice.keys("PageDown", "PageDown");
  await sees(alice, "below them");
  await becomes(() => unread(alice), 0);
});

test("neither a burst nor a jump marks texts as read that were never in view", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.press("search");
  await cluster.send("bob", "#ops", numbered("line", 300));
  await sees(alice, "line 300");
  await becomes(() => unread(alice), 300);
  await alice.fill("search", '"line 150"');
  await alice.keys("Enter");
  await alice.click(".results button");
  await sees(alice, "line 150");
  assert.equal(await unread(alice), 300);
  await alice.click(".to-end.up");
  await sees(alice, "line 1");
  assert(Math.abs(300 - (await inView(alice)).length - (await unread(alice))) <= 1);
  await alice.press("down");
  await becomes(() => unread(alice), 0);
  await cluster.send("bob", "#ops", numbered("next", 3));
  await sees(alice, "next 3");

  const burst = [...numbered("before", 45), "@alice between", ...numbered("after", 45)];
  await cluster.send("bob", "#ops", burst);
  await cluster.send("bob", "alice", numbered("question", 99));
  await becomes(() => unread(alice, "bob"), 99);
  await alice.say("on it");
  await sees(alice, "on it");
  assert.equal(await unread(alice), 91);
  await alice.click(".to-mention");
  await sees(alice, "@alice between");
  await becomes(() => alice.count('[name="#ops"] .urgent'), 0);
  await alice.goTo("bob");
  await sees(alice, "question 1");
  await alice.say("one moment");
  await sees(alice, "one moment");
  assert((await unread(alice, "bob")) > 0, "an answer reads no direct messages that it passes");
});

test("a room follows new messages while the user is idle, and leaves them unread", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 61_000;
  });
  await cluster.send("bob", "#ops", ["@alice look"]);
  await sees(alice, "@alice look");
  for (const batch of ["early", "late"]) {
    await cluster.send("bob", "#ops", numbered(batch, 40));
    await sees(alice, `${batch} 40`);
  }
  await alice.keys("Shift");
  await cluster.send("bob", "#ops", ["welcome back"]);
  await sees(alice, "welcome back");
  assert.match(await alice.text(".to-end.up"), /82 new/);
  assert.match(await alice.text('nav [name="#ops"] .spoken'), /82 unread, 1 mention/);
  await alice.click(".to-end.up");
  await sees(alice, "@alice look");
  await becomes(() => alice.count('[name="#ops"] .urgent'), 0);
});

test("a phone follows past a tall message, which stays unread until its start is seen", async (t) => {
  const { cluster, alice } = await begin(t, { viewport: PHONE });
  await cluster.send("bob", "#ops", [numbered("frame", 35).join("\n")], "--whole");
  await becomes(() => alice.text(".to-end.up"), /1 new/);
  await cluster.send("bob", "#ops", ["after the trace"]);
  await sees(alice, "after the trace");
  assert.match(await alice.text(".to-end.up"), /2 new/);
  await alice.click(".to-end.up");
  await alice.click(".to-end.down");
  await becomes(() => alice.count(".to-end"), 0);
});

test("a reply to a room's first unread message leaves the others unread", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.goTo("alice");
  await cluster.send("bob", "#ops", ["who is on call?", ...numbered("line", 90)]);
  await becomes(() => unread(alice), 91);
  await alice.goTo("#ops");
  await sees(alice, "who is on call?");
  await becomes(async () => (await unread(alice)) < 91, true);
  await alice.act("who is on call?", "r");
  await alice.say("I am");
  await sees(alice, "I am");
  assert((await unread(alice)) > 50);
  await alice.reconnect();
  await becomes(async () => (await unread(alice)) > 20, true);
});

test("a room opens at the urgent message that is paging the user", async (t) => {
  const { cluster, alice } = await begin(t, { viewport: PHONE });
  await alice.press("back");
  const urgent = "[!urgent] @alice payments are down";
  await cluster.send("bob", "#ops", [...numbered("resolved", 60), urgent]);
  await becomes(() => alice.text(".urgent-bar"), /payments are down/);
  await alice.press("#ops");
  await becomes(() => alice.text(".found .text"), /payments are down/);
  assert.match((await inView(alice)).at(-1), /payments are down/);
  assert.match(await alice.text(".to-end.up"), /61 new/);
});

test("a reply leaves skipped messages unread if the newest ones load before the next frame", async (t) => {
  const { cluster, alice } = await begin(t);
  await cluster.send("bob", "alice", numbered("question", 99));
  await becomes(() => unread(alice, "bob"), 99);
  await alice.goTo("bob");
  await sees(alice, "question 1");
  await becomes(async () => (await unread(alice, "bob")) < 99, true);
  const before = await unread(alice, "bob");
  // Browsers report scrolling once a frame, so a slow frame reports it after the server's response.
  await alice.page.$eval(".scroller", (scroller) => {
    window.requestAnimationFrame = (draw) =>
      setTimeout(() => {
        scroller.dispatchEvent(new Event("scroll"));
        draw();
      }, 100);
  });
  await alice.say("one moment");
  await sees(alice, "one moment");
  assert.equal(await unread(alice, "bob"), before);
});

test("notes are folded, also more of them than the page keeps", async (t) => {
  const { cluster, alice } = await begin(t);
  for (const topic of numbered("first", 7))
    await cluster.run(["rooms", "set", "ops", "--topic", topic]);
  await becomes(() => alice.text(".note"), /first 7/);
  assert.equal(await alice.count(".note"), 1);
  const notes = Number(/\d+/.exec(await alice.text("[name=fold]")));
  await alice.press("fold");
  await becomes(() => alice.count(".note"), 1 + notes);
  await alice.press("fold");
  await becomes(() => alice.count(".note"), 1);

  await alice.say("before them");
  await sees(alice, "before them");
  await alice.goTo("alice");
  for (const topic of numbered("topic", 170))
    await cluster.run(["rooms", "set", "ops", "--topic", topic]);
  await cluster.send("bob", "#ops", ["after them"]);
  await alice.page.reload();
  await becomes(() => unread(alice), 1);
  await alice.press("#ops");
  await sees(alice, "after them");
  assert.equal(await alice.text(".divider.new + .message .text"), "after them");
  await alice.press("Show older messages");
  await sees(alice, "before them");
  await alice.press("Show newer messages");
  await sees(alice, "after them");
});

test(
  "an unattended page reads nothing and notifies, in the present time zone",
  ONLY_CHROMIUM,
  async (t) => {
    // Private profiles show no notifications.
    const context = (await profile(t)).browser().defaultBrowserContext();
    const { cluster, alice } = await begin(t, { context });
    t.after(() => alice.close());
    await context.overridePermissions(cluster.url(1), ["notifications"]);
    await alice.page.evaluate(() => {
      const { now } = Date;
      Date.now = () => now() + 61_000;
    });
    await alice.page.emulateTimezone("Asia/Kathmandu");
    const notifications = () =>
      alice.page.evaluate(async () => {
        const worker = await navigator.serviceWorker.ready;
        return (await navigator.locks.request("notifications", () => worker.getNotifications()))
          .length;
      });
    await cluster.send("bob", "#ops", ["@alice the pager"]);
    await becomes(notifications, 1);
    await sees(alice, "@alice the pager");
    assert.equal(await unread(alice), 1);
    assert.equal(await alice.text(".divider.new + .message .text"), "@alice the pager");
    assert.equal(await alice.count('time[title$="+5:45"]'), await alice.count("time"));
    await alice.page.mouse.move(700, 300, { steps: 2 });
    await becomes(() => unread(alice), 0);
    await becomes(notifications, 0);
  },
);

for (const viewport of [DESKTOP, PHONE]) {
  test(`Back and Forward return to where the user was, at ${viewport.width} px`, async (t) => {
    const cluster = await Cluster.start(t, { size: 1 });
    await cluster.send("bob", "#ops", numbered("line", 200));
    const alice = await Tab.join(t, cluster, "alice", { viewport });
    const go = async (steps, title) => {
      await alice.page.evaluate((steps) => history.go(steps), steps);
      await becomes(() => alice.text("main h1"), title);
    };
    await sees(alice, "line 200");
    await alice.page.$eval(".scroller", (element) => element.scrollBy(0, -333));
    const place = await inView(alice);
    await alice.goTo("alice");
    await cluster.send("bob", "alice", ["never chosen"]);
    await becomes(() => unread(alice, "bob"), 1);
    await go(-1, "#ops");
    await becomes(() => inView(alice), place);
    await go(1, "alice");
    if (viewport === PHONE) {
      await alice.press("back");
      await alice.page.waitForSelector("nav", { visible: true });
      await go(-1, "alice");
      await go(-2, "Welcome");
    } else {
      await alice.page.goto(cluster.url(1));
      await becomes(() => alice.text("main h1"), "#ops");
    }
    await becomes(() => unread(alice, "bob"), 1);
  });
}

test("Back closes the topmost dialog, and a closed dialog leaves no entry", async (t) => {
  const { alice } = await begin(t);
  const back = () => alice.page.evaluate(() => history.back());
  const shows = (...expected) =>
    becomes(async () => [await alice.text("main h1"), await alice.count("dialog")], expected);
  await alice.goTo("bob");
  for (const keys of ["F9", "Control-Shift-F", "Control-k"]) {
    await alice.keys(keys);
    await shows("bob", 1);
    await back();
    await shows("bob", 0);
  }
  await alice.press("account");
  await alice.press("Change password");
  await shows("bob", 2);
  await back();
  await shows("bob", 1);
  await alice.keys("Escape");
  await becomes(() => alice.page.evaluate(() => Boolean(history.state.dialogs)), false);
  await back();
  await shows("#ops", 0);
});

test(
  "a click outlasts a new message, and a large room's header counts new members",
  IS_WEBKIT ? {} : ONLY_CHROMIUM,
  async (t) => {
    const { cluster, alice } = await begin(t);
    fs.writeFileSync(
      cluster.file("users.csv"),
      ["user", ...numbered("user", 20)].join("\n").replaceAll(" ", ""),
    );
    await cluster.run(["user", "import", "users.csv"]);
    await becomes(() => alice.text("[name=people]"), /22$/);
    await alice.goTo("alice");
    await alice.page.hover('[name="#ops"]');
    await alice.page.mouse.down();
    await cluster.send("bob", "#ops", ["meanwhile"]);
    await becomes(() => unread(alice), 1);
    await alice.page.mouse.up();
    await sees(alice, "meanwhile");
  },
);
