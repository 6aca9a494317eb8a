// Threads, links to messages, names, times and the search let a reader follow a conversation.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { chart } from "./support/pictures.js";
import { becomes, numbered } from "./support/wait.js";

const CALL = "https://meet.example/incident-42";
const TOPIC = `Checkout returns 502 since the last deploy. Join the call at ${CALL}`;

const inThread = (tab) => tab.texts(".thread .message .text");

/** Returns what the page writes to the clipboard, which not every browser lets a test read. */
async function copyLink(tab, text) {
  await tab.page.evaluate(() => {
    navigator.clipboard.writeText = async (copied) => void Object.assign(window, { copied });
  });
  await tab.act(text, "l");
  return tab.page.evaluate(() => window.copied);
}

async function pasteLink(tab, link) {
  await tab.keys("Control-k");
  await tab.fill("find", link);
  await tab.keys("Enter");
}

test("a conversation can be followed", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const bob = async (to, text, ...options) =>
    (await cluster.send("bob", to, [text], ...options))[0].id;
  await cluster.run(["rooms", "set", "ops", "--topic", TOPIC]);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.say("/name Alice Müller");
  const root = await bob("#ops", "The disk of db1 is full");
  const first = await bob("#ops", "It is the log", "--reply-to", root);
  let link;

  await t.test("a thread is counted, answered by keyboard, and keeps its draft", async () => {
    const nested = await bob("#ops", "Or the dumps", "--reply-to", first);
    await becomes(() => alice.texts(".replies b"), ["2 replies"]);
    await alice.keys("Shift-ArrowUp", "Alt-t");
    await becomes(
      () => inThread(alice),
      ["The disk of db1 is full", "It is the log", "Or the dumps"],
    );
    await alice.page.keyboard.type("I rotate it\n");
    await becomes(() => alice.texts(".replies b, .reply-count"), ["3 replies", "3 replies"]);
    await cluster.send("bob", "#ops", [], "--delete", nested);
    await becomes(() => alice.texts(".replies b, .reply-count"), ["2 replies", "2 replies"]);
    await alice.act("I rotate it", "+");
    await alice.click(".emoji");
    await becomes(() => alice.count(".reactions"), 2);
    await becomes(() => alice.count("dialog"), 0);
    await alice.click(".thread textarea");
    await alice.insert("Done");
    await inspect(alice, "thread");
    await alice.keys("Escape");
    await becomes(() => alice.text(".replies .tag"), "draft");
    await becomes(() => alice.page.evaluate(() => location.hash.includes("thread")), false);
    await alice.say("/thread");
    await becomes(() => alice.page.$eval(".thread textarea", ({ value }) => value), "Done");
    await alice.page.evaluate(() => history.back());
    await becomes(() => alice.count(".thread"), 0);
    link = await copyLink(alice, "The disk");
    assert(link.startsWith(`${cluster.url(1)}/#message=${root}&in=`), link);
  });

  await t.test("an unsent message has its sender, and its final height", async () => {
    // On a slow machine, a line about the wait can appear at any moment.
    const lastHeight = () =>
      alice.page.$eval(
        ".rows > article:last-of-type",
        (row) => row.offsetHeight - (row.querySelector(".state")?.offsetHeight ?? 0),
      );
    await bob("#ops", "Anybody there?");
    await becomes(async () => (await alice.messages()).at(-1), "Anybody there?");
    await alice.page.evaluate(() => {
      const { send } = WebSocket.prototype;
      const held = [];
      WebSocket.prototype.send = function (data) {
        held.push(() => send.call(this, data));
      };
      window.release = () => {
        WebSocket.prototype.send = send;
        for (const pass of held) pass();
      };
    });
    await alice.say("Yes");
    await becomes(() => alice.text(".unsent .person-name"), "Alice Müller");
    const height = await lastHeight();
    await alice.page.evaluate(() => window.release());
    await becomes(() => alice.count(".unsent"), 0);
    await becomes(lastHeight, height);
  });

  const fillers = await cluster.send("bob", "#ops", numbered("Łódź check", 200));
  await bob("#ops", "Space is back", "--reply-to", first);

  await t.test(
    "on a phone, a link opens after the login, and a thread has far replies",
    async (t) => {
      await cluster.send("carol", "carol", []);
      const carol = await Tab.open(t, await profile(t), link, { viewport: PHONE });
      await carol.logIn("carol");
      await becomes(() => carol.text(".found .text"), "The disk of db1 is full");
      await becomes(() => carol.text(".replies b"), "3 replies");
      await carol.press("reacted");
      await becomes(() => carol.text(".reacted dd"), "Alice Müller");
      await inspect(carol, "reacted");
      await carol.press("close");
      await carol.press("whole topic");
      await carol.page.waitForSelector(`dialog a[href="${CALL}"]`, { visible: true });
      await carol.press("close");
      await carol.say("I am here");
      await becomes(() => carol.count("nav .badge"), 0);
      await carol.act("Space is back", "t");
      await becomes(() => carol.text(".reply-count"), "3 replies");
      await bob("#ops", "Not in the thread");
      await bob("#ops", "Thanks", "--reply-to", root);
      await becomes(
        async () => (await inThread(carol)).slice(2),
        ["I rotate it", "Space is back", "Thanks"],
      );
      await inspect(carol, "thread");
      await becomes(async () => (await carol.texts('nav [name="#ops"] .badge'))[0], "2");
      fs.writeFileSync(cluster.file("chart.png"), await chart(carol));
      await cluster.send("bob", "#ops", [], "--file", "chart.png", "--reply-to", root);
      await carol.page.waitForSelector(".thread .picture img");
      await carol.press("sender", ".thread .message:has(.reactions)");
      await becomes(() => carol.text(".person-card"), /Alice Müller alice.*online/);
      await inspect(carol, "profile");
      await carol.press("Message");
      await becomes(() => carol.text("main h1"), "Alice Müller");
    },
  );

  await t.test("a link works under any host, or says why not", async () => {
    const elsewhere = (id, hint) => `https://other.example/#message=${id}&in=${hint}`;
    // A linked cluster has another number for the conversation.
    await bob("alice", elsewhere(root, "ffff"));
    await alice.goTo("bob");
    await alice.click(".message .text a");
    await becomes(() => alice.text(".found .text"), "The disk of db1 is full");

    await cluster.run(["rooms", "add", "db", "--owner", "bob"]);
    await cluster.run(["rooms", "set", "db", "--private", "on"]);
    const [{ id: secret, conversation }] = await cluster.send("bob", "#db", ["A secret"]);
    for (const [pasted, words] of [
      [link.slice(0, -30), /incomplete/],
      [elsewhere(secret, conversation), /^This message was removed.*private/],
    ]) {
      await pasteLink(alice, pasted);
      await becomes(() => alice.text("dialog [role=status]"), words);
      await alice.keys("Escape");
    }
    await cluster.run(["rooms", "set", "db", "--private", "off", "--shared-history", "on"]);
    const id = await bob("#db", "Failover at noon");
    await pasteLink(alice, elsewhere(id, conversation));
    await becomes(() => alice.text(".found .text"), "Failover at noon");
    await alice.press("Join");
    await alice.page.waitForSelector("textarea", { visible: true });
    await cluster.send("bob", "#db", [], "--delete", id);
    await becomes(() => alice.messages(), []);
    await alice.goTo("bob");
    await pasteLink(alice, elsewhere(id, conversation));
    await becomes(() => alice.text(".found > p"), "(deleted)");
  });

  await t.test("the search opens as it was left, without deleted messages", async () => {
    const scrollTop = () => alice.page.$eval(".results", (list) => list.scrollTop);
    await alice.say('/search lodz "check 5"');
    await becomes(() => alice.text("dialog [role=status]"), "11 messages found.");
    assert.deepEqual(await alice.texts(".results li:first-child mark"), ["Łódź", "check 5"]);
    await alice.keys(...Array(9).fill("ArrowDown"));
    const before = await scrollTop();
    assert(before > 0);
    await alice.keys("Enter");
    await becomes(() => alice.text(".found .text"), "Łódź check 51");
    await alice.press("search");
    await becomes(scrollTop, before);
    assert.equal(await alice.page.$eval("dialog input", ({ value }) => value), 'lodz "check 5"');
    await cluster.send("bob", "#ops", [], "--delete", fillers[55].id);
    await becomes(() => alice.count(".results li"), 10);
    await alice.keys("ArrowDown", "Enter");
    await becomes(() => alice.text(".found .text"), "Łódź check 50");
    await alice.say('/search "check 5"');
    await becomes(() => alice.text("dialog [role=status]"), "10 messages found.");
    await alice.keys("ArrowDown", "Enter");
    await becomes(() => alice.text(".found .text"), "Łódź check 59");
  });

  await t.test("a further message of a sender shows its time under the pointer", async () => {
    const row = ".found ~ .continuation";
    const isShown = (time) => {
      const { x, y, width, height } = time.getBoundingClientRect();
      const isOnTop = time === document.elementFromPoint(x + width / 2, y + height / 2);
      return isOnTop && getComputedStyle(time.parentElement).opacity === "1";
    };
    await alice.click(`${row} .text`);
    await becomes(() => alice.page.$eval(`${row} time`, isShown), true);
  });

  const addToAddress = (id) =>
    alice.page.evaluate((id) => {
      location.hash += `&thread=${id}`;
      return new Promise((resolve) => addEventListener("hashchange", () => resolve()));
    }, id);

  await t.test("a thread that is opened at a reply answers its first message", async () => {
    await addToAddress(first);
    await becomes(async () => (await inThread(alice))[0], "The disk of db1 is full");
    await alice.page.keyboard.type("Closed\nLater");
    await becomes(async () => (await inThread(alice)).at(-1), "Closed");
    assert.equal(await alice.count(".thread .message:last-of-type .quoted"), 0);
    await pasteLink(alice, link);
    await becomes(() => alice.text(".found .text"), "The disk of db1 is full");
    await alice.click(".message:has(.quoted) .replies");
    await becomes(() => alice.page.$eval(".thread textarea", ({ value }) => value), "Later");
  });

  await t.test("an archived room offers no reply", async () => {
    await alice.goTo("#db");
    await alice.say("All done");
    await becomes(() => alice.messages(), ["All done"]);
    await cluster.run(["rooms", "archive", "db"]);
    await alice.click(".message .text");
    await becomes(() => alice.count(".message:has(.text) .actions button"), 2);
  });
});
