// During an upgrade, today's web UI can fail over to a server of the last release.

import assert from "node:assert/strict";
import { once } from "node:events";
import path from "node:path";
import { test } from "node:test";
import { Tab, profile } from "../support/browser.js";
import { Cluster } from "../support/cluster.js";
import { serveTree } from "../support/tree-server.js";
import { becomes } from "../support/wait.js";

const program = path.join(import.meta.dirname, "../../../target/released/0.4.0/rustchat");

test("devices are added and revoked on v0_4_0, which has no second factor", async (t) => {
  const cluster = await Cluster.start(t, { size: 1, program });
  const page = serveTree(new URL(cluster.url(1)));
  await once(page.listen(0, "127.0.0.1"), "listening");
  t.after(() => page.close().closeAllConnections());
  const url = `http://127.0.0.1:${page.address().port}`;
  const alice = await Tab.join(t, cluster, "alice", { url });
  const other = await Tab.open(t, await profile(t), url);
  await other.logIn("alice");
  await other.server();

  await alice.press("account");
  await alice.click('[name^="revoke"]');
  assert.equal(await alice.count(".factor"), 0);
  await alice.press("Log it out");
  await becomes(() => other.text(".problem"), /logged out/);
  await alice.press("Add your phone");
  await alice.page.waitForSelector(".qr");
  assert.equal(await alice.text(".problem, .security-bar").then((text) => text.trim()), "");
});
