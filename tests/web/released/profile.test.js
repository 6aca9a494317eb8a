// What a released page has stored in a browser opens whole in today's page.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { test } from "node:test";
import { Tab, withBrowser } from "../support/browser.js";
import { Cluster, PROGRAM } from "../support/cluster.js";
import { becomes } from "../support/wait.js";

const ROOT = path.join(import.meta.dirname, "../../..");
const WITHOUT_PAGE = ["0.1.0", "0.2.0"];
const releases = fs.readFileSync(`${ROOT}/tests/releases`, "utf8").match(/^[\d.]+/gm);
const versions = releases.filter((version) => !WITHOUT_PAGE.includes(version));
assert(versions.length > 0, "tests/releases names no release with a page");

const UNSENT = ["an unsent text", "the dump\n[file: core.bin, 300 KiB]"];

const mainModule = (tab) => tab.page.$eval("script[type=module]", ({ src }) => src);

/** @param {import("puppeteer-core").Page} page */
const blockConnections = (page) =>
  page.evaluateOnNewDocument(() => {
    window.WebSocket = class extends WebSocket {
      constructor(url) {
        super(url);
        if (!window.mayConnect) this.close();
      }
    };
  });

for (const version of versions) {
  // CI selects releases by this part of a test's name.
  const release = `v${version.replaceAll(".", "_")}`;
  const hasOfflineCache = version !== "0.3.0";
  const storesWritingTime = !["0.3.0", "0.4.0"].includes(version);

  test(`a profile of ${release} keeps its login, drafts, unsent text and unsent file`, async (t) => {
    const program = `${ROOT}/target/released/${version}/rustchat`;
    assert(fs.existsSync(program), `${program} is missing: run tests/web/run released`);
    const cluster = await Cluster.start(t, { size: 1, program });
    const userDataDir = cluster.file("browser");
    const content = randomBytes(300 << 10);

    const releasedModule = await withBrowser({ userDataDir }, async (context) => {
      const alice = await Tab.join(t, cluster, "alice", { context });
      await alice.installed();
      await alice.say("sent before");
      await becomes(() => alice.messages(), ["sent before"]);
      await cluster.send("bob", "alice", ["hello"]);
      await alice.page.waitForSelector("nav [name=bob]");
      if (hasOfflineCache) {
        await becomes(() => alice.storedOf(["sent before", "hello"]), ["sent before", "hello"]);
      }
      await cluster.kill(1, "SIGTERM");
      await alice.say("an unsent text");
      await alice.give("drop", "core.bin", content);
      await alice.say("the dump");
      await alice.press("bob");
      await becomes(() => alice.text("main h1"), /^bob/);
      await alice.writeDraft("two\nlines");
      await alice.press("#ops");
      await alice.act("sent before", "r");
      await alice.writeDraft("a draft");
      return mainModule(alice);
    });

    cluster.program = PROGRAM;
    cluster.up(1);
    await cluster.ready();
    await withBrowser({ userDataDir }, async (browser) => {
      // The browser first opens its copy of the released page, which must not empty the outbox.
      const alice = await Tab.open(t, browser, cluster.url(1), { before: blockConnections });
      assert.equal(await mainModule(alice), releasedModule);
      await alice.page.evaluate(async () => void (await navigator.serviceWorker.ready).update());
      await alice.pressAndLoad("Reload");
      assert.notEqual(await mainModule(alice), releasedModule);
      await alice.press("bob");
      await becomes(() => alice.input(), "two\nlines");
      await alice.press("#ops");
      await becomes(() => alice.input(), "a draft");
      await becomes(() => alice.count(".unsent"), UNSENT.length);
      if (hasOfflineCache)
        await becomes(() => alice.messages().then(([first]) => first), "sent before");

      await alice.page.evaluate(() => (window.mayConnect = true));
      for (let left = storesWritingTime ? 0 : UNSENT.length; left > 0; left--) {
        await becomes(() => alice.count('[name="Send now"]'), left);
        await becomes(() => alice.count(".unsent"), left);
        await alice.press("Send now");
      }
      await becomes(() => alice.count(".unsent"), 0);
      await alice.say(" that is sent");
      await becomes(() => alice.text(".quoted bdi"), "alice: sent before");
      await becomes(() => alice.storedDrafts(), ["two\nlines"]);
      if (!hasOfflineCache) {
        assert.deepEqual(await alice.storedOf(["hello"]), []);
        await alice.press("keep-copy");
      }
      await becomes(() => alice.storedOf(["hello"]), ["hello"]);
    });
    await becomes(
      () => cluster.storedTexts("alice"),
      ["sent before", ...UNSENT, "a draft that is sent"],
    );
    const stored = await cluster.stored("alice");
    assert(content.equals(await cluster.download(stored[2])));
  });

  test(`a logout in the web UI of ${release} removes the offline cache`, async (t) => {
    const program = `${ROOT}/target/released/${version}/rustchat`;
    const cluster = await Cluster.start(t, { size: 1, program });
    const [data, backup] = ["data-1", "released-data"].map(cluster.file);
    await cluster.kill(1, "SIGTERM");
    fs.cpSync(data, backup, { recursive: true, filter: (file) => !fs.statSync(file).isSocket() });
    cluster.program = PROGRAM;
    cluster.up(1);
    await cluster.ready();
    await cluster.send("bob", "#ops", ["a secret"]);
    const before = (page) =>
      page.evaluateOnNewDocument(() => delete Navigator.prototype.serviceWorker);
    const alice = await Tab.join(t, cluster, "alice", { before });
    await becomes(() => alice.storedOf(["a secret"]), ["a secret"]);
    const currentModule = await mainModule(alice);
    await cluster.kill(1);
    // The released program cannot read the newer data.
    fs.rmSync(data, { recursive: true });
    fs.renameSync(backup, data);
    await alice.page.goto("about:blank");
    cluster.program = program;
    cluster.up(1);
    await cluster.ready();
    // This data lacks the device, so connecting would log it out too early.
    await blockConnections(alice.page);
    await alice.page.goto(cluster.url(1));
    assert.notEqual(await mainModule(alice), currentModule);
    assert.deepEqual(await alice.storedOf(["a secret"]), ["a secret"]);
    await alice.call("client/storage.js", "forgetUser");
    assert.deepEqual(await alice.storedOf(["a secret"]), []);
  });
}
