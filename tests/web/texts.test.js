// Texts as programs and other scripts write them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

test("colour codes go, harmless marks stay, and a name decides no direction", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const hebrew = "\u05d4\u05e9\u05e8\u05ea db1 \u05e0\u05e4\u05dc";
  const cases = [
    { sent: "\x1b[31mERROR\x1b[0m db1\x1b[2J", shown: "ERROR db1␛[2J" },
    { sent: "Daten\u00adbank \u200e+1 555\u200e, \u202d+49 30 1\u20112\u202c" },
    { sent: "`r\u00adm` \u202dab\u202c", shown: "`r\ufffdm` \ufffdab\ufffd" },
    { sent: `@alice ${hebrew}`, direction: "rtl" },
    { sent: `@bob @carol@west ${hebrew}`, direction: "rtl" },
    { sent: `bob: ${hebrew}`, direction: "rtl" },
    { sent: `@bob it says ${hebrew}` },
    { sent: "db1 \u0644\u0627 \u064a\u0639\u0645\u0644", direction: "rtl" },
    { sent: "nginx \u0644\u0627 \u064a\u0639\u0645\u0644", direction: "rtl" },
    { sent: `> ${hebrew}`, direction: "rtl" },
  ];
  await cluster.send(
    "bob",
    "#ops",
    cases.map(({ sent }) => sent),
  );
  await becomes(
    () => alice.messages(),
    cases.map(({ sent, shown }) => shown ?? sent),
  );
  assert.deepEqual(
    await alice.page.$$eval("main .text p", (all) => all.map((p) => getComputedStyle(p).direction)),
    cases.map(({ direction }) => direction ?? "ltr"),
  );
  const bar = await alice.page.$eval("blockquote", (one) => getComputedStyle(one).borderRightWidth);
  assert.equal(bar, "3px", "the bar of a quote is on the side where its text begins");
});
