// A day's work in the page, beside users of the terminal client.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ONLY_CHROMIUM, Tab, profile } from "./support/browser.js";
import { Cluster, passwordOf } from "./support/cluster.js";
import { becomes, numbered } from "./support/wait.js";

test("two people write, reply, edit, react, pin and delete", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol", { url: cluster.url(2) });
  await cluster.run(["rooms", "role", "ops", "alice", "moderator"]);
  const both = (read, expected) =>
    Promise.all([alice, carol].map((tab) => becomes(() => read(tab), expected)));

  // The sign lasts only while she writes.
  await becomes(async () => {
    await alice.fill("message", "the disk is ful");
    return carol.text(".writers");
  }, "alice is writing…");
  await alice.keys("Enter");
  await carol.act("the disk is ful", "r");
  await carol.say("which one?");
  await both((tab) => tab.text(".quoted bdi"), "alice: the disk is ful");
  await becomes(() => alice.texts(".mentions .text"), ["which one?"]);

  await alice.act("the disk is ful", "e");
  await alice.fill("message", "the disk of db-2 is full");
  await alice.keys("Enter");
  await both((tab) => tab.messages(), ["the disk of db-2 is full (edited)", "which one?"]);
  await both((tab) => tab.text(".quoted bdi"), "alice: the disk of db-2 is full");

  await carol.act("db-2", "+");
  await carol.press("👀");
  await alice.press("reaction 👀");
  await both((tab) => tab.text(".reactions"), "👀 2");
  await carol.press("reaction 👀");
  await both((tab) => tab.text(".reactions"), "👀 1");

  await alice.act("db-2", "p");
  await both((tab) => tab.text(".pin bdi"), "alice: the disk of db-2 is full");

  await carol.reconnect();
  await becomes(() => carol.messages(), ["the disk of db-2 is full (edited)", "which one?"]);
  await becomes(() => carol.text(".reactions"), "👀 1");

  await alice.act("db-2", "d");
  await alice.press("Delete");
  await both(async (tab) => (await tab.text("main")).includes("disk"), false);
  await both((tab) => tab.text(".quoted bdi"), "alice: (deleted)");
  await becomes(() => cluster.storedTexts("alice"), []);
  await becomes(() => cluster.storedTexts("carol"), ["which one?"]);
});

test("unread counts, mentions, direct messages, presence and search", async (t) => {
  const cluster = await Cluster.start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.goTo("bob");
  await alice.say("are you there?");
  await becomes(() => cluster.storedTexts("alice"), ["are you there?"]);

  const badge = () => alice.text('[name="#ops"] .badge');
  const sent = await cluster.send("bob", "#ops", numbered("line", 250));
  await becomes(badge, "99+");
  const [mention] = await cluster.send("bob", "#ops", ["@alice look at line 7"]);
  await becomes(badge, "@1");
  await becomes(() => alice.page.title(), "(1) bob · west");
  await cluster.send("bob", "#ops", [], "--delete", mention.id);
  await becomes(badge, "99+");
  await alice.reconnect();
  await becomes(() => alice.text('[name="#ops"] .spoken'), ", 250 unread");

  await alice.press("#ops");
  await becomes(() => alice.text(".divider.new + .message .text"), sent[0].text);
  await alice.press("down");
  await becomes(badge, "");

  await alice.press("search");
  await alice.fill("search", '"line 17" from:bob in:#ops after:1h');
  await alice.keys("Enter");
  await becomes(() => alice.text("dialog [role=status]"), "11 messages found.");
  await alice.click(".results li:last-child button");
  await becomes(() => alice.text(".message.found .text"), "line 17");

  const carol = await Tab.join(t, cluster, "carol", { url: cluster.url(3) });
  await carol.goTo("alice");
  await becomes(() => carol.text("main .title p"), "online");
  await carol.say("one", "two");
  await becomes(() => alice.text('[name="carol"] .badge'), "2");
  await alice.page.bringToFront();
  await alice.press("carol");
  await becomes(() => carol.text(".seen"), "Seen");
  await alice.close();
  await becomes(() => carol.text("main .title p"), "offline");
});

