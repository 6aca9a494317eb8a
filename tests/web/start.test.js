// The page arrives in few requests, and copes with parts that come late. These tests run in WebKit
// on every change, too.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import path from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { IS_WEBKIT, Tab, profile } from "./support/browser.js";
import { Cluster, ONLY_EMBEDDED } from "./support/cluster.js";
import { serveTree } from "./support/tree-server.js";
import { becomes } from "./support/wait.js";

const LOGIN_BYTES = 80_000;
const FIRST_ROOM_BYTES = 160_000;
/** The page does not wait for these, and browsers fetch them when they like. */
const DECORATION = /^icon\.|\.webmanifest$/;

/**
 * Opens the page through a proxy that counts its requests, and the bytes of the answers.
 * @param {import("node:test").TestContext} t
 * @param {Record<string, number | Promise<void>>} faults A status or a delay, by a file's name.
 */
async function visit(t, faults) {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.send("bob", "#ops", ["the disk is full"]);
  const traffic = { names: [], bytes: 0 };
  const proxy = serveTree(new URL(cluster.url(1))).removeAllListeners("request");
  proxy.on("request", async ({ url, method }, response) => {
    const name = path.basename(url.split("?")[0]) || "/";
    const status = await faults[name];
    if (status) return response.writeHead(status).end();
    const options = { method, headers: { "accept-encoding": "gzip" } };
    try {
      // The server may be killed after its headers, when `once` has stopped listening.
      const request = http.get(cluster.url(1) + url, options).on("error", () => {});
      const [answer] = await once(request, "response");
      const body = await buffer(answer);
      if (!DECORATION.test(name)) {
        traffic.names.push(name);
        traffic.bytes += answer.rawHeaders.join("\r\n").length + body.length;
      }
      response.writeHead(answer.statusCode, answer.headers).end(body);
    } catch {
      response.destroy();
    }
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => proxy.close().closeAllConnections());
  // A delayed script may delay the event `load`. Both `goto` and each command of WebDriver would
  // wait for that.
  const url = `http://127.0.0.1:${proxy.address().port}`;
  const isDelayed = Object.values(faults).some((fault) => fault instanceof Promise);
  const context = await profile(t, { pageLoadStrategy: isDelayed ? "none" : "normal" });
  const tab = await Tab.open(t, context, IS_WEBKIT ? url : "about:blank");
  if (!IS_WEBKIT)
    await tab.page.evaluate((url) => void setTimeout(() => location.assign(url)), url);
  await becomes(() => traffic.names.includes("main.js"), true);
  await becomes(() => tab.text("h1"), "Log in");
  return { cluster, tab, traffic };
}

test("the login takes three requests, and the first room 160 KB", ONLY_EMBEDDED, async (t) => {
  const gates = new EventTarget();
  const gate = async (name) => void (await once(gates, name));
  const faults = { "chat-part.js": gate("chat"), "rare-part.js": gate("rest") };
  faults["chat-part.css"] = faults["chat-part.js"];
  faults["rare-part.css"] = faults["rare-part.js"];
  faults["service-worker.js"] = faults["rare-part.js"];
  const { cluster, tab, traffic } = await visit(t, faults);
  assert.deepEqual(traffic.names.toSorted(), ["/", "main.js", "styles.css"]);
  t.diagnostic(`${traffic.bytes} bytes until the login form`);
  assert(traffic.bytes <= LOGIN_BYTES);

  await tab.logIn("bob");
  gates.dispatchEvent(new Event("chat"));
  await becomes(() => tab.messages(), ["the disk is full"]);
  assert.deepEqual(traffic.names.slice(3).sort(), ["chat-part.css", "chat-part.js"]);
  t.diagnostic(`${traffic.bytes} bytes until the first room`);
  assert(traffic.bytes <= FIRST_ROOM_BYTES);

  await becomes(() => tab.count("link[href*=rare-part]"), 1);
  const isNewElementDrawn = async () => {
    await new Promise(requestAnimationFrame);
    return document.body.appendChild(document.createElement("span")).checkVisibility();
  };
  assert(await tab.page.evaluate(isNewElementDrawn), "styles that are loading hide what is new");

  gates.dispatchEvent(new Event("rest"));
  await tab.installed();
  t.diagnostic(`${traffic.bytes} bytes with the offline copy`);
  const versioned = traffic.names.filter((name) => !["/", "service-worker.js"].includes(name));
  assert.deepEqual(versioned, [...new Set(versioned)], "a file was fetched twice");

  await cluster.kill(1);
  await tab.page.evaluate(() => void (globalThis.isOld = true));
  await tab.page.reload();
  await becomes(() => tab.page.evaluate(() => "isOld" in globalThis), false);
  await tab.press("search");
  await tab.page.waitForSelector("input[name=search]");
});

test("parts that fail are tried again, and a late dialog gets the keys that were typed", async (t) => {
  const faults = { "chat-part.js": 503, "rare-part.css": 503 };
  const { cluster, tab } = await visit(t, faults);
  await tab.logIn("bob");
  await becomes(() => tab.text(".loading"), /Trying again/);
  await cluster.send("carol", "bob", ["meanwhile"]);
  delete faults["chat-part.js"];
  await becomes(() => tab.text("[role=log]"), /carol: meanwhile/);
  await becomes(() => tab.messages(), ["the disk is full"]);

  await tab.keys("Control-Shift-F", "x", "Enter", "Escape");
  await becomes(() => tab.count("dialog"), 0);
  await tab.keys("Control-Shift-F", ..."disk", "Enter");
  await becomes(() => tab.text("dialog"), /Trying again/);
  delete faults["rare-part.css"];
  await becomes(() => tab.text("mark"), "disk");
  assert.equal(await tab.count("dialog[open]"), 1);
  await becomes(() => tab.count("dialog"), 1);
  assert.equal(await tab.input(), "");
  assert.deepEqual(await cluster.storedTexts("bob"), ["the disk is full"]);
});

test("only a text with the name of an emoji waits for their list", async (t) => {
  const faults = { "emoji-part.js": 503 };
  const { tab } = await visit(t, faults);
  await tab.logIn("bob");
  await tab.fill("message", "urgent :fire:");
  await tab.keys("Enter");
  await tab.press("Send as typed");
  await becomes(() => tab.input(), "");
  await tab.writeDraft("/me starts :rocket:");
  await tab.page.reload();
  await becomes(() => tab.input(), "/me starts :rocket:");
  await tab.press("send");
  await tab.say("at 10:30:15");
  await becomes(async () => (await tab.messages()).slice(1), ["urgent :fire:", "at 10:30:15"]);
  delete faults["emoji-part.js"];
  await becomes(async () => (await tab.messages()).at(-1), /starts 🚀$/);
});

test("a part that an upgrade has removed leads to a reload, which keeps the draft", async (t) => {
  const faults = { "rare-part.js": 404 };
  const { tab } = await visit(t, faults);
  await tab.logIn("bob");
  await tab.writeDraft("half a sentence");
  await tab.press("search");
  await tab.pressAndLoad("Reload");
  delete faults["rare-part.js"];
  await becomes(() => tab.input(), "half a sentence");
  await tab.press("search");
  await tab.page.waitForSelector("input[name=search]");
});
