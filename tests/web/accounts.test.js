// Choosing a password, and a browser that passes from one user to another.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

test("a new password is long enough, may be weak, is typed twice, and can be shown", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.open(t, await profile(t), `${cluster.url(1)}/#invite=`);
  await tab.logIn("alice", "abc");
  await becomes(() => tab.text(".problem"), /too short: use at least 8/);
  await tab.fill("password", "Password2027!");
  await becomes(() => tab.text(".weak"), /weak: it is little more than a word/);
  await tab.fill("password", "long enough");
  await becomes(() => tab.count(".weak"), 0);
  await tab.keys("Enter");
  await becomes(() => tab.text(".problem"), /two passwords differ/);
  assert.equal(await tab.count("[type=password]"), 2);
  await tab.press("show");
  await becomes(() => tab.count("[type=password]"), 0);
  await tab.logIn("alice", "Password2027!");
  await tab.page.waitForSelector(".message");
});

test("drafts and unsent messages wait for their user, and go only if the next one agrees", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.run(["retention", "set", "--file-size", "64KiB"]);
  const tab = await Tab.join(t, cluster, "alice");
  await tab.give("drop", "large", Buffer.alloc(100_000));
  await tab.say("secret caption");
  await becomes(() => tab.count(".unsent.failed"), 1);
  await tab.writeDraft("secret draft");
  const revoke = async () => {
    await cluster.run(["user", "revoke", "alice", "--all"]);
    await becomes(() => tab.text(".more"), /1 draft and 1 unsent message until alice logs in/);
  };
  const openLinkOf = async (name) => {
    await tab.page.goto(JSON.parse(await cluster.as(name, ["devices", "add", "--json"])).link);
    await becomes(() => tab.text("h1, .problem"), "Add this device\n");
    await tab.press("submit");
  };

  await revoke();
  await tab.logIn("bob");
  await becomes(() => tab.text(".problem"), /used with another account/);
  await openLinkOf("bob");
  await becomes(() => tab.text("dialog"), /1 draft and 1 unsent message of alice/);
  await tab.press("Cancel");
  await becomes(() => tab.text(".problem"), /Nothing was removed/);
  await openLinkOf("alice");
  await becomes(() => tab.input(), "secret draft");
  await becomes(() => tab.text(".unsent"), /secret caption/);

  await revoke();
  await openLinkOf("bob");
  await tab.press("Remove and log in");
  await tab.say("from bob");
  await becomes(() => cluster.storedTexts("bob"), ["from bob"]);
  assert.doesNotMatch(await tab.text("body"), /secret/);
  await becomes(() => tab.call("client/login.js", "countUnfinished"), { drafts: 0, unsent: 0 });
});

const CHOSEN = "plum anchor violet stairs";

async function choosePassword(tab) {
  await becomes(() => tab.text("h1"), "Choose your password");
  await tab.fill("password", CHOSEN);
  await tab.fill("repeated", CHOSEN);
  await tab.keys("Enter");
}

test("only its form spends an imported user's link, which leads to the default room", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const input = "email\nann.lee@example.org\n";
  const list = await cluster.run(["user", "import", "-", "--links", "--json"], { input });
  const [{ link }] = JSON.parse(list).users;
  const late = await Tab.open(t, await profile(t), link);
  await becomes(() => late.text("h1"), "Choose your password");

  const phone = await Tab.open(t, await profile(t), link.slice(0, -30), { viewport: PHONE });
  await becomes(() => phone.text(".problem"), /incomplete/);
  await phone.page.goto(link);
  await becomes(() => phone.page.$eval("[autocomplete=username]", ({ value }) => value), "ann.lee");
  await choosePassword(phone);
  await phone.press("#ops");
  await phone.say("hello");
  await becomes(() => cluster.storedTexts("ann.lee"), ["hello"]);

  await choosePassword(late);
  await becomes(() => late.text(".problem"), /link is used.*log in with it/);
  await late.press("switch");
  await becomes(() => late.text(".more"), /Forgot your password/);
  await late.logIn("Ann.Lee@example.org", CHOSEN);
  await becomes(() => late.text("main h1"), /^#ops/);
});

test("a user whose name is not in their email address is told to use the name", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const input = `user,email,password\njsmith2,jsmith@example.net,${CHOSEN}\n`;
  await cluster.run(["user", "import", "-"], { input });
  const tab = await Tab.open(t, await profile(t), cluster.url(1));
  await tab.logIn("jsmith@example.net", CHOSEN);
  await becomes(() => tab.text(".problem"), /Try your user name/);
  await tab.logIn("jsmith2", CHOSEN);
  await becomes(() => tab.text("main h1"), /^#ops/);
});

test("a password link is kept in a browser that is logged in", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.join(t, cluster, "alice");
  await tab.page.goto("about:blank");
  await tab.page.goto(await cluster.run(["user", "reset-password", "alice", "--link"]));
  await choosePassword(tab);
  await tab.say("back again");
  await becomes(() => cluster.storedTexts("alice"), ["back again"]);

  const link = await cluster.run(["user", "add", "carol", "--link"]);
  await tab.page.goto(link);
  await becomes(() => tab.text("h1"), "You are logged in as alice");
  await tab.press("stay");
  await becomes(() => tab.text(".account"), /alice/);
  await tab.page.goto(link);
  await tab.press("use-link");
  await tab.press("Log out");
  await choosePassword(tab);
  await becomes(() => tab.text(".account"), /carol/);
});
