// Searches for whole words and with exclusions, and reads public rooms without joining them.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { DESKTOP, IS_CHROMIUM, ONLY_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes, eventually, numbered } from "./support/wait.js";

const HOOK_PORT = 7443;

/** Adds a public room of bob whose history new members can read. */
async function addRoom(cluster, name) {
  await cluster.run(["rooms", "add", name, "--owner", "bob"]);
  await cluster.run(["rooms", "set", name, "--shared-history", "on"]);
}

async function search(tab, typed) {
  if (!(await tab.count("dialog.search[open]"))) await tab.keys("Control-Shift-F");
  await tab.fill("search", typed);
  await tab.keys("Enter");
}

const hits = async (tab) => (await tab.texts(".results button > :last-child")).toSorted();
const notice = (tab) => tab.text(".conversation:not(.thread) > .closed");
const linkTo = (cluster, { id, conversation }) =>
  `${cluster.url(1)}/#message=${id}&in=${conversation}`;

/** Checks the screen in the sizes of a desktop and a phone. */
async function inspectBoth(tab, name) {
  await inspect(tab, name);
  // A change of `isMobile` would reload the document.
  await tab.page.setViewport({ width: PHONE.width, height: PHONE.height });
  await tab.page.evaluate(() => new Promise(requestAnimationFrame));
  await inspect(tab, name);
  await tab.page.setViewport(DESKTOP);
}

