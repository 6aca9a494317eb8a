// Pictures and logs open on the whole screen.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { ONLY_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { chart } from "./support/pictures.js";
import { becomes, numbered } from "./support/wait.js";

/** Runs in the page. */
function linesInView() {
  const { top, bottom } = document.querySelector(".long-list").getBoundingClientRect();
  return [...document.querySelectorAll("[data-line]")]
    .filter(
      (row) => row.getBoundingClientRect().bottom > top && row.getBoundingClientRect().top < bottom,
    )
    .map((row) => Number(row.dataset.line));
}

test("the viewer", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const downloadBehavior = { policy: "allow", downloadPath: cluster.file("saved") };
  const context = await profile(t, { downloadBehavior });
  const alice = await Tab.join(t, cluster, "alice", { context, viewport: PHONE });
  const { page } = alice;
  const send = async (name, bytes) => {
    fs.writeFileSync(cluster.file(name), bytes);
    await cluster.send("bob", "#ops", [], "--file", name);
    await becomes(async () => (await alice.texts(".file .name")).at(-1), name);
  };
  const open = async (name, bytes) => {
    await send(name, bytes);
    await page.evaluate(() => [...document.querySelectorAll(".file")].at(-1).click());
    await becomes(() => alice.text(".viewer h2"), name);
  };
  const closed = () =>
    becomes(
      () => page.evaluate(() => !document.querySelector("dialog") && !history.state.dialogs),
      true,
    );
  const close = () => alice.keys("Escape").then(closed);
  const isSaved = (name, bytes) =>
    becomes(() => fs.readFileSync(cluster.file(`saved/${name}`)).equals(Buffer.from(bytes)), true);
  const box = (side) =>
    page.$eval(
      ".stage img",
      (image, side) => Math.round(image.getBoundingClientRect()[side]),
      side,
    );
  const lineAt = async (index) => (await page.evaluate(linesInView)).at(index);
  const copied = () =>
    page.$eval(".window", (rows) => {
      const clipboardData = new DataTransfer();
      rows.dispatchEvent(Object.assign(new Event("copy", { bubbles: true }), { clipboardData }));
      return clipboardData.getData("text/plain");
    });

  await t.test("keys zoom, move and change a picture, and Back closes it", async () => {
    await send("first.png", await chart(alice));
    await open("second.png", await chart(alice));
    await becomes(() => box("width"), 360);
    await inspect(alice, "picture");
    await alice.keys("Control-=", "ArrowLeft", "ArrowLeft");
    assert.deepEqual([await box("width"), await box("left")], [540, 0]);
    await alice.keys("Control-0", "ArrowLeft");
    await becomes(() => page.$eval(".stage img", ({ alt }) => alt), "first.png");
    await page.evaluate(() => history.back());
    await closed();
    assert.equal(await alice.text("main h1"), "#ops");
  });

  await t.test("fingers pinch, tap twice and swipe", ONLY_CHROMIUM, async () => {
    await alice.press("picture");
    await becomes(() => box("width"), 360);
    const control = await page.createCDPSession();
    // All touches have one time, so that a slow machine still makes a double tap.
    const timestamp = Date.now() / 1000;
    const gesture = async (from, to = from) => {
      for (const [type, xs] of Object.entries({ touchStart: from, touchMove: to, touchEnd: [] })) {
        const touchPoints = xs.map((x, id) => ({ x, y: 370, id }));
        await control.send("Input.dispatchTouchEvent", { type, touchPoints, timestamp });
      }
    };
    await gesture([140, 220], [60, 300]);
    await becomes(() => box("width"), 1080);
    await gesture([180]);
    await gesture([180]);
    await becomes(() => box("width"), 360);
    await gesture([300], [100]);
    await becomes(() => alice.text(".viewer h2"), "second.png");
    await close();
  });

  await t.test("a log is searched, filtered and saved", async () => {
    const lines = numbered("10:42:07 \x1b[32mINFO\x1b[0m checkout has served request", 3000);
    lines[9] = lines[2499] = "10:42:08 ERROR <b>pool</b> \u202e of db1 has no connection: Timeout";
    await open("app.log", lines.join("\r\n"));
    await page.keyboard.type("timeout");
    await becomes(() => alice.text(".matches"), "1 of 2");
    await alice.keys("Enter");
    assert.equal(await alice.text('[data-line="2500"]'), lines[9].replace("\u202e", "\ufffd"));
    assert(await page.$eval("mark.current", (mark) => mark.getBoundingClientRect().right < 360));
    await inspect(alice, "log");
    await alice.press("filter");
    await becomes(() => page.evaluate(linesInView), [10, 2500]);
    await alice.press("wrap");
    await becomes(() => page.evaluate(linesInView), [10, 0, 2500, 0]);
    assert.equal(await alice.text(".matches"), "2 of 2");
    await page.$eval(".window", (rows) => getSelection().selectAllChildren(rows));
    assert.equal(await copied(), `${lines[9]}\n${lines[9]}`.replaceAll("\u202e", "\ufffd"));
    await alice.press("download");
    await isSaved("app.log", lines.join("\r\n"));
    await close();
  });

  await t.test("each of more lines than an element can hold is within reach", async () => {
    await open("many.gz", Buffer.concat([gzipSync("\n".repeat(2_999_999)), gzipSync("the end")]));
    await becomes(() => alice.text(".log .about"), /^3\D?000\D?000 lines · gzip$/);
    await page.$eval(".long-list", (list) => (list.scrollTop = list.scrollHeight / 2));
    await becomes(async () => Math.round((await lineAt(0)) / 1000), 1500);
    const top = await lineAt(0);
    await page.$eval(".long-list", (list) =>
      list.scrollBy(0, 10 * list.querySelector("[data-line]").offsetHeight),
    );
    await becomes(() => lineAt(0), top + 10);
    await alice.keys("End");
    await becomes(() => lineAt(-1), 3_000_000);
    await close();
  });

  await t.test("a damaged file is shown in part", async () => {
    await open("cut.gz", gzipSync(numbered("line", 20_000).join("\n")).subarray(0, 20_000));
    await becomes(() => alice.text(".incomplete"), /damaged/);
    assert.equal(await alice.text('[data-line="2"]'), "line 2");
    await close();
  });

  await t.test("a selection stays whole while the log scrolls", async () => {
    await open("long.log", numbered("line", 2000).join("\n"));
    await becomes(() => lineAt(0), 1);
    await page.$eval('[data-line="2"]', (row) => {
      getSelection().selectAllChildren(row);
      row.closest(".long-list").scrollBy(0, 100 * row.offsetHeight);
    });
    await becomes(() => lineAt(0), 101);
    await page.$eval('[data-line="110"]', (row) => getSelection().extend(row, 1));
    assert.equal(await copied(), numbered("line", 110).slice(1).join("\n"));
    await page.$eval(".long-list", (list) => (list.scrollTop = list.scrollHeight));
    await becomes(() => lineAt(-1), 2000);
    assert((await alice.count("[data-line]")) < 100);
    await close();
  });

  await t.test("a binary file can be saved", async () => {
    const dump = randomBytes(300_000);
    await open("core", dump);
    await becomes(() => alice.text(".viewer .empty p"), /neither a text nor a picture/);
    await alice.press("Save");
    await isSaved("core", dump);
    await closed();
  });

  await t.test("neither a flood of messages nor an outage takes the log away", async () => {
    await open("short.log", "still here");
    await cluster.send("bob", "#ops", numbered("alert", 600));
    await cluster.send("bob", "alice", ["after the flood"]);
    await becomes(() => alice.text('nav [name="bob"] .badge'), "1");
    await becomes(() => alice.text("[data-line]"), "still here");
    await cluster.kill(1);
    await page.waitForSelector(".banner p");
    cluster.up(1);
    await becomes(() => alice.count(".banner p"), 0);
    assert.equal(await alice.text("[data-line]"), "still here");
  });
});
