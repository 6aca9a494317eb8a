// An iPhone, whose browser and Home Screen app are two profiles.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab, profile } from "./support/browser.js";
import { Cluster, passwordOf } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes } from "./support/wait.js";

const IPHONE = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) Version/18.4 Safari/604.1";
const IPAD = "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) Version/18.4 Safari/605.1.15";
const GUIDE = "Install the app first";

async function open(t, url, properties) {
  const pretend = (properties) => {
    const clipboard = {
      writeText: async (text) => (window.copied = text),
      write: async ([item]) => (window.copied = await (await item.getType("text/plain")).text()),
    };
    for (const [name, value] of Object.entries({ maxTouchPoints: 5, clipboard, ...properties }))
      Object.defineProperty(navigator, name, { value });
  };
  const before = (page) => page.evaluateOnNewDocument(pretend, properties);
  return Tab.open(t, await profile(t), url, { viewport: PHONE, before });
}

const copied = (tab) => tab.page.evaluate(() => window.copied);

async function paste(app, link) {
  await app.press("Paste a link");
  await app.fill("link", link);
  await app.press("Continue");
}

test("Safari spends no link, and the Home Screen app takes each kind", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const links = {
    bob: JSON.parse(await cluster.as("bob", ["devices", "add", "--json"])).link,
    carol: (await cluster.run(["user", "add", "carol", "--link"])).trim(),
    dave: `${cluster.url(1)}/#invite=${(await cluster.run(["invite", "add"])).trim()}`,
  };
  const safari = await open(t, cluster.url(1), { userAgent: IPHONE });
  await becomes(() => safari.text(".login"), /Safari forgets a site that you rarely visit/);
  await inspect(safari, "safari-login");
  for (const [name, link] of Object.entries(links)) {
    await safari.page.goto(link);
    await becomes(() => safari.text("h1"), GUIDE);
    assert.equal(await safari.count("[name=submit]"), 0);
    if (name === "bob") await inspect(safari, "home-screen");
    await safari.press("Copy the link");
    await becomes(() => copied(safari), link);

    const app = await open(t, cluster.url(1), { userAgent: IPHONE, standalone: true });
    await paste(app, link);
    await becomes(() => app.text("h1"), /^(Add this|Choose your|Create your)/);
    assert.equal(await app.count("[name=invite]"), 0, "it asks for the code");
    if (name === "dave") await app.fill("username", name);
    for (const field of name === "bob" ? [] : ["password", "repeated"])
      await app.fill(field, passwordOf(name));
    await app.press("submit");
    await becomes(() => app.text(".account strong"), name);
    await app.close();
  }
});

test("an iPad can go on in Safari, and move to the Home Screen later", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const safari = await open(t, `${cluster.url(1)}/#invite=`, { userAgent: IPAD });
  await safari.press("Continue in this browser");
  await safari.logIn("alice");
  await safari.press("Add to Home Screen", ".offer");
  await safari.press("Copy a login link");
  await becomes(() => copied(safari), /#device=/);
  const link = await copied(safari);
  await safari.press("close");
  await safari.press("close", ".offer");
  await becomes(() => safari.count("[name='Add to Home Screen']"), 0);

  const app = await open(t, cluster.url(1), { userAgent: IPAD, standalone: true });
  await paste(app, cluster.url(1));
  await becomes(() => app.text("dialog .problem"), /no link for logging in/);
  await app.press("close");
  await paste(app, link.slice(0, -5));
  await becomes(() => app.text(".problem"), /incomplete/);
  await inspect(app, "installed-login");
  await paste(app, link.replace(cluster.url(1), cluster.url(2)));
  await app.press("Use it");
  await app.press("submit");
  await becomes(() => app.text(".account strong"), "alice");

  const manifest = await (await fetch(`${cluster.url(1)}/app.webmanifest`)).json();
  // iOS gives push only to a standalone app, which must not start at a spent link.
  assert.deepEqual([manifest.display, manifest.start_url], ["standalone", "/"]);
  const icon = await app.page.$eval("[rel=apple-touch-icon]", ({ href }) => href);
  assert.equal((await fetch(icon)).headers.get("content-type"), "image/png");
});
