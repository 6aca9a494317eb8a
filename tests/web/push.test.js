// The page explains why push is unavailable. Only push/firefox.test.js subscribes, because other
// browsers would contact their makers' services.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ONLY_CHROMIUM, PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

test("push that is off, blocked or unsupported is explained", ONLY_CHROMIUM, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  const explains = async (reason) => {
    await becomes(() => alice.text("dialog .caution"), reason);
    assert.equal(await alice.count("[name=push]:disabled"), 1);
    assert.doesNotMatch(await alice.text("nav .offer"), /push/);
  };
  await alice.say("/push");
  await explains(/off on this server/);
  await inspect(alice, "push-off");

  await alice.context.overridePermissions(cluster.url(1), []);
  await cluster.kill(1);
  cluster.up(1, "--push", "--push-hosts", cluster.host(2));
  await explains(/Notifications are blocked/);

  await alice.press("close");
  await alice.page.evaluate(() => delete window.PushManager);
  await alice.say("/push test");
  await explains(/This browser has no push/);
});
