// Measures the page. On a quiet machine:
// RUSTCHAT=target/release/rustchat tests/web/run tests/web/figures.js

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes, numbered } from "./support/wait.js";

const RUNS = 3;
const DOWNLOAD_MS = 120_000;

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
        await alice.close();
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

/** Runs in the page. */
function watchPauses() {
  let last = performance.now();
  window.longestPause = 0;
  setInterval(() => {
    window.longestPause = Math.max(window.longestPause, performance.now() - last);
    last = performance.now();
  });
}

const LOGS = {
  "usual lines": "2026-12-01T10:42:07Z \x1b[33mWARN\x1b[0m checkout: timeout of db1 after 30 s\n",
  "one line": '{"level":"warn","error":"timeout"},',
  "only line feeds": "\n",
};
for (const [shape, text] of Object.entries(LOGS)) {
  test(`a log of 25 MiB with ${shape}`, async (t) => {
    const cluster = await Cluster.start(t, { size: 1 });
    fs.writeFileSync(cluster.file("app.log"), Buffer.alloc(25 << 20, text));
    await cluster.send("bob", "#ops", [], "--file", "app.log");
    const alice = await Tab.join(t, cluster, "alice");
    await alice.installed();
    await alice.page.evaluate(watchPauses);
    const measure = async (step, begin, selector, expected) => {
      await alice.page.evaluate(() => (window.longestPause = 0));
      const began = Date.now();
      await begin();
      await becomes(() => alice.text(selector), expected, DOWNLOAD_MS);
      const pause = Math.round(await alice.page.evaluate(() => window.longestPause));
      t.diagnostic(`${step}: ${Date.now() - began} ms, with a longest pause of ${pause} ms`);
    };
    await measure("open", () => alice.press("file"), ".log .about", /line/);
    await measure("search", () => alice.fill("query", "timeout"), ".matches", /1 of|No matches/);
  });
}
