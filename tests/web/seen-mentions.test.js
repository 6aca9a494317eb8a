// A mention is unread until it was seen or dismissed, and then stays read in every browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes, numbered } from "./support/wait.js";

const badge = (tab, name = "#ops") => tab.texts(`nav [name="${name}"] .badge`);

test("mentions beyond the read marker", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const bob = async (to, text, ...options) =>
    (await cluster.send("bob", to, [text], ...options))[0].id;
  const phone = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  const root = await bob("#ops", "The disk is full");
  await phone.act("The disk", "t");
  await phone.page.waitForSelector(".thread .message");
  await cluster.send("bob", "#ops", ["chatter", "@alice first", "@alice second"]);
  await bob("#ops", "@alice in the thread", "--reply-to", root);

  await t.test("one that is read in a thread is read after the next input", async () => {
    await becomes(() => phone.count(".thread .message"), 2);
    await becomes(() => badge(phone), ["@3"]);
    await phone.click(".thread textarea");
    await becomes(() => badge(phone), ["@2"]);
    await phone.page.reload();
    await becomes(() => badge(phone), ["@2"]);
  });

  await t.test("the list dismisses one, also on other devices and after an outage", async () => {
    await phone.keys("F9");
    await becomes(() => phone.count(".fresh li"), 2);
    await inspect(phone, "unread-mentions");
    await cluster.kill(1);
    await becomes(() => phone.text("dialog [role=status]"), /No server/);
    await phone.press("check");
    await becomes(() => badge(phone), ["@1"]);
    cluster.up(1);
    await cluster.ready();
    const other = await Tab.open(t, await profile(t), cluster.url(1), { viewport: PHONE });
    await other.logIn("alice");
    await becomes(() => badge(other), ["@1"]);
    await other.keys("F9");
    await becomes(() => other.text(".fresh li"), /@alice first/);
    assert.equal(await other.count(".fresh li"), 1);
    await phone.page.bringToFront();
    await phone.press("close");
  });

  await t.test("a direct reply is read in its thread, unless others are before it", async () => {
    const question = await bob("alice", "Who is on call?");
    await phone.goTo("bob");
    await phone.act("Who is on call?", "t");
    await phone.page.waitForSelector(".thread .message");
    await bob("alice", "Found out", "--reply-to", question);
    await bob("alice", "Something else");
    await bob("alice", "It is dan", "--reply-to", question);
    await becomes(() => phone.count(".thread .message"), 3);
    await phone.click(".thread textarea");
    await becomes(() => badge(phone, "bob"), ["2"]);
  });
});

test("a room with more unread mentions than it lists says so", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  await alice.goTo("alice");
  await cluster.send("bob", "#ops", numbered("@all check host", 51));
  await becomes(() => badge(alice), ["@50+"]);
  await alice.keys("F9");
  await becomes(
    () => alice.text("dialog [role=status]"),
    /Too many unread mentions to list in #ops/,
  );
});
