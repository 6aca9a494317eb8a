// Urgent messages ring until they are answered, and both sides see who has answered.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ONLY_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

const ROUNDS = 15;
const NO_PUSH = "Cannot be paged: bob (no push), carol (no push)";
const MISSED = "Could not be paged: bob (no push)";
const BAR = ".urgent-bar";

/** Returns the lines and buttons below the last urgent message. */
const answers = (tab) => tab.texts(".message:not(:has(~ .message .answers)) .answers > *");

test("an urgent message awaits its answers", async (t) => {
  let hooks;
  // A drill needs push and probes its hosts, so the only one is a port of this server.
  const settings = () => ["--hooks", hooks, "--push", "--push-hosts", hooks];
  const cluster = await Cluster.start(t, {
    size: 1,
    prepare: ({ host }) => (hooks = `${host(1)}:7443`),
    settings,
  });
  const carol = await Tab.join(t, cluster, "carol");
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });

  await t.test("the bell says whom it rings, and a text for nobody stays", async () => {
    await alice.fill("message", "db1 is down");
    await alice.press("urgent");
    await alice.press("send");
    await becomes(() => alice.text(".remark.refusal"), /would ring nobody/);
    assert.match(await alice.text(".hint"), /Name with @/);
    assert.equal(await alice.input(), "/urgent db1 is down");
    await alice.press("urgent");
    assert.equal(await alice.input(), "db1 is down");
    await alice.press("urgent");
    await alice.insert(" @bob @carol ");
    await becomes(() => alice.text(".hint"), "Rings bob, carol until they answer.");
    assert.equal(await alice.count(".remark.refusal"), 0);
    await inspect(alice, "urgent-draft");
  });

  await t.test("a bar stays in every conversation until it is acknowledged", async () => {
    await carol.say("/notify none");
    await carol.goTo("bob");
    await alice.press("send");
    await becomes(() => answers(alice), [NO_PUSH, "Waiting for: bob, carol", "Call off"]);
    await becomes(() => carol.text(BAR), /^URGENT alice in #ops.*db1 is down/);
    assert.match(await carol.page.evaluate(() => document.title), /^URGENT/);
    await carol.reconnect();
    await carol.press("show-urgent");
    await becomes(() => answers(carol), [NO_PUSH, "Waiting for: bob, you", "Acknowledge", "Take"]);
    await carol.press("Acknowledge", BAR);
    await becomes(() => carol.text(BAR), "");
    await becomes(
      () => answers(alice),
      ["Cannot be paged: bob (no push)", "Answered: carol", "Waiting for: bob", "Call off"],
    );
  });

  await t.test("an edit keeps the marker, and the sender calls it off", async () => {
    await alice.act("db1 is down", "e");
    await becomes(() => alice.input(), "db1 is down @bob @carol");
    await alice.fill("message", "db2 is down");
    await alice.press("send");
    await becomes(() => carol.messages(), ["URGENT db2 is down (edited)"]);
    await becomes(() => cluster.storedTexts("alice"), ["[!urgent] db2 is down"]);
    await alice.press("Call off");
    await becomes(() => answers(carol), [MISSED, "Answered: you", "No answer: bob"]);
  });

  await t.test("in a thread it rings the first message's sender", async () => {
    await carol.act("db2 is down", "t");
    await carol.press("urgent", ".thread");
    await carol.insert("Which site?");
    await becomes(() => carol.text(".thread .hint"), "Rings alice until they answer.");
    await carol.keys("Enter");
    await becomes(() => alice.text(BAR), /Which site/);
    await alice.say("/ack");
    await becomes(() => carol.text(".thread .answers"), /Answered: alice$/);
    await carol.keys("Escape");
  });

  await t.test("one too many is kept, and can be sent as a plain message", async () => {
    for (const number of [1, 2, 3, 4]) await alice.say(`/urgent @bob call ${number}`);
    await becomes(() => alice.text(".unsent.failed"), /URGENT @bob call 4.*Too many urgent/);
    await alice.press("Send as a plain message");
    await becomes(async () => (await carol.messages()).at(-1), "@bob call 4");
    await alice.say("/calloff");
    await becomes(() => answers(alice), [MISSED, "No answer: bob"]);
  });

  await t.test("a typed marker that pages nobody is an ordinary message", async () => {
    await alice.say("[!urgent] only a label");
    await becomes(() => alice.text(".warnings"), /pages nobody/);
    for (const tab of [alice, carol])
      await becomes(async () => (await tab.messages()).at(-1), "[!urgent] only a label");
    await alice.act("only a label", "e");
    await becomes(() => alice.input(), "[!urgent] only a label");
    await alice.fill("message", "[!urgent] still a label");
    await alice.keys("Control-Enter");
    await becomes(async () => (await carol.messages()).at(-1), /^\[!urgent\] still a label/);
  });

  await t.test("the servers reject /urgent if it pages nobody", async () => {
    await alice.say("/create solo");
    await becomes(() => alice.count('textarea[aria-label="Message #solo"]'), 1);
    await alice.say("/urgent @all help");
    await becomes(() => alice.text(".unsent.failed"), /name them with @/);
    await alice.press("Discard");
    await alice.goTo("#ops");
  });

  await t.test("a hook's alert keeps its colour, and rings until it is resolved", async () => {
    const add = ["hook", "add", "ops", "--name", "pager", "--mention", "alice", "--urgent"];
    const url = await cluster.run([...add, "--base", `http://${hooks}`]);
    const post = async (body) => assert((await fetch(url.trim(), { method: "POST", body })).ok);
    await post("[FIRING] DiskFull on db1\n97% of /var");
    await becomes(() => alice.text(BAR), /pager in #ops\[FIRING\] DiskFull/);
    await becomes(() => alice.count(".message:has(.urgency) .alert[data-state=bad]"), 1);
    await inspect(alice, "urgent");
    await post("[RESOLVED] DiskFull on db1");
    await becomes(() => alice.text(BAR), "");
  });

  await t.test("a drill is marked as one", async () => {
    const drill = cluster.run(["drill", "ops", "--within", "1m"], { mayFail: true });
    await becomes(() => alice.text(BAR), /^DRILL/);
    await becomes(async () => (await carol.messages()).at(-1), /^DRILL This is a drill/);
    await inspect(carol, "drill");
    for (const tab of [alice, carol]) await tab.press("Acknowledge", BAR);
    await cluster.send("bob", "#ops", ["ack"]);
    assert.match(await drill, /carol.*acknowledged/i);
  });

  await t.test("an acknowledgement and a tap on a notification outlast their server", async () => {
    await cluster.send("bob", "#ops", ["[!urgent] @alice db3 is down"]);
    const [{ id }] = await cluster.send("bob", "alice", ["call me"]);
    await becomes(() => alice.text(BAR), /db3 is down/);
    cluster.signal(1, "SIGSTOP");
    await alice.press("Acknowledge", BAR);
    await alice.page.evaluate((id) => location.assign(`#message=${id}`), id);
    await becomes(() => alice.text("dialog"), /Looking for the message/);
    await becomes(() => alice.text(BAR), /not sent yet/);
    await cluster.kill(1);
    cluster.up(1, ...settings());
    await becomes(() => answers(carol), ["Answered: alice"]);
    await becomes(() => alice.text(BAR), "");
    await becomes(() => alice.text(".message.found .text"), "call me");
  });
});