test("a private room shows nothing from before an invitation, or after a removal", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol");
  await alice.keys("Control-k");
  await alice.fill("find", "secrets");
  await alice.keys("Enter");
  await alice.press("private");
  await alice.press("Create room");
  await becomes(() => alice.text("main h1"), /#secrets/);
  await alice.say("before");
  await becomes(() => alice.messages(), ["before"]);
  await alice.press("people");
  await alice.fill("guest", "carol");
  await alice.keys("Enter", "Enter");
  await becomes(() => alice.text(".choices"), /carolinvited/);
  await alice.keys("Escape");

  await carol.press("#secrets");
  await carol.press("Join");
  await carol.page.waitForSelector(".note");
  await alice.act("before", "r");
  await alice.say("after");
  await becomes(() => carol.messages(), ["after"]);
  await becomes(() => carol.text(".quoted bdi"), "an earlier message");

  await cluster.run(["rooms", "role", "secrets", "carol", "none"]);
  await becomes(async () => /secrets|after/.test(await carol.text(".shell")), false);
  assert.equal(await carol.count("textarea"), 0, "the rest of a sentence would go to another room");
});

test("messages that retention removes leave the page", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const before = (page) =>
    page.evaluateOnNewDocument(() => {
      const start = setInterval;
      window.setInterval = (run, ms) => start(run, Math.min(ms, 1000));
    });
  const alice = await Tab.join(t, cluster, "alice", { before });
  await cluster.send("bob", "#ops", ["old in the room"]);
  await cluster.send("bob", "alice", ["old and direct"]);
  await becomes(() => alice.messages(), ["old in the room"]);
  await cluster.run(["retention", "set", "--age", "1s", "--yes"]);
  await becomes(() => alice.messages(), []);
  await becomes(() => cluster.storedTexts("bob"), []);
  await alice.press("bob");
  await becomes(() => alice.text(".edge"), /were removed/);
  assert.deepEqual(await alice.messages(), []);
});

test("a room of a linked cluster gets each message once, also after that cluster was down", async (t) => {
  const west = await Cluster.start(t, { size: 1 });
  const east = await Cluster.start(t, { size: 1, name: "east" });
  await west.run(["link", "trust", east.address(1), "--fingerprint", await east.fingerprint()]);
  await east.run(["link", "trust", west.address(1), "--fingerprint", await west.fingerprint()]);
  const alice = await Tab.join(t, west, "alice");
  const erin = await Tab.join(t, east, "erin");
  await east.run(["rooms", "role", "ops", "erin", "owner"]);
  await erin.press("people");
  await erin.fill("guest", "alice@west");
  await erin.keys("Enter", "Enter");
  await alice.press("#ops@east");
  await alice.press("Join");
  await alice.page.waitForSelector(".note");
  await alice.say("first");
  await becomes(() => alice.messages(), ["first"]);

  await east.kill(1);
  await alice.say("second");
  await alice.page.reload();
  await becomes(() => alice.text(".unsent .state"), /Waits for the cluster that owns this room/);
  east.up(1);
  for (const tab of [alice, erin]) await becomes(() => tab.messages(), ["first", "second"]);
  await becomes(() => alice.count(".unsent"), 0);

  const [{ id, conversation }] = await east.send("bob", "#ops", ["third"]);
  await becomes(async () => (await alice.messages()).at(-1), "third");
  await alice.page.goto("about:blank");
  await alice.page.goto(`${west.url(1)}/#message=${id}&in=${conversation}`);
  await becomes(() => alice.text(".found .text"), "third");
});

