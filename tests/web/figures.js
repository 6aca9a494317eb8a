// Measures the page. On a quiet machine:
// RUSTCHAT=target/release/rustchat tests/web/run tests/web/figures.js

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes, numbered } from "./support/wait.js";

const RUNS = 3;

const report = (t, times) =>
  t.diagnostic(
    `${t.name}: ${times
      .sort((a, b) => a - b)
      .map(Math.round)
      .join(", ")} ms`,
  );

/** Resolves with the time at which the last message has this text. */
const shownAt = (tab, text) =>
  tab.page.evaluate(async (text) => {
    const last = () => [...document.querySelectorAll(".message .text")].at(-1)?.textContent;
    while (last() !== text) await new Promise(requestAnimationFrame);
    return Date.now();
  }, text);

for (const signal of ["SIGKILL", "SIGSTOP"]) {
  for (const role of ["follower", "leader"]) {
    test(`from ${signal} of its ${role} until a message is committed`, async (t) => {
      const times = [];
      for (let run = 0; run < RUNS; run++) {
        const cluster = await Cluster.start(t);
        const leader = await cluster.ready();
        const victim = role === "leader" ? leader : (leader % 3) + 1;
        const alice = await Tab.join(t, cluster, "alice", { url: cluster.url(victim) });
        await alice.installed();
        assert.equal(await alice.server(), victim);
        const began = Date.now();
        cluster.signal(victim, signal);
        const [at] = await Promise.all([shownAt(alice, "after"), alice.say("after")]);
        times.push(at - began);
        await alice.page.close();
        await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
      }
      report(t, times);
    });
  }
}

for (const count of [100, 100_000]) {
  test(`from a reload until a room with ${count} messages is shown`, async (t) => {
    const cluster = await Cluster.start(t);
    await cluster.send("bob", "#ops", numbered("message", count));
    const alice = await Tab.join(t, cluster, "alice");
    await alice.installed();
    await becomes(() => alice.text('[name="#ops"] .badge'), "");
    const times = [];
    for (let run = 0; run < RUNS; run++) {
      const began = Date.now();
      await alice.page.reload();
      times.push((await shownAt(alice, `message ${count}`)) - began);
    }
    report(t, times);
  });
}