test("each round notifies, and a note names who gave no answer", ONLY_CHROMIUM, async (t) => {
  const settings = () => ["--urgent-interval", "500ms"];
  const cluster = await Cluster.start(t, { size: 1, settings });
  // Private profiles show no notifications.
  const context = (await profile(t)).browser().defaultBrowserContext();
  await context.overridePermissions(cluster.url(1), ["notifications"]);
  const alice = await Tab.join(t, cluster, "alice", { context });
  t.after(() => alice.close());
  await alice.installed();
  await alice.say("/mute");
  await alice.page.evaluate(() => {
    const { showNotification } = ServiceWorkerRegistration.prototype;
    window.rung = [];
    ServiceWorkerRegistration.prototype.showNotification = function (title, options) {
      window.rung.push(`${title}: ${options.body}`);
      return showNotification.call(this, title, options);
    };
  });
  await cluster.send("bob", "#ops", ["[!urgent] @alice wake up"]);
  await becomes(() => alice.text(".note"), /bob got no answer from alice to “@alice wake up”/);
  const rung = await alice.page.evaluate(() => window.rung);
  assert(rung.length > 1 && rung.length <= ROUNDS, `${rung}`);
  assert(rung.includes("URGENT: bob in #ops: wake up"), `${rung}`);
  const shown = async () => (await (await navigator.serviceWorker.ready).getNotifications()).length;
  await becomes(() => alice.page.evaluate(shown), 0);
  await alice.press("Acknowledge", ".answers");
  await becomes(() => answers(alice), ["Answered: you"]);

  await alice.say("/urgent @bob your turn");
  await alice.goTo("bob");
  await alice.say("/urgent are you there?");
  await becomes(() => alice.text(BAR), /Nobody acknowledged your urgent message in #ops/);
  await becomes(() => alice.text(".note"), /^alice got no answer from bob to “are you there/);
  const reports = () => window.rung.filter((one) => one.startsWith("UNANSWERED")).length;
  await becomes(() => alice.page.evaluate(reports), 2);
  for (const left of [1, 0]) {
    await alice.press("Dismiss", BAR);
    await becomes(() => alice.count(`${BAR} p`), left);
  }
});
