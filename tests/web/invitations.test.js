// An invitee reads a room, and is notified and paged there, before joining it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { notifications, recordNotifications } from "./support/notifications.js";
import { becomes } from "./support/wait.js";

test("invitations", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const carol = await Tab.join(t, cluster, "carol", { before: recordNotifications });
  await carol.installed();
  const create = async (room) => {
    await alice.say(`/create ${room} private`);
    await becomes(() => alice.text("main h1 bdi"), room);
  };
  const needs = () => carol.texts('[aria-label="Needs you"] .name');

  await t.test("a new invitation notifies, and can be declined", async () => {
    await create("#quiz");
    await alice.say("/invite carol ");
    await becomes(() => notifications(carol), ["alice invited you to #quiz: "]);
    await becomes(needs, ["quiz"]);
    await carol.press("#quiz");
    await becomes(() => carol.page.title(), /^#quiz/);
    await carol.press("Decline");
    await becomes(() => carol.count('nav [name="#quiz"]'), 0);
    await carol.press("#ops");
  });

  await t.test("the mention that prompted it notifies, and is listed and shown", async () => {
    await create("#breach");
    await alice.say("earlier", "@carol rotate the key");
    await becomes(async () => (await cluster.stored("alice", "alice")).length, 2);
    await alice.say("/invite carol ");
    await becomes(
      async () => (await notifications(carol)).at(-1),
      "alice in #breach (alice invited you): @carol rotate the key",
    );
    await becomes(() => carol.text('[name="Mentions and replies"] .tally'), /^1/);
    await alice.say("the briefing");
    await carol.press("#breach");
    await becomes(() => carol.messages(), ["@carol rotate the key", "the briefing"]);
    assert.equal(await carol.text(".closed p"), "alice invited you.");
    assert.equal(await alice.text("main [name=people]"), await carol.text("main [name=people]"));
    await becomes(() => carol.page.title(), /^#breach/);
    await inspect(carol, "invitation");
  });

  await t.test("an invitee is paged, and acknowledges", async () => {
    await alice.say("/urgent @carol now");
    await carol.press("Acknowledge");
    await becomes(() => alice.text(".answers"), /Answered.*carol/);
    assert.match(await cluster.run(["rooms", "members", "breach"]), /invited +carol/);
  });

  await t.test("the offline cache has the room", async () => {
    await becomes(() => carol.storedOf(["the briefing"]), ["the briefing"]);
    await cluster.kill(1);
    await carol.page.setViewport(PHONE);
    await carol.page.reload();
    await becomes(async () => (await carol.messages()).includes("the briefing"), true);
    cluster.up(1);
    await cluster.ready();
    await carol.server();
    await inspect(carol, "invitation");
  });

  await t.test("sending joins the room", async () => {
    await carol.say("on it", "done");
    await becomes(async () => (await alice.messages()).slice(-2), ["on it", "done"]);
    await becomes(() => carol.count(".closed *"), 0);
    assert.equal((await carol.messages())[0], "@carol rotate the key");
  });
});

test("without a majority, an invitee's messages are queued, and join the room later", async (t) => {
  const cluster = await Cluster.start(t, { size: 3 });
  const carol = await Tab.join(t, cluster, "carol");
  const alice = await Tab.join(t, cluster, "alice");
  for (const room of ["#breach", "#closed"]) {
    await alice.say(`/create ${room} private`);
    await becomes(() => alice.text("main h1 bdi"), room);
    await alice.say("/invite carol ");
    await carol.page.waitForSelector(`nav [name="${room}"]`);
  }
  await alice.close();
  const writeIn = async (room, ...texts) => {
    await carol.press(room);
    await becomes(() => carol.text("main h1 bdi"), room);
    await carol.say(...texts);
    await becomes(() => carol.texts("main .unsent .text"), texts);
  };
  await Promise.all([cluster.kill(2), cluster.kill(3)]);
  await becomes(() => carol.text(".banner"), /No majority.*New messages wait here/);
  await writeIn("#closed", "too late");
  await writeIn("#breach", "on it", "done");

  await carol.page.goto("about:blank");
  cluster.up(2);
  cluster.up(3);
  await cluster.ready();
  await cluster.run(["rooms", "archive", "closed"]);
  await carol.page.goto(cluster.url(1));
  await carol.press("#breach");
  await becomes(() => carol.messages(), ["on it", "done"]);
  assert.match(await cluster.run(["rooms", "members", "breach"]), /member +carol/);
  await carol.press("#closed");
  await becomes(() => carol.text(".unsent .state"), /^Not sent\. This room is archived/);
  assert.equal(await carol.text('nav [name="#closed"] small'), "failed");
});