test("an invitation's link registers once, and a device's link logs in once", async (t) => {
  const cluster = await Cluster.start(t);
  await cluster.run(["registration", "invite"]);
  const [{ link }] = JSON.parse(await cluster.run(["invite", "add", "--json"])).invitations;
  const alice = await Tab.open(t, await profile(t), link);
  await alice.logIn("Not a name");
  await becomes(() => alice.text(".problem"), /name/);
  await alice.logIn("alice");
  await alice.page.waitForSelector(".message");
  assert.doesNotMatch(alice.page.url(), /invite/);

  const other = await Tab.open(t, await profile(t), link);
  await other.logIn("mallory");
  await becomes(() => other.text(".problem"), "This invitation is unknown, used or expired.");
  const device = JSON.parse(await cluster.as("alice", ["devices", "add", "--json"])).link;
  const phone = await Tab.open(t, await profile(t), device);
  await phone.press("submit");
  await phone.say("from the phone");
  await becomes(() => alice.messages(), ["from the phone"]);
  await other.page.goto(device);
  await becomes(() => other.text("h1"), "Add this device");
  await other.press("submit");
  await becomes(() => other.text(".problem"), /used or has expired/);

  await phone.press("account");
  await becomes(() => phone.count('[name^="rename"]'), 3);
  const own = (await phone.texts(".entries li")).findIndex((text) => text.includes("This device"));
  await phone.click(`.entries li:nth-child(${own + 1}) button`);
  await phone.fill("name", "my phone");
  await phone.keys("Enter");
  await becomes(() => phone.text(".entries"), /my phone/);
  // The list of devices is read once. A later message shows that alice's server has the new name.
  await phone.press("close");
  await phone.say("renamed");
  await becomes(() => alice.messages(), ["from the phone", "renamed"]);
  await alice.press("account");
  await alice.press("revoke my phone");
  await becomes(() => alice.text("body"), /a computer can have several/);
  await alice.press("Log it out");
  await becomes(() => phone.text(".problem"), "This device was logged out. Log in again.");
  assert.doesNotMatch(await phone.text("body"), /from the phone/);
  await phone.logIn("alice", "wrong");
  await becomes(() => phone.text(".problem"), "Wrong name or password.");
  await phone.logIn("alice", passwordOf("alice"));
  await phone.say("back again");
  await becomes(() => cluster.storedTexts("alice"), ["from the phone", "renamed", "back again"]);

  await phone.fill("message", "a draft");
  await phone.press("account");
  await phone.press("Log out");
  await phone.pressAndLoad("Log out", "dialog.small");
  await phone.logIn("bob");
  await phone.page.waitForSelector(".message");
  assert.equal(await phone.input(), "");
  await becomes(async () => {
    const { devices } = JSON.parse(await cluster.as("alice", ["devices", "--json"]));
    return devices.find(({ name }) => name === "my phone").revoked;
  }, true);
});

test("the password is changed only with the present one", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  await alice.press("account");
  await alice.press("Change password");
  await alice.fill("old", "not the password");
  await alice.fill("new", "a new password");
  await alice.fill("repeated", "a new password");
  await alice.keys("Enter");
  await becomes(() => alice.text("dialog.small .problem"), /password/);
  await alice.fill("old", passwordOf("alice"));
  await alice.keys("Enter");
  await becomes(() => alice.count("dialog.small"), 0);

  const other = await Tab.open(t, await profile(t), cluster.url(1));
  await other.logIn("alice", "a new password");
  await other.page.waitForSelector(".message");
});

test("a mention elsewhere notifies, until it is read or deleted", ONLY_CHROMIUM, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  // Private profiles show no notifications.
  const context = (await profile(t)).browser().defaultBrowserContext();
  await context.overridePermissions(cluster.url(1), ["notifications"]);
  const alice = await Tab.join(t, cluster, "alice", { context });
  t.after(() => alice.close());
  await alice.goTo("alice");
  const shown = () =>
    alice.page.evaluate(async () => {
      const worker = await navigator.serviceWorker.ready;
      const all = await navigator.locks.request("notifications", () => worker.getNotifications());
      return all.map(({ title, body }) => `${title}: ${body}`).sort();
    });
  const [, mention] = await cluster.send("bob", "#ops", ["no mention", "@alice the pager"]);
  await cluster.send("bob", "alice", ["direct"]);
  await becomes(shown, ["bob in #ops: @alice the pager", "bob: direct"]);
  await cluster.send("bob", "#ops", [], "--delete", mention.id);
  await becomes(shown, ["bob: direct"]);
  await alice.press("bob");
  await becomes(shown, []);
});
