// Each message is sent exactly once, whatever happens to servers, tabs and the browser.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { ONLY_CHROMIUM, Tab, profile, withBrowser } from "./support/browser.js";
import { Cluster, passwordOf } from "./support/cluster.js";
import { becomes, numbered } from "./support/wait.js";

test("servers die and the page is reloaded while its user writes", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.installed();
  const all = [];
  for (const fault of ["own server", "leader", "own server"]) {
    const leader = await cluster.ready();
    const own = await alice.server();
    const victim = fault === "leader" ? leader : own;
    const texts = numbered(`round ${all.length}`, 30);
    all.push(...texts);
    await alice.say(...texts.slice(0, 10));
    await Promise.all([cluster.kill(victim), alice.say(...texts.slice(10, 20))]);
    await alice.page.reload();
    await alice.say(...texts.slice(20));
    await becomes(() => alice.count(".unsent"), 0);
    cluster.up(victim);
  }
  await becomes(async () => (await alice.messages()).slice(-30), all.slice(-30));
  await becomes(() => cluster.storedTexts("alice"), all);
});

test("a message whose acknowledgement is lost is not sent twice", async (t) => {
  const cluster = await Cluster.start(t);
  const before = (page) =>
    page.evaluateOnNewDocument(() => {
      const { set } = Object.getOwnPropertyDescriptor(WebSocket.prototype, "onmessage");
      Object.defineProperty(WebSocket.prototype, "onmessage", {
        set(handler) {
          set.call(this, handler && ((event) => window.isDeaf || handler(event)));
        },
      });
    });
  const alice = await Tab.join(t, cluster, "alice", { before });
  await alice.page.evaluate(() => (window.isDeaf = true));
  await alice.say("once");
  await becomes(() => cluster.storedTexts("alice"), ["once"]);
  await becomes(() => alice.count(".unsent"), 1);
  await alice.page.reload();
  await alice.say("and then");
  await becomes(() => alice.texts(":is(.message, .unsent) .text"), ["once", "and then"]);
  await becomes(() => cluster.storedTexts("alice"), ["once", "and then"]);
});

