// Mentions look as the servers have resolved them, and the writer learns of those that failed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

test("names", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const input = "user,full name\nmli,Max Li\ndan,Dan Okafor\n";
  await cluster.run(["user", "import", "-"], { input });
  await cluster.run(["rooms", "role", "ops", "dan", "none"]);
  const alice = await Tab.join(t, cluster, "alice");
  const jurgen = await Tab.join(t, cluster, "jurgen");
  await jurgen.say("/name Jürgen Weiß");
  await becomes(() => jurgen.text(".remark"), /Your full name/);
  const styled = () =>
    Promise.all(
      ["mention", "addressee", "unnotified"].map((name) => jurgen.texts(`.text .${name}`)),
    );

  await t.test("own, other and failed mentions differ, also after an edit", async () => {
    await alice.say("/me grüßt 🎉 @Jürgen, @Max Li\nand ＠jurgen, not @Zoë or `@mli`");
    await becomes(styled, [["@Jürgen", "＠jurgen"], ["@Max Li"], ["@Zoë"]]);
    await becomes(() => alice.text(".remark bdi"), /^Nobody is called @Zoë/);
    await inspect(jurgen, "mentions");
    await alice.act("grüßt", "e");
    await alice.fill("message", "@Max Li and @Zoë, @Renée, @alice");
    await alice.keys("Enter");
    await becomes(styled, [[], ["@Max Li"], ["@Zoë", "@Renée", "@alice"]]);
    await becomes(() => alice.text(".remark:last-child bdi"), /@Renée.*An edit notifies nobody/);
  });

  await t.test("Ctrl+Enter sends a message that ends with a full name", async () => {
    await alice.click("main textarea");
    await alice.page.keyboard.type("thanks @Max Li");
    await alice.keys("Control-Enter");
    await becomes(async () => (await jurgen.messages()).at(-1), "thanks @Max Li");
  });

  await t.test("an urgent message pages a person by their full name", async () => {
    await alice.say("/urgent @Jürgen the rack is on fire");
    await becomes(() => jurgen.texts(".text .mention"), ["@Jürgen"]);
    await jurgen.press("Acknowledge");
  });

  await t.test("the warning reaches a writer who has moved on, and keeps its offer", async () => {
    await alice.keys("Escape");
    await cluster.kill(1);
    await alice.say("@Dan Okafor look");
    await alice.goTo("bob");
    cluster.up(1);
    await becomes(() => alice.text(".warnings"), /#ops: dan is not in #ops/);
    await alice.press("#ops");
    await alice.press("Invite");
    await becomes(() => alice.text(".remark bdi"), "dan is invited to #ops.");
  });

  await t.test("a thread that covers its room shows the warning", async () => {
    await alice.page.setViewport({ ...PHONE, hasTouch: false, isMobile: false });
    await alice.act("look", "t");
    await alice.page.waitForSelector(".conversation[inert]");
    await alice.insert("@nemo too");
    await alice.keys("Enter");
    await becomes(() => alice.text(".panes > :not([inert]) .remark bdi"), /@nemo/);
    assert.doesNotMatch(await alice.text("[inert] .remarks"), /@nemo/);
  });
});
