// The login link that `rustchat demo` prints in a terminal.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { test } from "node:test";
import { Tab, profile } from "./support/browser.js";
import { ONLY_EMBEDDED, PROGRAM } from "./support/cluster.js";
import { becomes, eventually } from "./support/wait.js";

/** Runs the demo in a pseudo-terminal until the test ends. */
async function startDemo(t) {
  const home = fs.mkdtempSync(path.join(os.tmpdir(), "rustchat-web-"));
  const env = { PATH: process.env.PATH, HOME: home, TMPDIR: home, TERM: "xterm", PROGRAM };
  const command = 'stty cols 80 rows 24; exec "$PROGRAM" demo';
  const demo = spawn("script", ["--quiet", "--command", command, "/dev/null"], { env });
  const exit = once(demo, "exit");
  t.after(async () => {
    demo.kill();
    await exit;
    fs.rmSync(home, { recursive: true, force: true, maxRetries: 10 });
  });
  let output = "";
  demo.stdout.on("data", (bytes) => (output += bytes));
  await eventually(() => assert.match(output, /Next:/));
  return {
    link: /open (http:\S+)/.exec(output)[1],
    say: (line) => demo.stdin.write(`${line}\r`),
  };
}

test("the demo's link opens the sample incident as a second user", ONLY_EMBEDDED, async (t) => {
  const context = await profile(t);
  const alice = await startDemo(t);
  const bob = await Tab.open(t, context, alice.link);
  await bob.press("submit");
  const room = () => bob.text("main");
  await becomes(room, /Sample data.*CheckoutErrors.*checkout\.log.*2 replies/s);
  alice.say("hello from the terminal");
  await becomes(room, /alice.*hello from the terminal/s);
  await bob.say("!page");
  await becomes(room, /until you respond\. @bob/);
});

test("in a narrow window, the tour's outage ends by itself", ONLY_EMBEDDED, async (t) => {
  const context = await profile(t);
  const { link } = await startDemo(t);
  const bob = await Tab.open(t, context, link, { viewport: { width: 500, height: 1400 } });
  await bob.press("submit");
  const room = () => bob.text("main");
  await becomes(room, /Next: type a message/);
  await bob.say("!kill");
  await becomes(room, /Failover took \d+ ms/);
  await bob.say("!kill");
  await becomes(room, /I restart the servers in 15 s/);
  await becomes(() => bob.text(".root"), /1 of 3/);
  assert.equal((await fetch(link)).status, 200, "the link's address outlives two servers");
  await becomes(room, /I restarted the servers.*!page/s);
});