test("a new device says that it cannot log in, and logs in when the majority is back", async (t) => {
  const cluster = await Cluster.start(t);
  await Tab.join(t, cluster, "alice");
  const { link } = JSON.parse(await cluster.as("alice", ["devices", "add", "--json"]));
  const byPassword = await Tab.open(t, await profile(t), cluster.url(1));
  const byLink = await Tab.open(
    t,
    await profile(t),
    new URL(new URL(link).hash, cluster.url(1)).href,
  );
  await Promise.all([cluster.kill(2), cluster.kill(3)]);
  await byPassword.logIn("alice", "a mistyped password");
  await byLink.press("submit");
  const isTold = (tab) =>
    becomes(() => tab.text(".problem"), /No majority \(1 of 3.*cannot log in/);
  await isTold(byPassword);
  await byPassword.logIn("alice");
  for (const tab of [byPassword, byLink]) await isTold(tab);
  // The outage outlasts the usual time limit of a login.
  const since = performance.now();
  await becomes(() => performance.now() - since > 9000, true);
  cluster.up(2);
  for (const tab of [byPassword, byLink]) await tab.page.waitForSelector(".message");
});

test("a server without a majority wipes the offline cache only of a revoked login", async (t) => {
  const cluster = await Cluster.start(t);
  await cluster.send("bob", "#ops", ["the runbook"]);
  const isCached = (tab, expected = ["the runbook"]) =>
    becomes(() => tab.storedOf(["the runbook"]), expected);
  const revoked = await Tab.join(t, cluster, "dan");
  await isCached(revoked);
  await revoked.installed();
  await revoked.page.goto("about:blank");
  await cluster.run(["user", "revoke", "dan", "--all"]);
  const again = await Tab.join(t, cluster, "alice");
  await cluster.run(["user", "revoke", "alice", "--all"]);
  await becomes(() => again.text("h1"), "Log in");

  // The commands above have waited until all servers knew of the revocations.
  await cluster.kill(3);
  await again.logIn("alice");
  const fresh = await Tab.join(t, cluster, "carol");
  for (const tab of [again, fresh]) await isCached(tab);
  await Promise.all([cluster.kill(1), cluster.kill(2)]);
  await fresh.say("written in the outage");
  cluster.up(3);
  await revoked.page.goto(cluster.url(1));
  await isCached(revoked, []);
  await becomes(() => fresh.text(".banner"), /cannot verify this device's login.*offline cache/s);
  await becomes(() => again.text(".banner"), /rejects this device.*offline cache/s);
  for (const tab of [again, fresh]) await isCached(tab);

  cluster.up(1);
  await becomes(async () => (await again.messages()).at(-1), "written in the outage");
});

test("the page leaves a frozen server, reads without a majority, and writes without any server", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.installed();
  cluster.signal(1, "SIGSTOP");
  await alice.say("past the frozen one");
  await becomes(() => alice.messages(), ["past the frozen one"]);
  await cluster.kill(1);
  const own = await alice.server();
  await becomes(() => alice.call("client/storage.js", "loadOutbox"), []);
  await becomes(() => alice.storedOf(["past the frozen one"]), ["past the frozen one"]);
  await cluster.kill(own);

  await alice.page.reload();
  await becomes(() => alice.text(".banner"), /No majority \(1 of 3 servers up\)/);
  await becomes(() => alice.messages(), ["past the frozen one"]);
  await alice.press("search");
  await alice.fill("search", "frozen");
  await alice.keys("Enter");
  await becomes(() => alice.text("mark"), "frozen");
  await alice.press("close");
  await alice.say("without a majority");

  await cluster.kill(5 - own);
  await alice.page.reload();
  await becomes(() => alice.text(".banner"), /No server answers/);
  await alice.say("discarded", "without any server");
  await becomes(() => alice.count(".unsent"), 3);
  await alice.press("Discard", ".unsent:nth-last-of-type(2)");
  await becomes(() => alice.texts(".unsent .text"), ["without a majority", "without any server"]);
  await becomes(() => alice.messages(), ["past the frozen one"]);
  cluster.up(2);
  cluster.up(3);
  const all = ["past the frozen one", "without a majority", "without any server"];
  await becomes(() => alice.messages(), all);
  await becomes(() => alice.text(".banner"), "");
  await becomes(() => cluster.storedTexts("alice"), all);
});

test("history whose only holder is down appears when that is back", async (t) => {
  const settings = (id) => ["--copies", 1, "--capacity", id === 3 ? 1 : 0];
  const cluster = await Cluster.start(t, { settings });
  await cluster.send("bob", "#ops", ["only on server 3"]);
  const alice = await Tab.join(t, cluster, "alice");
  await cluster.run(["status", "--wait", "settled"], { mayFail: true });
  await cluster.kill(3);
  // The first two servers drop their copies in the background.
  await becomes(async () => {
    await alice.page.reload();
    await alice.page.waitForFunction(() => /server 3|are down/.test(document.body.innerText));
    return alice.text(".edge");
  }, /the servers that hold them are down/);
  await alice.say("written meanwhile");
  cluster.up(3, ...settings(3));
  await becomes(() => alice.messages(), ["only on server 3", "written meanwhile"]);
});

test("the browser starts while the page's server is dead", async (t) => {
  const cluster = await Cluster.start(t);
  const userDataDir = cluster.file("browser");
  await withBrowser({ userDataDir }, async (context) => {
    const alice = await Tab.join(t, cluster, "alice", { context });
    await alice.installed();
    await alice.writeDraft("a draft");
  });

  await cluster.kill(1);
  await withBrowser({ userDataDir }, async (browser) => {
    const alice = await Tab.open(t, browser, cluster.url(1));
    await becomes(() => alice.input(), "a draft");
    await alice.say(" that is sent");
    await becomes(() => cluster.storedTexts("alice"), ["a draft that is sent"]);
  });
});

test("two tabs send 100 messages each, and one of them is closed", async (t) => {
  const cluster = await Cluster.start(t);
  const first = await Tab.join(t, cluster, "alice");
  const second = await Tab.open(t, first.context, cluster.url(1));
  await second.page.waitForSelector(".message");
  const [ofFirst, ofSecond] = [numbered("first", 100), numbered("second", 100)];
  // By events, since only one tab has the keyboard.
  const write = (tab, texts) =>
    tab.page.evaluate((texts) => {
      const input = document.querySelector("textarea");
      for (const text of texts) {
        input.value += text;
        input.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
      }
    }, texts);
  await Promise.all([write(first, ofFirst), write(second, ofSecond)]);
  // One deadline for all 200 messages would test the machine's speed.
  await becomes(async () => (await second.messages()).length >= 100, true);
  await becomes(() => second.input(), "");
  await second.close();
  await first.page.bringToFront();
  await becomes(() => first.input(), "");
  await becomes(() => first.call("client/storage.js", "loadOutbox"), []);
  await becomes(() => first.count(".unsent, dialog, .warnings p"), 0);
  const stored = (await cluster.waitForStored("alice", 200)).map(({ text }) => text);
  assert.deepEqual(
    stored.filter((text) => text.startsWith("first")),
    ofFirst,
  );
  assert.deepEqual(
    stored.filter((text) => !text.startsWith("first")),
    ofSecond,
  );
});

test("a page that slept has all messages, and holds up no other tab", ONLY_CHROMIUM, async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.installed();
  const [doomed] = await cluster.send("bob", "#ops", ["deleted meanwhile"]);
  await becomes(() => alice.messages(), [doomed.text]);
  const control = await alice.page.createCDPSession();
  await control.send("Page.setWebLifecycleState", { state: "frozen" });
  const texts = numbered("while asleep", 50);
  await cluster.kill(1);
  await cluster.send("bob", "#ops", [], "--delete", doomed.id);
  await cluster.send("bob", "#ops", texts);
  await control.send("Page.setWebLifecycleState", { state: "active" });
  await becomes(() => alice.text(".to-end"), /\d+ new/);
  await becomes(async () => (await alice.messages())[0], texts[0]);
  await alice.page.$eval(".to-end", (button) => button.click());
  await becomes(() => alice.messages(), texts);

  await control.send("Page.setWebLifecycleState", { state: "frozen" });
  const other = await Tab.open(t, alice.context, cluster.url(1));
  await other.say("from another tab");
  await becomes(() => cluster.storedTexts("alice"), ["from another tab"]);
  await control.send("Page.setWebLifecycleState", { state: "active" });
  await becomes(async () => (await alice.messages()).at(-1), "from another tab");
});

