// The paths on which browsers' engines differ most. These tests run in WebKit on every change, too.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { test } from "node:test";
import { IS_CHROMIUM, IS_WEBKIT, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { chart } from "./support/pictures.js";
import { becomes } from "./support/wait.js";

test("a login outlasts reloads, and two tabs share it", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const first = await Tab.open(t, await profile(t), cluster.url(1));
  await first.logIn("bob", "wrong");
  await becomes(() => first.text(".problem"), "Wrong name or password.");
  await first.logIn("bob");
  await first.say("one");
  await first.writeDraft("tw");
  await first.page.reload();
  await becomes(() => first.input(), "tw");
  await first.say("o");
  const usesEarlySocket = () => window.earlySocket.socket.onclose !== null;
  await becomes(() => first.page.evaluate(usesEarlySocket), true);

  const second = await Tab.open(t, first.context, cluster.url(1));
  await second.say("three");
  await first.page.bringToFront();
  await first.say("four");
  const texts = ["one", "two", "three", "four"];
  for (const tab of [first, second]) {
    await tab.page.bringToFront();
    await becomes(() => tab.messages(), texts);
    await tab.page.reload();
    await becomes(() => tab.messages(), texts);
  }
  await second.close();
  await first.page.bringToFront();
  await first.say("five");
  await becomes(() => first.messages(), [...texts, "five"]);

  await first.page.goto("about:blank");
  await first.page.goBack();
  await becomes(() => first.input(), "");
  await first.say("six");
  await becomes(() => cluster.storedTexts("bob"), [...texts, "five", "six"]);
});

// The other browsers' profiles are all private.
for (const isPrivate of IS_WEBKIT ? [false, true] : [true]) {
  test(`files outlast a reload in a ${isPrivate ? "private" : "normal"} window, and delay no text`, async (t) => {
    const cluster = await Cluster.start(t, { size: 1 });
    const downloadBehavior = { policy: "allow", downloadPath: cluster.file("saved") };
    const context = await profile(t, { isPrivate, downloadBehavior });
    const alice = await Tab.join(t, cluster, "alice", { context });
    await alice.give("paste", "chart.png", await chart(alice));
    await alice.say("look");
    await becomes(() => alice.page.$eval(".picture img", (image) => image.naturalWidth), 480);

    // Until the reload, uploads get no answer.
    await alice.evaluateWith(["client/requests.js"], ({ Requests }) => {
      const { ask } = Requests.prototype;
      Requests.prototype.ask = function (frame, onPart) {
        return frame.upload ? new Promise(() => {}) : ask.call(this, frame, onPart);
      };
    });
    const dump = randomBytes(1200 << 10);
    await alice.give("drop", "core.bin", dump);
    await alice.say("the dump");
    await alice.say("do not restart");
    await becomes(() => alice.messages(), ["look", "do not restart"]);
    await alice.page.reload();
    await becomes(() => alice.messages(), ["look", "do not restart", "the dump"]);
    // The picture would move the button.
    await alice.page.waitForSelector(".picture img");
    await alice.press("file", ".message:last-of-type");
    await becomes(() => fs.readFileSync(cluster.file("saved/core.bin")).equals(dump), true);
  });
}

test("the page outlives its server, and asks before it is left with unsent messages", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  const asks = () =>
    alice.page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));
  await alice.installed();
  await cluster.kill(1);
  await alice.say("after the failover");
  await becomes(() => alice.messages(), ["after the failover"]);
  await becomes(() => alice.count(".unsent"), 0);
  await alice.page.reload();
  await alice.server();
  assert.equal(await asks(), false);

  await cluster.kill(2);
  await alice.click("textarea");
  await alice.say("without a majority");
  await becomes(() => alice.text(".unsent .state"), /Keep this page open/);
  assert.equal(await asks(), true);
  await alice.page.reload();
  // The other browsers show no question while a program drives them.
  if (IS_CHROMIUM) assert.equal(alice.questions, 1);
  await becomes(() => alice.text(".banner"), /No majority/);
  cluster.up(2);
  const texts = ["after the failover", "without a majority"];
  await becomes(() => alice.messages(), texts);
  await becomes(() => cluster.storedTexts("alice"), texts);
});

test("a page that is left in the middle of a write blocks no other, and works after Back", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const left = await Tab.join(t, cluster, "alice");
  await left.installed();
  await left.evaluateWith(["client/database.js"], ({ transact }) => {
    const endless = async ({ values }) => {
      for (;;) await values.get("device");
    };
    transact("relaxed", endless).catch(() => {});
  });
  await left.page.goto("about:blank");
  const other = await Tab.open(t, left.context, cluster.url(1));
  await other.say("one");
  await becomes(() => other.messages(), ["one"]);
  await other.close();
  await left.page.bringToFront();
  await left.page.goBack();
  await left.say("two");
  await becomes(() => left.messages(), ["one", "two"]);
});