test("whole words, exclusions and hidden bots", async (t) => {
  let hooks;
  const cluster = await Cluster.start(t, {
    size: 1,
    prepare: ({ host }) => (hooks = `${host(1)}:${HOOK_PORT}`),
    settings: () => ["--hooks", hooks],
  });
  const alice = await Tab.join(t, cluster, "alice");
  const [EXACT, LONGER, DIRECT, ALERT] = [
    "INC-42 is not INC-421",
    "INC-420 is open",
    "about inc-42.",
    "INC-42 is firing",
  ];
  await cluster.send("bob", "#ops", [EXACT, LONGER]);
  await cluster.send("carol", "alice", [DIRECT]);
  const hook = (
    await cluster.run(["hook", "add", "#ops", "--name", "monitor", "--base", `http://${hooks}`])
  ).trim();
  const body = JSON.stringify({ text: ALERT });
  const headers = { "content-type": "application/json" };
  assert((await fetch(hook, { method: "POST", headers, body })).ok);
  await becomes(async () => (await alice.messages()).at(-1), ALERT);

  const finds = (...texts) => becomes(() => hits(alice), texts.toSorted());
  const checkAll = async () => {
    await search(alice, "word:INC-42 -from:carol");
    await finds(EXACT, ALERT);
    assert.deepEqual(await alice.texts(".results mark"), ["INC-42", "INC-42"]);
    await search(alice, "INC-42 -in:#ops");
    await finds(DIRECT);
    await search(alice, "INC-42");
    await finds(EXACT, LONGER, DIRECT, ALERT);
    assert.equal(await alice.count(".results mark"), 5);
    await alice.press("Whole words");
    await finds(EXACT, DIRECT, ALERT);
    assert.equal(await alice.count(".results mark"), 3);
    await alice.press("Hide bots");
    await finds(EXACT, DIRECT);
  };

  await t.test("are searched by a server", async () => {
    await alice.press("search");
    await becomes(() => alice.text("dialog [role=status]"), /word:INC-42.*-from:bob.*-in:#alerts/);
    await inspectBoth(alice, "search-hint");
    await checkAll();
    await alice.keys("Escape");
    await becomes(() => alice.count("dialog"), 0);
    await alice.press("search");
    await becomes(() => alice.count("dialog input:checked"), 2);
  });

  await t.test("are searched in the offline cache", async () => {
    const all = [EXACT, LONGER, DIRECT, ALERT];
    await becomes(() => alice.storedOf(all), all);
    await alice.installed();
    await cluster.kill(1);
    await alice.page.reload();
    await becomes(() => alice.text(".banner"), /offline cache/);
    await checkAll();
    assert.match(await alice.text("dialog [role=status]"), /saved in this browser/);
  });
});

test("a public room that the user has not joined", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const rooms = (...words) => cluster.run(["rooms", ...words]);
  const bob = async (text, ...options) =>
    (await cluster.send("bob", "#inc", [text], ...options))[0];
  const downloadBehavior = { policy: "allow", downloadPath: cluster.file("saved") };
  const context = await profile(t, IS_CHROMIUM ? { downloadBehavior } : {});
  const alice = await Tab.join(t, cluster, "alice", { context });
  const saved = (pattern) =>
    eventually(() => {
      const name = fs.readdirSync(cluster.file("saved")).find((one) => pattern.test(one));
      return fs.readFileSync(cluster.file(`saved/${name}`), "utf8");
    });
  const lastMessage = async () => (await alice.messages()).at(-1);
  const scrollUntil = (top, text) =>
    eventually(async () => {
      await alice.page.$eval(".scroller", (scroller, top) => (scroller.scrollTop = top), top);
      assert((await alice.messages()).includes(text));
    });

  await addRoom(cluster, "inc");
  await addRoom(cluster, "past");
  await rooms("add", "closed", "--owner", "bob");
  await rooms("set", "closed", "--shared-history", "off");
  const lines = await cluster.send("bob", "#inc", numbered("step", 240));
  const root = await bob("the cause is a full pool");
  await bob("raised the limit", "--reply-to", root.id);
  await cluster.send("bob", "#past", ["step 120 of last year"]);
  const [hidden] = await cluster.send("bob", "#closed", ["step 120 for members"]);
  await rooms("archive", "past");
  const owner = await Tab.open(t, await profile(t), cluster.url(1));
  await owner.logIn("bob");
  await owner.page.waitForSelector("nav");
  await owner.goTo("#inc");
  await owner.act("the cause", "p");
  await becomes(() => owner.text(".pin"), /the cause/);
  await owner.close();
  // Runs in the page: records the conversations for which read markers are sent.
  const record = ({ Connection: { prototype } }) => {
    const { send } = prototype;
    window.marked = [];
    prototype.send = function (frame) {
      window.marked.push(...(frame.mark?.marks ?? []).map((mark) => String(mark.conversation)));
      return send.call(this, frame);
    };
  };

  await t.test("is searched, and a hit opens for reading", async () => {
    await search(alice, '"step 120"');
    await becomes(() => hits(alice), ["step 120", "step 120 of last year"]);
    const [past, inc] = await alice.texts(".results .head");
    assert.match(past, /#past.*archived/);
    assert.match(inc, /#inc.*not joined/);
    await inspectBoth(alice, "search-unjoined");
    await alice.click(".results li:last-child button");
    await becomes(() => alice.text(".found .text"), "step 120");
    assert.match(await notice(alice), /^You have not joined #inc\..*Join$/);
    assert.equal(await alice.count(".composer:not([hidden])"), 0);
    await inspectBoth(alice, "preview");
  });

  await t.test("survives a reload, and scrolls both ways", async () => {
    await alice.reconnect();
    await becomes(() => alice.text("main h1"), "#inc");
    await alice.evaluateWith(["protocol/connection.js"], record);
    await alice.page.waitForSelector(".message");
    await scrollUntil(0, "step 1");
    await scrollUntil(1e6, "raised the limit");
  });

  await t.test("shows pins and threads, and follows replies", async () => {
    await alice.press("pin", "main header");
    await becomes(() => hits(alice), ["the cause is a full pool"]);
    await alice.click(".results button");
    await becomes(() => alice.text(".found .text"), "the cause is a full pool");
    await alice.act("the cause", "t");
    const thread = () => alice.texts(".thread .message .text");
    await becomes(thread, ["the cause is a full pool", "raised the limit"]);
    await bob("it holds", "--reply-to", root.id);
    await becomes(thread, ["the cause is a full pool", "raised the limit", "it holds"]);
    assert.equal(await alice.count("[name=follow]"), 0);
    await inspectBoth(alice, "preview-thread");
    await alice.press("close", ".thread");
  });

  await t.test("follows new messages, edits and deletions", async () => {
    await scrollUntil(1e6, "it holds");
    const typo = await bob("@alice al clear");
    await becomes(lastMessage, /al clear/);
    await bob("all clear", "--edit", typo.id);
    await cluster.send("bob", "#inc", [], "--delete", lines.at(-1).id);
    await becomes(lastMessage, /^all clear/);
    await becomes(async () => (await alice.messages()).includes("step 240"), false);
  });

  await t.test("has its files and is exported", ONLY_CHROMIUM, async () => {
    fs.writeFileSync(cluster.file("pool.log"), "no more connections\n");
    await cluster.send("bob", "#inc", [], "--file", "pool.log");
    await alice.click(".attachment button");
    await becomes(() => alice.text("dialog.viewer"), /no more connections/);
    await alice.keys("Escape");
    await alice.press("menu", "main header");
    await becomes(() => alice.texts("dialog.menu [role=menuitem]"), ["Pinned messages", "Export…"]);
    await alice.press("Export…");
    await alice.press("Export");
    assert.match(await saved(/^inc-.*\.md$/), /step 1\b.*step 239.*it holds/s);
    await alice.keys("Escape");
  });

  await t.test("leaves no read marker, list entry or cache entry", async () => {
    await alice.goTo("#ops");
    const [{ conversation: ops }] = await cluster.send("bob", "#ops", ["a joined room"]);
    await becomes(() => alice.storedOf(["a joined room", "it holds"]), ["a joined room"]);
    const marked = () => alice.page.evaluate(() => [...new Set(window.marked)].join());
    await becomes(marked, String(BigInt(`0x${ops}`)));
    assert.doesNotMatch(await alice.text("nav"), /inc/);
    assert.doesNotMatch(await alice.page.title(), /\(/);
    assert.doesNotMatch(await rooms("members", "inc"), /alice/);
  });

  await t.test("opens from the room browser, with what has changed since", async () => {
    await bob("written meanwhile");
    await alice.keys("Control-k");
    await becomes(() => alice.text("#choices"), /past.*Archived · 1 member/);
    await alice.press("read");
    await becomes(() => alice.text("#choices"), /inc.*Read · 1 member/);
    await inspectBoth(alice, "room-browser");
    await alice.fill("find", "inc");
    await alice.keys("Enter");
    await becomes(() => notice(alice), /^You have not joined #inc/);
    await scrollUntil(1e6, "written meanwhile");
    await alice.goTo("#past");
    await becomes(() => alice.messages(), ["step 120 of last year"]);
    assert.equal(await notice(alice), "#past is archived. You can read it, but not join it.");
    await inspectBoth(alice, "preview-archived");
  });

  await t.test("disappears for a banned user, and when it turns private", async () => {
    await alice.page.goto(linkTo(cluster, root));
    await becomes(() => alice.text(".found .text"), "the cause is a full pool");
    await rooms("role", "inc", "alice", "banned");
    await becomes(() => notice(alice), /^You are banned/);
    assert.equal(await alice.count(".message, .pin button"), 0);
    await inspectBoth(alice, "preview-banned");
    await alice.page.goto(linkTo(cluster, root));
    await becomes(() => alice.text("dialog [role=status]"), /you are banned/);
    await alice.keys("Escape");
    await rooms("role", "inc", "alice", "none");

    await addRoom(cluster, "soon-private");
    await alice.page.goto(linkTo(cluster, (await cluster.send("bob", "#soon-private", ["x"]))[0]));
    await becomes(() => alice.messages(), ["x"]);
    await rooms("set", "soon-private", "--private", "on");
    await becomes(() => notice(alice), /^This room is private/);
    assert.equal(await alice.count(".message"), 0);
  });

  await t.test("shows nothing if new members see no earlier messages", async () => {
    await alice.page.goto(linkTo(cluster, hidden));
    await becomes(() => alice.text("dialog [role=status]"), /do not see its earlier messages/);
    await alice.keys("Escape");
    await becomes(() => alice.count("dialog"), 0);
    await alice.page.goto(`${cluster.url(1)}/#open=room-${BigInt(`0x${hidden.conversation}`)}`);
    await becomes(() => notice(alice), /^Only members can read this room.*Join$/);
  });

  await t.test("says that it is behind without a server, and then catches up", async () => {
    await alice.page.goto(linkTo(cluster, root));
    await becomes(() => alice.text(".found .text"), "the cause is a full pool");
    await cluster.kill(1);
    await becomes(() => notice(alice), /^Newer messages may be missing/);
    cluster.up(1);
    await cluster.ready();
    await bob("after the restart");
    await scrollUntil(1e6, "after the restart");
    await becomes(() => notice(alice), /^You have not joined/);
  });

  await t.test("becomes an ordinary room at the same place when it is joined", async () => {
    await alice.page.goto(linkTo(cluster, lines[99]));
    await becomes(() => alice.text(".found .text"), "step 100");
    await bob("just before the join");
    await alice.press("Join");
    await alice.page.waitForSelector("textarea", { visible: true });
    await becomes(async () => (await alice.messages()).includes("step 100"), true);
    await becomes(() => alice.text("nav"), /inc/);
    await alice.say("hello");
    await becomes(
      async () => (await alice.messages()).slice(-4),
      ["written meanwhile", "after the restart", "just before the join", "hello"],
    );
  });
});
