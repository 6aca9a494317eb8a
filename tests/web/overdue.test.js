// A message that was queued more than a day ago waits for its writer, and is never sent twice.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

const outbox = (tab) => tab.call("client/storage.js", "loadOutbox");

/** Makes all queued messages older, by two days unless told otherwise. */
const age = (tab, hours = 48) =>
  tab.evaluateWith(
    ["client/storage.js"],
    ({ change }, hours) =>
      change((stored) => {
        stored.outbox = stored.outbox.map((entry) => ({
          ...entry,
          writtenAtMs: entry.writtenAtMs - hours * 3_600_000,
        }));
      }),
    hours,
  );

async function begin(t) {
  const cluster = await Cluster.start(t, { size: 1 });
  return { cluster, alice: await Tab.join(t, cluster, "alice") };
}

test("old messages are sent, edited or discarded on request, and newer ones pass", async (t) => {
  const { cluster, alice } = await begin(t);
  await cluster.kill(1);
  await becomes(() => alice.text(".banner"), /No server/);
  await alice.say("to send");
  await alice.give("drop", "db.log", Buffer.from("the log"));
  await alice.say("to edit", "to discard");
  await becomes(async () => (await outbox(alice)).length, 3);
  await age(alice);
  await alice.say("new");
  cluster.up(1);
  await becomes(() => alice.messages(), ["new"]);
  await becomes(() => alice.text(".banner"), /^3 messages waited for more than a day/);
  await becomes(() => alice.text('nav [name="#ops"] small'), "confirm");

  const second = await Tab.open(t, alice.context, cluster.url(1));
  await becomes(() => second.count('[name="Send now"]'), 3);
  await second.press("Send now");
  await becomes(() => second.messages(), ["new", "to send"]);
  await alice.page.bringToFront();
  await becomes(() => alice.count(".unsent"), 2);
  await alice.press("Edit", ".unsent");
  await becomes(() => alice.input(), "to edit");
  await becomes(() => alice.count(".unsent"), 1);
  await alice.press("Discard", ".unsent");
  await becomes(() => alice.text(".banner"), "");
  await alice.page.focus("textarea");
  await alice.keys("End", ..."ed", "Enter");
  await becomes(
    () => cluster.storedTexts("alice"),
    /^new,to send,to edited\n.*db\.log[^,]*(, \d+ B.*)?$/,
  );
  await becomes(() => outbox(alice), []);
});

test("an old message that has a send number is held only if no server has it", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.say("arrived");
  await becomes(() => alice.messages(), ["arrived"]);
  cluster.signal(1, "SIGSTOP");
  await alice.say("never arrived");
  await becomes(async () => (await outbox(alice)).map(({ number }) => number), ["2"]);
  await cluster.kill(1);
  // The first message returns to the outbox, as if its acknowledgement had been lost.
  await alice.evaluateWith(["client/storage.js"], ({ change }) =>
    change((stored) => {
      const [entry] = stored.outbox;
      stored.outbox = [{ ...entry, key: entry.key - 1, number: 1n, text: "arrived" }, entry];
    }),
  );
  await age(alice);
  cluster.up(1);
  await becomes(() => alice.count('[name="Send now"]'), 1);
  await becomes(() => alice.texts(".unsent .text"), ["never arrived"]);
  await alice.say("new");
  await becomes(() => alice.messages(), ["arrived", "new"]);
  await alice.press("Send now");
  await becomes(() => outbox(alice), []);
  assert.deepEqual(await cluster.storedTexts("alice"), ["arrived", "new", "never arrived"]);
});

test("a message without a writing time waits for confirmation", async (t) => {
  const { cluster, alice } = await begin(t);
  await cluster.kill(1);
  await becomes(() => alice.text(".banner"), /No server/);
  await alice.say("from an older release");
  await becomes(async () => (await outbox(alice)).length, 1);
  await alice.evaluateWith(["client/storage.js"], ({ change }) =>
    change((stored) => {
      stored.outbox = [{ ...stored.outbox[0], writtenAtMs: undefined }];
    }),
  );
  await alice.say("new");
  cluster.up(1);
  await becomes(() => alice.messages(), ["new"]);
  await becomes(() => alice.text(".unsent .state"), /writing time is unknown/);
  await becomes(() => alice.text(".banner"), /^1 message may have waited for more than a day/);
  await alice.press("Send now");
  await becomes(() => cluster.storedTexts("alice"), ["new", "from an older release"]);
});

test("readers see when a delayed message was written", async (t) => {
  const { cluster, alice } = await begin(t);
  await alice.say("in time");
  await becomes(() => alice.messages(), ["in time"]);
  await cluster.kill(1);
  await becomes(() => alice.text(".banner"), /No server/);
  await alice.say("restart db2 now");
  await becomes(async () => (await outbox(alice)).length, 1);
  await age(alice, 0.1);
  await alice.say("restart db1 now");
  await becomes(async () => (await outbox(alice)).length, 2);
  await alice.evaluateWith(["client/storage.js"], ({ change }) =>
    change((stored) => {
      const [first, second] = stored.outbox;
      stored.outbox = [first, { ...second, writtenAtMs: Date.now() - 732 * 3_600_000 }];
    }),
  );
  cluster.up(1);
  await alice.press("Send now");
  const carol = await Tab.join(t, cluster, "carol");
  for (const tab of [carol, alice]) {
    await tab.page.bringToFront();
    await becomes(() => tab.messages(), ["in time", "restart db2 now", "restart db1 now"]);
    await becomes(() => tab.texts(".delay"), /^written .*\d:\d\d.*,written 30 days ago$/);
    assert.equal(await tab.count(".delay"), 2);
  }
});
