// The input: drafts, commands and mentions.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { IS_CHROMIUM, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

async function begin(t, ...others) {
  const cluster = await Cluster.start(t, { size: 1 });
  for (const name of others) await cluster.send(name, name, []);
  return { cluster, alice: await Tab.join(t, cluster, "alice") };
}

async function enter(tab, text) {
  await tab.fill("message", text);
  await tab.keys("Enter");
}

async function isAnswered(tab, text, answer) {
  await enter(tab, text);
  await becomes(() => tab.text(".remark:last-child bdi"), answer);
}

async function isRefused(tab, text, why) {
  await isAnswered(tab, text, why);
  assert.equal(await tab.input(), text);
}

/** Replaces the input's text by a paste that began elsewhere. */
function paste(tab, text) {
  return tab.page.evaluate((text) => {
    document.querySelector("textarea").select();
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", text);
    const event = new Event("paste", { bubbles: true, cancelable: true });
    document.body.dispatchEvent(Object.assign(event, { clipboardData }));
  }, text);
}

test("a draft stays whole across rooms, an edit, a reload and tabs, and is sent once", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.give("drop", "old.log", Buffer.from("old"));
  await alice.say("a captoin");
  await alice.act("a captoin", "r");
  await alice.give("paste", "new.log", Buffer.from("new"));
  const extras = /Replying to alice.*new\.log3 B, from the clipboardRemove/;
  await becomes(() => alice.text(".extras"), extras);
  await alice.writeDraft("see the log");
  await alice.goTo("bob");
  assert.equal(await alice.text(".extras"), "");
  await alice.goTo("#ops");
  await alice.act("a captoin", "e");
  assert.equal(await alice.input(), "a captoin");
  await alice.writeDraft("a caption");
  await alice.page.reload();
  await alice.page.waitForSelector(".message");
  await becomes(() => alice.input(), "a caption");
  await enter(alice, "a caption");
  await becomes(() => alice.input(), "see the log");

  const second = await Tab.open(t, alice.context, alice.page.url());
  await becomes(() => second.text(".extras"), extras);
  await second.say(" now");
  await becomes(async () => (await alice.input()) + (await alice.text(".extras")), "");
  const texts = ["a caption\n[file: old.log, 3 B]", "see the log now\n[file: new.log, 3 B]"];
  await becomes(() => cluster.storedTexts("alice"), texts);
  assert.equal(String(await cluster.download((await cluster.stored("alice"))[1])), "new");
  await becomes(() => second.count(".quoted"), 1);
  assert.deepEqual(await second.storedDrafts(), []);
});

test("texts pass a file that is being read, which still reaches its own room", async (t) => {
  const { cluster, alice } = await begin(t, "carol");
  await alice.page.evaluate(() => {
    const released = new Promise((resolve) => (window.release = resolve));
    File.prototype.arrayBuffer = function () {
      return released.then(() => Blob.prototype.arrayBuffer.call(this));
    };
  });
  await alice.give("drop", "slow.log", Buffer.from("log"));
  await enter(alice, "the log");
  await alice.press("Cancel", ".extras");
  await becomes(() => alice.text(".extras"), /dropped here, reading/);
  await alice.keys("Enter");
  await alice.page.keyboard.type("db1 is down\n");
  await becomes(() => alice.messages(), ["db1 is down"]);
  assert.match(await alice.text(".extras"), /the log · slow\.logIs sent once/);
  await alice.goTo("bob");
  await alice.writeDraft("for bob");
  await alice.page.evaluate(() => window.release());
  const texts = ["db1 is down", "the log\n[file: slow.log, 3 B]"];
  await becomes(() => cluster.storedTexts("alice", "carol"), texts);
  assert.equal(await alice.input(), "for bob");

  await becomes(() => alice.call("client/storage.js", "loadOutbox"), []);
  await alice.page.evaluate(() => void (File.prototype.arrayBuffer = () => new Promise(() => {})));
  await alice.give("drop", "stuck.log", Buffer.from("log"));
  await alice.writeDraft("a caption");
  await alice.page.reload();
  if (IS_CHROMIUM) assert.equal(alice.questions, 1);
  await becomes(() => alice.text(".extras"), /“stuck\.log” is not stored/);
});

