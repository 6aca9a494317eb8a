// A message in a thread quotes nothing, reaches the thread's followers, and outlasts deletions.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

const ROOM = ".conversation:not(.thread)";
const inThread = (tab) => tab.texts(".thread .message > :is(.text, p)");
const relations = (tab) => tab.texts(`${ROOM} :is(.quoted bdi, .in-thread)`);

test("messages in a thread", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const send = async (name, text, ...options) =>
    (await cluster.send(name, "#ops", [text], ...options))[0].id;
  const alice = await Tab.join(t, cluster, "alice");
  const root = await send("bob", "Shall I drop the table?");
  const question = await send("dan", "Is it still in use?", "--reply-to", root);
  const RELATIONS = ["bob: Shall I drop the table?", "in thread"];

  await t.test("one button replies, and the reply does not quote the root", async () => {
    await alice.act("Shall I drop", "t");
    assert.deepEqual(await alice.texts(`${ROOM} .actions :is([name=reply], [name=thread])`), [
      "Reply in thread (Alt T)",
    ]);
    await becomes(() => alice.text("[name=follow]"), "Follow");
    await alice.page.keyboard.type("Yes\n");
    await becomes(() => alice.text("[name=follow]"), "Unfollow");
    await becomes(() => relations(alice), RELATIONS);
    await inspect(alice, "thread-marker");
    await alice.keys("Escape");
    await becomes(() => alice.count(".thread"), 0);
    await alice.page.reload();
    await becomes(() => relations(alice), RELATIONS);
  });

  await t.test("a follower is notified until they unfollow", async () => {
    const badge = () => alice.texts('nav [name="#ops"] .badge');
    await alice.goTo("bob");
    await send("bob", "Then I wait", "--reply-to", question);
    await becomes(badge, ["@1"]);
    await alice.goTo("#ops");
    await alice.press("in thread");
    await becomes(() => alice.text("[name=follow]"), "Unfollow");
    await alice.press("follow");
    await becomes(() => alice.text("[name=follow]"), "Follow");
    await becomes(badge, []);
    await alice.goTo("bob");
    await send("dan", "Do not reboot", "--reply-to", question);
    await becomes(badge, ["1"]);
  });

  await t.test("a deletion leaves the rest of the thread", async () => {
    const rest = ["(deleted)", "(deleted)", "Yes", "Then I wait", "Do not reboot"];
    await alice.goTo("#ops");
    await alice.press("replies");
    await becomes(() => alice.text(".reply-count"), "4 replies");
    await cluster.send("dan", "#ops", [], "--delete", question);
    await cluster.send("bob", "#ops", [], "--delete", root);
    const isIntact = async () => {
      await becomes(() => inThread(alice), rest);
      await becomes(() => alice.texts(".replies b, .reply-count"), ["3 replies", "3 replies"]);
    };
    await isIntact();
    await alice.page.reload();
    await isIntact();
  });

  await t.test("an unsent reply is edited in its thread, and stays unquoted", async () => {
    await cluster.kill(1);
    await becomes(() => alice.text(".banner"), /No server/);
    await alice.click(".thread textarea");
    await alice.page.keyboard.type("Queued\n");
    await becomes(() => alice.count(`${ROOM} .unsent .in-thread`), 1);
    await alice.keys("Escape");
    await becomes(() => alice.count(".thread"), 0);
    await alice.evaluateWith(["client/storage.js"], ({ change }) =>
      change((stored) => {
        stored.outbox = stored.outbox.map((entry) => ({ ...entry, writtenAtMs: 1 }));
      }),
    );
    cluster.up(1);
    await alice.press("Edit", ".unsent");
    await becomes(() => alice.page.$eval(".thread textarea", ({ value }) => value), "Queued");
    await alice.click(".thread textarea");
    await alice.keys("Enter");
    await becomes(() => alice.text(`${ROOM} .message:last-of-type .in-thread`), "in thread");
  });
});

test("a long thread opens at its end, and shows earlier replies on request", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const [{ id }] = await cluster.send("bob", "#ops", ["the checklist"]);
  const steps = Array.from({ length: 600 }, (_, at) => `step ${at + 1}`);
  await cluster.send("bob", "#ops", steps, "--reply-to", id);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.act("step 600", "t");
  await becomes(() => inThread(alice), ["the checklist", ...steps.slice(400)]);
  await becomes(() => alice.text(".thread .reply-count"), "600 replies");
  await alice.press("earlier");
  await becomes(() => inThread(alice), ["the checklist", ...steps.slice(200)]);
});

test("a reply below another question names its thread", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.send("bob", "#ops", ["Is the backup done?", "Shall I wipe db2?"]);
  const alice = await Tab.join(t, cluster, "alice");
  await alice.act("Is the backup", "t");
  await alice.page.keyboard.type("Yes\n");
  const marker = () => alice.text(`${ROOM} .message:last-of-type .in-thread`);
  await becomes(marker, /^in thread\s*“bob: Is the backup done\?”$/);
  await inspect(alice, "thread-named");
});
