// With no server at all, the browser's saved copy can be read. Its storage has no text that is gone.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes, numbered } from "./support/wait.js";

const RUNBOOK = "runbook: fail over to the east";
const SECRETS = [
  "secret-live",
  "secret-pinned",
  "secret-room",
  "secret-deleted-room",
  "secret-old",
];

test("the saved copy", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const [runbook, pinned] = await cluster.send("bob", "#ops", [RUNBOOK, "secret-pinned"]);
  const alice = await Tab.join(t, cluster, "alice");
  const has = (texts, expected = texts) => becomes(() => alice.storedOf(texts), expected);
  const rooms = (...words) => cluster.run(["rooms", ...words]);
  const restart = () => (cluster.up(1), cluster.ready());
  const linkTo = ({ id }) => `${cluster.url(1)}/#message=${id}`;
  const [live, call] = await cluster.send("bob", "alice", ["secret-live", "call me"]);
  let lines;
  const firstInView = () =>
    alice.page.$eval(".scroller", (scroller) => {
      const rows = [...scroller.querySelectorAll(".message")];
      return rows.find((row) => row.offsetTop > scroller.scrollTop).dataset.seq;
    });

  await t.test("is filled for rooms that were never opened, and follows a deletion", async () => {
    await rooms("role", "ops", "alice", "moderator");
    await rooms("set", "ops", "--topic", "Checkout is slow");
    for (const text of ["secret-pinned", RUNBOOK]) await alice.act(text, "p");
    await alice.say("/favourite ");
    await becomes(() => alice.text("nav"), /Favourites.*ops/s);
    for (const name of ["room", "deleted-room", "old"]) {
      await rooms("add", name, "--private", "--owner", "bob");
      await rooms("join", name, "alice");
      await cluster.send("bob", `#${name}`, [`secret-${name}`]);
    }
    await has(SECRETS);
    await cluster.send("bob", "alice", [], "--delete", live.id);
    await has(SECRETS, SECRETS.slice(1));
    await alice.installed();
  });

  await t.test("follows what happened while the page was closed", async () => {
    await alice.goTo("bob");
    const address = await alice.page.evaluate(() => location.href);
    await alice.page.goto("about:blank");
    await cluster.run(["retention", "set", "--room", "old", "--age", "1s", "--yes"]);
    await cluster.send("bob", "#ops", [], "--delete", pinned.id);
    await cluster.send("bob", "#ops", [`${RUNBOOK} first`], "--edit", runbook.id);
    await cluster.send("bob", "#ops", ["👍"], "--react", runbook.id);
    lines = await cluster.send("bob", "#ops", numbered("line", 300));
    await rooms("role", "room", "alice", "none");
    await rooms("delete", "deleted-room", "--yes");
    await becomes(async () => (await cluster.storedTexts("bob")).includes("secret-old"), false);
    await alice.page.goto(address);
    await alice.press("account");
    await alice.fill("full-name", "Alice Adler");
    await alice.keys("Enter");
    const kept = ["line 201", "line 300", `${RUNBOOK} first`, "Alice Adler"];
    await has([...SECRETS, "line 200", ...kept], kept);
  });

  await t.test("is read and searched without a server, and opens links", async () => {
    await cluster.kill(1);
    await alice.page.goto("about:blank");
    await alice.page.goto(linkTo(call));
    await becomes(() => alice.text(".found .text"), "call me");
    await becomes(
      () => alice.text(".banner"),
      /No server answers\. This is the offline cache from .*\d/,
    );
    await alice.goTo("#ops");
    await becomes(() => alice.messages(), numbered("line", 300).slice(200));
    assert.match(await alice.text("main header"), /Checkout is slow/);
    assert.match(await alice.text("nav"), /Favourites.*ops/s);
    await inspect(alice, "saved-copy");
    await alice.click(".pin button");
    await becomes(() => alice.text(".message"), /^[^\n]*east first.*👍[^\n]*$/);
    for (const words of ["call me", "line 250"]) {
      await alice.keys("Control-Shift-F");
      await alice.fill("search", `"${words}" from:bob`);
      await alice.keys("Enter");
      await becomes(() => alice.texts("dialog mark"), [words]);
      await alice.click("dialog mark");
      await becomes(() => alice.text(".found .text"), words);
    }
  });

  await t.test("keeps the place and what is unread when a server is back", async () => {
    const seq = await firstInView();
    await restart();
    await becomes(() => alice.text(".banner"), "");
    await cluster.send("bob", "#ops", ["back again"]);
    await becomes(async () => (await alice.messages()).at(-1), "back again");
    await becomes(firstInView, seq);
    await becomes(() => alice.text(".to-end"), /301 new/);
  });

  await t.test("lets a link to an older message wait for a server", async () => {
    await cluster.kill(1);
    await alice.page.goto("about:blank");
    await alice.page.goto(linkTo(lines[0]));
    await becomes(() => alice.text("dialog"), /opens as soon as a server answers/);
    await restart();
    await becomes(() => alice.text(".found .text"), "line 1");
  });

  await t.test("is switched in the account, and goes when the user is disabled", async () => {
    await alice.press("account");
    await alice.press("keeps-copy");
    await has(["call me"], []);
    await alice.press("keeps-copy");
    await has(["call me"]);
    await cluster.run(["user", "disable", "alice"]);
    await becomes(() => alice.text("h1"), "Log in");
    assert.deepEqual(await alice.storedOf(["call me", "Checkout"]), []);
  });

  await t.test("is declined at the login, which the next login remembers", async () => {
    const isChecked = () => alice.page.$eval("[name=keeps-copy]", ({ checked }) => checked);
    await alice.page.goto(JSON.parse(await cluster.as("bob", ["devices", "add", "--json"])).link);
    await becomes(() => alice.text("h1"), "Add this device");
    await alice.keys("Shift-Tab", " ", "Tab", "Enter");
    await alice.server();
    assert.equal(await alice.call("client/storage.js", "load", "keepsCopy"), false);
    await alice.press("account");
    await becomes(isChecked, false);
    await alice.press("Log out");
    await alice.pressAndLoad("Log out", "dialog.small");
    await becomes(isChecked, false);
  });
});

test("without a server, the switcher knows all users and does not guess", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const users = "user,full name\numa,Uma Iyer\nraj,Raj Subramanian\n";
  await cluster.run(["user", "import", "-"], { input: users });
  const alice = await Tab.join(t, cluster, "alice");
  await becomes(() => alice.storedOf(["Uma Iyer"]), ["Uma Iyer"]);
  await alice.installed();
  await cluster.kill(1);
  await alice.page.reload();
  await becomes(() => alice.text(".banner"), /offline cache/);

  await alice.keys("Control-k", ..."uma");
  await becomes(() => alice.text("[aria-selected=true] .name"), /^Uma Iyer/);
  assert.equal(await alice.text("dialog .problem"), "");
  await alice.keys("Enter");
  await becomes(() => alice.text("main h1"), /uma/i);

  await alice.keys("Control-k", ..."sbrm", "Enter");
  await becomes(() => alice.text("dialog .problem"), /choose one from the list/);
  await alice.keys("ArrowDown", "Enter");
  await becomes(() => alice.text("main h1"), /raj/i);
});