test("text stays in the input if storage fails, and lost storage needs the password", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  await alice.say("first");
  await alice.page.evaluate(() => {
    const { add } = IDBObjectStore.prototype;
    window.freeSpace = () => void (IDBObjectStore.prototype.add = add);
    IDBObjectStore.prototype.add = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await alice.fill("message", "second");
  await alice.keys("Enter");
  await becomes(() => alice.text(".warnings"), /Not sent.*storage has failed/);
  assert.equal(await alice.input(), "second");
  await alice.page.evaluate(() => window.freeSpace());
  await alice.keys("Enter");
  await becomes(() => alice.messages(), ["first", "second"]);

  await alice.page.evaluate(() => void indexedDB.deleteDatabase("rustchat"));
  await alice.logIn("alice");
  await alice.say("third");
  await becomes(() => cluster.storedTexts("alice"), ["first", "second", "third"]);
});

test("after a restore, unsent messages wait for their user", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  await cluster.run(["backup", "create", "--out", "backup"]);
  await cluster.run(["rooms", "add", "lost", "--owner", "alice", "--private"]);
  await alice.press("#lost");
  await alice.say("acknowledged");
  await becomes(() => alice.messages(), ["acknowledged"]);
  await cluster.kill(1);
  await alice.say("only for the lost room");

  fs.rmSync(cluster.file("data-1"), { recursive: true });
  await cluster.run([
    "backup",
    "restore",
    "backup",
    "--node",
    1,
    "--data",
    cluster.file("data-1"),
    "--successor",
  ]);
  cluster.up(1);
  await cluster.ready();
  await cluster.run(["rooms", "add", "other", "--owner", "alice"]);
  await alice.logIn("alice", passwordOf("alice"));
  await becomes(() => alice.text(".banner"), /1 message could not be sent/);
  await alice.press("#other");
  await alice.say("after the restore");
  await becomes(() => cluster.storedTexts("alice", "alice"), ["after the restore"]);
  await becomes(() => alice.texts(".unsent .text"), []);
  await alice.press("1 unsent");
  await becomes(() => alice.text("dialog"), /To #lostonly for the lost room.*restored/);
});

test("a rolling upgrade mixes no versions, never goes back, and keeps the draft", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.installed();
  const versions = (tab) =>
    tab.page.evaluate(() => {
      const paths = performance
        .getEntriesByType("resource")
        .map(({ name }) => new URL(name).pathname);
      return [...new Set(paths.flatMap((path) => /^\/(\d+)-/.exec(path)?.[1] ?? []))];
    });
  const upgrade = async (id, ...options) => {
    await cluster.kill(id, "SIGTERM");
    cluster.up(id, ...options);
    await cluster.ready();
  };
  const old = await versions(alice);
  const other = await Tab.open(t, alice.context, cluster.url(1));
  await alice.page.bringToFront();
  await alice.fill("message", "half a sentence");
  for (const id of cluster.ids) await upgrade(id, "--page-release", 999_000_000);
  await becomes(() => alice.text(".banner"), /A new version of this page is ready/);
  assert.deepEqual(await versions(alice), old);
  await alice.pressAndLoad("Reload");
  await becomes(() => alice.input(), "half a sentence");
  assert.deepEqual(await versions(alice), ["999000000"]);
  await becomes(() => other.text("h1"), "A newer version is open in another tab");

  await upgrade(1);
  const offered = await alice.page.evaluate(async () => {
    const registration = await (await navigator.serviceWorker.ready).update();
    const worker = registration.installing;
    if (worker) await new Promise((resolve) => (worker.onstatechange = resolve));
    return registration.waiting !== null;
  });
  assert.equal(offered, false);
  await alice.page.reload();
  await becomes(() => alice.input(), "half a sentence");
  assert.deepEqual(await versions(alice), ["999000000"]);
  await alice.say(", finished");
  await becomes(() => cluster.storedTexts("alice"), ["half a sentence, finished"]);
});
