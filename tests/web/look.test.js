// The page fits a phone and a desktop, works by keyboard and for screen readers, and stays light.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DESKTOP, ONLY_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster, passwordOf } from "./support/cluster.js";
import { incident } from "./support/incident.js";
import { inspect } from "./support/inspect.js";
import { becomes, numbered } from "./support/wait.js";

for (const viewport of [DESKTOP, PHONE]) {
  test(`every screen fits ${viewport.width} × ${viewport.height}, and axe finds nothing`, async (t) => {
    const cluster = await Cluster.start(t);
    const guest = await Tab.open(t, await profile(t), `${cluster.url(1)}/#invite=abc`, {
      viewport,
    });
    await guest.page.waitForSelector("[name=username]");
    await inspect(guest, "register");
    await guest.close();
    const alice = await incident(t, cluster, { viewport });
    await inspect(alice, "room");
    const inDialog = async (name, open, shown) => {
      await open();
      await alice.page.waitForSelector(`dialog ${shown}`);
      await inspect(alice, name);
      await alice.press("close");
    };
    await inDialog("members", () => alice.press("people"), ".choices button");
    await inDialog("reactions", () => alice.act("The pool", "+"), ".emoji");
    const search = async () => {
      await alice.press("search");
      await alice.fill("search", "roll");
      await alice.keys("Enter");
    };
    await inDialog("search", search, "mark");
    await alice.act("The pool", "r");
    await alice.insert("@");
    await inspect(alice, "reply");
    if (viewport === PHONE) await alice.press("back");
    await inDialog("find", () => alice.press("find"), "[role=option]");
    await inDialog("account", () => alice.press("account"), "[name^=rename]");
    await Promise.all([cluster.kill(2), cluster.kill(3)]);
    await alice.page.waitForSelector(".banner p");
    await inspect(alice, "outage");
  });
}

test("the keyboard alone is enough, and an input method's Enter sends nothing", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.open(t, await profile(t), cluster.url(1));
  const { keyboard } = alice.page;
  const focused = () =>
    alice.page.evaluate(() => document.activeElement.name ?? document.activeElement.className);
  await becomes(focused, "username");
  await alice.keys("Tab", "Tab", "Tab", "Tab", "Enter");
  await becomes(focused, "username");
  await keyboard.type("alice");
  await alice.keys("Tab");
  await keyboard.type(passwordOf("alice"));
  await alice.keys("Tab");
  await keyboard.type(`${passwordOf("alice")}\n`);
  await becomes(focused, "message");
  await becomes(() => alice.text("main h1"), "#ops");
  await alice.loaded();
  await keyboard.type("hello @b");
  await alice.page.waitForSelector(".completion li");
  await alice.keys("Tab", "Shift-Enter");
  await keyboard.type("two");
  await alice.page.$eval("textarea", (input) => {
    for (const composing of [{ isComposing: true }, { keyCode: 229 }]) {
      input.dispatchEvent(
        new KeyboardEvent("keydown", { key: "Enter", bubbles: true, ...composing }),
      );
    }
  });
  await keyboard.type(" lines\n");
  await becomes(() => alice.messages(), ["hello @bob \ntwo lines"]);

  await alice.keys("Shift-ArrowUp", "Tab");
  assert.equal(await focused(), "react");
  await alice.keys("Enter", "Enter");
  await becomes(() => alice.text(".reactions"), "👍 1");
  await alice.keys("Escape");
  assert.equal(await focused(), "message");
  await cluster.send("bob", "alice", ["direct"]);
  await becomes(() => alice.text("[role=log]"), "bob: direct");
  await alice.keys("Alt-Shift-ArrowDown");
  await becomes(() => alice.messages(), ["direct"]);
});

test("the page can be installed as an app", ONLY_CHROMIUM, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const context = (await profile(t)).browser().defaultBrowserContext();
  const tab = await Tab.open(t, context, cluster.url(1));
  t.after(() => tab.close());
  await tab.installed();
  const control = await tab.page.createCDPSession();
  assert.deepEqual((await control.send("Page.getAppManifest")).errors, []);
  assert.deepEqual((await control.send("Page.getInstallabilityErrors")).installabilityErrors, []);
});

test("a room with 100,000 messages opens with one page, and scrolling keeps few nodes", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.send("bob", "#ops", numbered("message", 100_000));
  const before = (page) =>
    page.evaluateOnNewDocument(() => {
      window.received = 0;
      window.WebSocket = class extends WebSocket {
        constructor(url) {
          super(url);
          this.addEventListener("message", ({ data }) => (window.received += data.byteLength));
        }
      };
    });
  const alice = await Tab.join(t, cluster, "alice", { before });
  const numbers = async () => (await alice.messages()).map((text) => Number(text.split(" ")[1]));
  await becomes(async () => (await numbers()).at(-1), 100_000);
  assert((await alice.page.evaluate(() => window.received)) < 10_000);

  const scroll = async (top, isFar) => {
    for (let step = 0; !isFar(await numbers()); step++) {
      assert(step < 100, "it advances");
      const [first] = await numbers();
      const { seq, y } = await alice.page.$eval(
        ".scroller",
        (element, top) => {
          element.scrollTop = top;
          const row = document.elementFromPoint(900, 450).closest(".message");
          return { seq: row.dataset.seq, y: row.getBoundingClientRect().y };
        },
        top,
      );
      await becomes(async () => (await numbers())[0] !== first, true);
      const now = await alice.page.$eval(
        `[data-seq="${seq}"]`,
        (row) => row.getBoundingClientRect().y,
      );
      // Scroll positions are rounded.
      assert(Math.abs(now - y) <= 1, `the reader's place has moved by ${now - y} px`);
      const all = await numbers();
      assert(
        all.every((number, index) => number === all[0] + index),
        "no gap",
      );
      assert((await alice.count("*")) < 2000);
    }
  };
  await scroll(0, (all) => all[0] < 99_200);
  await cluster.send("bob", "#ops", ["message 100001"]);
  await scroll(1e6, (all) => all.at(-1) > 99_600);
  await alice.press("down");
  await becomes(async () => (await numbers()).at(-1), 100_001);
});