test("no command reaches the room as a text, a reply, a caption or an edit", async (t) => {
  const { cluster, alice } = await begin(t, "carol");
  await alice.say("//etc/hosts", "/ME waves");
  await paste(alice, "// a comment");
  await alice.keys("Enter");
  await becomes(() => alice.input(), "");
  await paste(alice, "/msg bob secret");
  await alice.keys("Enter");
  await becomes(() => alice.text(".refusal"), /pasted command is not run/);
  await isRefused(alice, " /msg bob secret", /no blank before/);
  cluster.signal(1, "SIGSTOP");
  await enter(alice, "/msg bo secret");
  await alice.insert("and more");
  cluster.signal(1, "SIGCONT");
  await becomes(() => alice.text(".refusal"), /“bo” was not found/);
  assert.equal(await alice.input(), "/msg bo secret\nand more");
  await alice.act("/etc/hosts", "e");
  await isRefused(alice, "/msg bob secret", /An edit runs no command/);
  await alice.act("/etc/hosts", "r");
  await alice.give("drop", "a.log", Buffer.from("log"));
  await isRefused(alice, "/mgs bob secret", /No command \/mgs/);
  await isRefused(alice, "/msg bob secret", /files are for #ops/);
  await isRefused(alice, "/topic #nowhere", /not in #nowhere/);
  await isAnswered(alice, "/away at lunch", /You are away/);
  assert.match(await alice.text(".extras"), /Replying.*a\.log/);
  await alice.press("close", ".extra:last-child");
  await alice.page.keyboard.type("/msg bob secret\nanother secret\n");
  await cluster.waitForStored("alice", 5);
  const seen = await cluster.storedTexts("alice", "carol");
  assert.deepEqual(seen, ["/etc/hosts", "/me waves", "// a comment"]);
});

test("commands act on what they name, and ask a last owner", async (t) => {
  const { cluster, alice } = await begin(t, "carol");
  cluster.signal(1, "SIGSTOP");
  await enter(alice, "/create #db the databases");
  await alice.insert("for the new room");
  await alice.keys("Enter");
  cluster.signal(1, "SIGCONT");
  await becomes(() => alice.text("main h1"), "#db");
  assert.equal(await alice.input(), "for the new room\n");
  await cluster.run(["rooms", "join", "db", "bob", "carol"]);
  await cluster.send("bob", "alice", ["hello"]);
  await becomes(() => alice.text('nav [name="bob"] .badge'), "1");
  await isAnswered(alice, "/read all", "Marked 1 message as read.");
  await isAnswered(alice, "/close bob", /off the list/);
  await becomes(() => alice.count('nav [name="bob"]'), 0);
  for (const text of ["/close", "/part db", "/role alice member", "/who"]) {
    await enter(alice, text);
    if (text === "/who") for (const name of ["About", "Leave this room"]) await alice.press(name);
    await becomes(() => alice.text("dialog.small"), /last owner/);
    await alice.press("Cancel");
    await becomes(() => alice.count("dialog.small"), 0);
  }
  await alice.press("close");
  await alice.say("/switch ops");
  await isAnswered(alice, "/topic #db", "The topic of #db: the databases");
  await isAnswered(alice, "/whois bob", "bob · in #db #ops");
  await isAnswered(alice, "/name Alice Ng", "Your full name is Alice Ng.");
  await isAnswered(alice, "/notify #db all", /every message/);
  await isRefused(alice, "/kick #db carol bob", /one member at a time/);
  await isRefused(alice, "/unban #db carol", /not banned/);
  await isAnswered(alice, "/kick #db carol too loud", /removed from #db/);
  await isAnswered(alice, "/ban #db carol", /is banned/);
  await isRefused(alice, "/kick #db carol", /not in #db/);
  await isAnswered(alice, "/unban #db carol", /lifted/);
  await isAnswered(alice, "/invite bob, carol #db", /bob is already in #db. carol is invited/);
  await isAnswered(alice, "/role #db bob owner", /role owner/);
  await isAnswered(alice, "/leave #db back soon", "You have left #db.");
  await alice.say("/join db");
  await becomes(() => alice.text("main h1"), "#db");
  const members = await cluster.run(["rooms", "members", "db"]);
  for (const row of [/member +alice/, /owner +bob/, /invited +carol/]) assert.match(members, row);
  assert.deepEqual(await cluster.storedTexts("alice", "alice"), []);
  await cluster.send("bob", "alice", ["again"]);
  await becomes(() => alice.count('nav [name="bob"]'), 1);
});

test("in a large room, the writer learns who is not told, also after an outage", async (t) => {
  const { cluster, alice } = await begin(t);
  const names = ["dan", "daniela", ...Array.from({ length: 21 }, (_, n) => `user${n}`)];
  fs.writeFileSync(cluster.file("users.csv"), ["user", ...names].join("\n"));
  await cluster.run(["user", "import", "users.csv"]);
  await cluster.run(["rooms", "role", "ops", "dan", "none"]);
  await alice.installed();
  await alice.page.reload();
  await alice.page.waitForSelector(".message");
  await alice.say("note: @daniela, run `@reboot` @5pm ", "@all look");
  await becomes(() => alice.text(".warnings"), /@all has notified nobody/);
  assert.equal(await alice.count(".remark"), 0);
  await isAnswered(alice, "ask @dan", /^dan is not in #ops and was not notified/);
  await alice.press("Invite");
  await becomes(() => alice.text(".remark bdi"), "dan is invited to #ops.");
  await alice.act("ask @dan", "e");
  await isAnswered(alice, "ask @bob", /An edit notifies nobody/);

  await cluster.kill(1);
  await alice.say("@bbo look");
  await alice.page.reload();
  await alice.page.waitForSelector(".unsent");
  cluster.up(1);
  await becomes(() => alice.text(".remark bdi"), /^Nobody is called @bbo,/);
  await alice.goTo("bob");
  await isAnswered(alice, "@bob ask @dan", /^dan is not in this conversation/);
  assert.equal(await alice.count("[name=Invite]"), 0);
});

test("users of a linked cluster are completed, checked and invited", async (t) => {
  const { cluster: west, alice } = await begin(t);
  const east = await Cluster.start(t, { size: 1, name: "east" });
  await west.run(["link", "trust", east.address(1), "--fingerprint", await east.fingerprint()]);
  await east.run(["link", "trust", west.address(1), "--fingerprint", await west.fingerprint()]);
  await west.run(["rooms", "role", "ops", "alice", "owner"]);
  const erin = await Tab.join(t, east, "erin");
  await isAnswered(alice, "@erin@east @bob@west hi", /^erin@east is not in #ops/);
  await alice.press("Invite");
  await erin.page.waitForSelector('[name="#ops@west"]');
  await erin.say("/join #ops@west");
  await becomes(() => erin.text("main h1"), /#ops@west/);
  await erin.say("here");
  await becomes(async () => (await alice.messages()).at(-1), "here");
  await isAnswered(alice, "@erin welcome", /^Nobody is called @erin,/);
  await becomes(async () => (await erin.messages()).at(-1), "@erin welcome");
  await erin.fill("message", "@ali");
  await erin.keys("Tab");
  assert.equal(await erin.input(), "@alice@west ");
  await isAnswered(erin, "@alice@west @bbo@west thanks", /bbo@west/);
});

test("a remark about a mention follows the room's membership", async (t) => {
  const { cluster, alice } = await begin(t, "cho");
  await cluster.run(["rooms", "role", "ops", "cho", "none"]);
  await isAnswered(alice, "ask @cho", /^cho is not in #ops/);
  await cluster.run(["rooms", "join", "ops", "cho"]);
  await becomes(() => alice.count(".remark"), 0);
});

test("three backticks open a code block, in which Enter starts a new line", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.page.keyboard.type("```DELETE FROM orders\nWHERE owner = @all```\n");
  await becomes(
    () => cluster.storedTexts("alice"),
    ["```\nDELETE FROM orders\nWHERE owner = @all\n```"],
  );
  await alice.fill("message", "type ``` for code");
  await alice.keys("Control-Enter");
  await becomes(async () => (await alice.messages()).at(-1), "type ``` for code");
});

test("Arrow Up in the empty input edits the user's last message", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.say("first", "restart db2");
  await becomes(() => alice.messages(), ["first", "restart db2"]);
  await cluster.send("bob", "#ops", ["which one?"]);
  await becomes(async () => (await alice.messages()).length, 3);
  await alice.keys("ArrowUp", "Backspace", "1", "Enter");
  await becomes(() => alice.text(".message .text"), /^first\nrestart db1.*\nwhich one\?$/);

  await cluster.kill(1);
  await alice.say("still queued");
  await becomes(() => alice.count(".unsent"), 1);
  await alice.keys("ArrowUp");
  await becomes(() => alice.text(".warnings"), /once it is sent/);
  assert.equal(await alice.input(), "");
});

test("/msg does not send the rest of a full name to another user", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const users = "user,full name\nmax,Max Brandt\nmli,Max Li\njw,Jürgen Weiß\n";
  await cluster.run(["user", "import", "-"], { input: users });
  const alice = await Tab.join(t, cluster, "alice");
  await isRefused(alice, "/msg Max Li your review", /@mli for Max Li.*@max for Max Brandt/);
  await enter(alice, "/msg Jurgen Weiss your review");
  await becomes(() => alice.messages(), ["your review"]);
  assert.match(await alice.text("main h1"), /jw|Jürgen/);
});
