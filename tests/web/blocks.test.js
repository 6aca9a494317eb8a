// Alerts, code, tables and rooms are drawn as such on a phone, and copied as they were written.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { IS_FIREFOX, PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

const HOOK_PORT = 7443;
const payload = (name) => fs.readFileSync(new URL(`../it/hooks/payloads/${name}`, import.meta.url));

test("the text of messages", async (t) => {
  let hooks;
  const cluster = await Cluster.start(t, {
    size: 1,
    prepare: ({ host }) => (hooks = `${host(1)}:${HOOK_PORT}`),
    settings: () => ["--hooks", hooks],
  });
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  const { page } = alice;
  const say = (text) => cluster.send("bob", "#ops", [text], "--whole");
  const select = (selector) =>
    page.evaluate((selector) => {
      getSelection().selectAllChildren([...document.querySelectorAll(selector)].at(-1));
    }, selector);
  const selected = () => page.evaluate(() => String(getSelection()));
  const pasted = async () => {
    await alice.fill("message", "");
    await alice.keys("Control-v");
    return alice.input();
  };

  await t.test("only a bot's alerts are cards, which unfold in their place", async () => {
    const url = await cluster.run([
      "hook",
      "add",
      "ops",
      "--name",
      "alerts",
      "--base",
      `http://${hooks}`,
    ]);
    const address = "https://bank.example@ci.example/runs?number=81";
    await say("[FIRING] by hand");
    const long = `[DEPLOY] shop\n${address}\n${"a step\n".repeat(60)}`;
    for (const body of [payload("alertmanager.json"), "[WARNING] mail", long])
      assert((await fetch(url.trim(), { method: "POST", body })).ok);
    await becomes(
      () => alice.texts(".alert-state"),
      ["FIRING:1", "RESOLVED:1", "firing", "resolved", "WARNING", "DEPLOY"],
    );
    assert.deepEqual(await alice.texts(".alert-item[data-state=good] strong"), [
      " instance=db1:9100",
    ]);
    assert.equal(await alice.count(".alert .alert"), 0);
    await inspect(alice, "alert-group");
    const group = () => page.$eval(".alert", ({ innerText }) => innerText);
    assert.deepEqual((await group()).match(/runbook|source|all alerts|since/g), ["runbook"]);
    await alice.click(".alert summary");
    await becomes(group, /since 2026.*after 1h.*runbook.*source.*all alerts/s);
    await inspect(alice, "alert-group-unfolded");
    await alice.click(".alert summary");
    await page.focus(`a[href="${address}"]`);
    await alice.keys("Tab", "Enter");
    await becomes(() => alice.count("details[open]"), 1);
    await becomes(() => alice.count(".to-end"), 1);
    const hasActionsAtItsEnd = (details) => {
      details.scrollIntoView({ block: "end" });
      const actions = details.closest("article").querySelector(".actions");
      const { x, y } = actions.getBoundingClientRect();
      return actions.contains(document.elementFromPoint(x + 20, y + 20));
    };
    await becomes(() => page.$eval("details[open]", hasActionsAtItsEnd), true);
    await alice.keys("Enter");
    await select("a.short");
    await alice.keys("Control-c");
    await becomes(pasted, address);
    await alice.press("search");
    await alice.fill("search", "firing");
    await alice.keys("Enter");
    await becomes(() => alice.count(".results li"), 2);
    assert.deepEqual(await alice.texts(".results .alert-state"), ["FIRING:1", "RESOLVED:1"]);
    await alice.keys("Escape");
    await becomes(() => alice.count("dialog"), 0);
  });

  await t.test(
    "code scrolls by keyboard, stays so at a reaction, and is copied exactly",
    async () => {
      const code = `\tkubectl get pods ${"--wide ".repeat(12)}\n\n*b*  `;
      const [{ id }] = await say(`Run:\n\`\`\`sh\n${code}\n\`\`\``);
      const isScrolled = () => page.$eval("pre", (pre) => pre.scrollLeft > 0);
      await page.waitForSelector("pre");
      await page.focus("pre");
      await alice.keys("ArrowRight");
      await becomes(isScrolled, true);
      await select("pre");
      await cluster.send("bob", "#ops", ["👀"], "--react", id);
      await becomes(() => alice.text(".reactions"), /👀/);
      assert.deepEqual([await isScrolled(), await selected()], [true, code]);
      await alice.keys("Tab", "Enter");
      await becomes(pasted, code);
      await alice.fill("message", "");
    },
  );

  await t.test("a wide table fits, and a selection has the marks of lists and quotes", async () => {
    const text = "3. rm *.tmp build/*\n   - ~~eu~~\n7. us\n> it is `down`";
    await say(`| region | failed | remark |\n|---|--:|---|\n| eu | 4,120 | ${"slow ".repeat(9)}|`);
    await say(text);
    await becomes(() => alice.text(".text ol ul s"), "eu");
    assert.deepEqual(await alice.texts("[data-align=end]"), ["failed", "4,120"]);
    await inspect(alice, "blocks");
    await select(".message .text");
    // Firefox indents lists and quotes by itself, with four blanks for each level.
    const breaks = IS_FIREFOX ? /\n+( {4})*/g : /\n+/g;
    assert.equal((await selected()).trim().replace(breaks, "\n"), text);
  });

  await t.test("a quote keeps its marks faint, and has no links within its button", async () => {
    const text = "**Status:** `rm *` in #ops, https://a.example";
    const [{ id }] = await say(text);
    await cluster.send("bob", "#ops", ["done"], "--reply-to", id);
    await becomes(() => alice.texts(".quoted .delimiter"), ["**", "**", "`", "`"]);
    assert.equal(await alice.text(".quoted bdi"), `bob: ${text}`);
    assert.equal(await alice.count(".quoted a"), 0);
  });

  await t.test(
    "a room's name offers to join, opens it, and tells nothing of a private one",
    async () => {
      for (const room of [["db"], ["secret", "--private"]])
        await cluster.run(["rooms", "add", ...room, "--owner", "bob"]);
      const [{ id }] = await say("see #db, #DB@west, #secret and #nowhere");
      await say(`as in https://other.example/#message=${id}`);
      await page.waitForSelector(`a.short[href="#message=${id}"]`);
      await inspect(alice, "links");
      const follow = (name) => alice.click(`a[href="#room=${name}"]`);
      for (const name of ["secret", "nowhere"]) {
        await follow(name);
        await becomes(
          () => alice.text("dialog [role=status]"),
          /^No room of this name is open to you/,
        );
        await alice.keys("Escape");
        await becomes(() => alice.count("dialog"), 0);
      }
      await follow("db");
      await page.waitForSelector("[name=Join]");
      await inspect(alice, "room-link");
      await alice.press("Join");
      await becomes(() => alice.text("main h1"), "#db");
      await page.evaluate(() => history.back());
      await becomes(() => alice.text("main h1"), "#ops");
      await follow("db@west");
      await becomes(() => alice.text("main h1"), "#db");
    },
  );
});
