// Push from real servers to Firefox, the one browser whose push service can be on loopback.

import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_FIREFOX, Tab, withBrowser } from "../support/browser.js";
import { Cluster } from "../support/cluster.js";
import { inspect } from "../support/inspect.js";
import { PushService } from "../support/push-service.js";
import { becomes } from "../support/wait.js";

const DELIVERED = 100;
const SWITCH_IS_ON = "[name=push]:checked";

const says = (tab, pattern) => becomes(() => tab.text("dialog"), pattern);

const notifications = (tab) =>
  tab.page.evaluate(async () => {
    const all = await (await navigator.serviceWorker.ready).getNotifications();
    return all
      .filter(({ tag }) => tag !== "test")
      .map(({ title, body, silent }) => `${title}: ${body}${silent ? " (silent)" : ""}`);
  });

/** Presses no key, since the window of a notification may take the keyboard at any time. */
async function command(tab, text) {
  await tab.fill("message", text);
  await tab.press("send");
  await becomes(() => tab.input(), "");
}

async function sendTest(tab, outcome) {
  await tab.press("Send a test");
  await says(tab, outcome);
}

async function subscribe({ alice, service }) {
  const { host } = service;
  service.host = host.replace(/\d+$/, "1");
  await alice.page.evaluate(() => {
    const { subscribe } = PushManager.prototype;
    PushManager.prototype.subscribe = function (options) {
      window.gesture ??= String(window.event?.type);
      return subscribe.call(this, options);
    };
  });
  await alice.press("Turn on push notifications");
  await becomes(() => alice.page.evaluate(() => window.gesture), "click");
  await says(alice, new RegExp(`not in push_hosts.*service is ${service.host}`));
  await becomes(async () => [service.channels.size, await alice.count(SWITCH_IS_ON)], [0, 0]);
  service.host = host;
  await alice.press("push");
  await sendTest(alice, /Shown on this device/);
  await inspect(alice, "push");
  service.onPush = () => 400;
  await sendTest(alice, /Rejected by .*400/);
  service.onPush = () => {};
}

async function renew({ alice, service }) {
  service.channels.clear();
  await sendTest(alice, /had ended this subscription/);
  await sendTest(alice, /Shown on this device/);

  const keys = [...service.channels.values()];
  await alice.page.evaluate(async () => {
    const { pushManager } = await navigator.serviceWorker.ready;
    await (await pushManager.getSubscription()).unsubscribe();
    const curve = { name: "ECDSA", namedCurve: "P-256" };
    const { publicKey } = await crypto.subtle.generateKey(curve, true, ["sign"]);
    const applicationServerKey = await crypto.subtle.exportKey("raw", publicKey);
    await pushManager.subscribe({ applicationServerKey });
  });
  await alice.reconnect();
  await becomes(() => [...service.channels.values()], keys);
  await command(alice, "/push test");
  await says(alice, /Shown on this device/);
  await alice.press("close");
}

async function rotateKey({ alice, cluster, service }) {
  const keys = () => [...service.channels.values()].map((key) => key.toString("hex"));
  const status = async () =>
    JSON.parse(await cluster.run(["push", "status", "--json"], { mayFail: true }));
  // An open page renews when it reconnects, and at once when its subscription is ended.
  for (const trigger of [() => alice.reconnect(), () => cluster.run(["push", "end-old-keys"])]) {
    const [old] = keys();
    await cluster.run(["push", "rotate-key"]);
    await trigger();
    await becomes(() => keys().map((key) => key === old), [false]);
    await command(alice, "/push test");
    await says(alice, /Shown on this device/);
    await alice.press("close");
    assert.deepEqual((await status()).old_key_users, []);
  }

  // This is how iOS may refuse to subscribe outside a gesture.
  await alice.page.evaluate(() => {
    const { subscribe } = PushManager.prototype;
    window.allowPush = () => (PushManager.prototype.subscribe = subscribe);
    PushManager.prototype.subscribe = () => Promise.reject(new Error("no gesture"));
  });
  await cluster.run(["push", "rotate-key"]);
  await alice.page.evaluate(() => new BroadcastChannel("rustchat push").postMessage("changed"));
  await alice.press("Push has stopped here");
  assert.equal((await status()).subscribed, 0);
  await alice.page.evaluate(() => void window.allowPush());
  await alice.press("Turn on again");
  await sendTest(alice, /Shown on this device/);
  await alice.press("close");
}

async function losePermission({ alice }) {
  // This is how iOS may report a permission that it has granted.
  await alice.page.evaluate(async () => {
    const { pushManager } = await navigator.serviceWorker.ready;
    Object.defineProperty(Notification, "permission", { value: "default" });
    PushManager.prototype.permissionState = async () => "prompt";
    window.endSubscription = async () => (await pushManager.getSubscription()).unsubscribe();
  });
  await command(alice, "/push test");
  await says(alice, /Shown on this device/);
  await alice.press("close");

  await alice.page.evaluate(async () => {
    await window.endSubscription();
    new BroadcastChannel("rustchat push").postMessage("changed");
  });
  await alice.press("Push has stopped here");
  await alice.press("Turn on again");
  await sendTest(alice, /Shown on this device/);
  await becomes(() => alice.text("nav .offer"), "");
  await alice.press("close");
  await alice.page.evaluate(() => {
    Object.defineProperty(Notification, "permission", { value: "granted" });
  });
}

async function pause({ alice, cluster }) {
  await cluster.run(["push", "pause"]);
  await command(alice, "/notify all");
  await command(alice, "/push");
  await says(alice, /paused for everybody.*Every message in #ops/);
  await cluster.run(["push", "resume"]);
  await alice.press("close");
  await command(alice, "/notify mentions");
}

async function ringOnce({ alice, cluster, service }) {
  service.onPush = () => becomes(() => notifications(alice), ["bob: are you there?"]);
  await cluster.send("bob", "alice", ["are you there?"]);
  await becomes(() => notifications(alice), ["bob: are you there? (silent)"]);
  service.onPush = () => {};
  await command(alice, "/read all");
  await becomes(() => notifications(alice), []);
}

async function outliveLeader(scene) {
  const { cluster, service, url, open } = scene;
  await scene.alice.close();
  const alice = (scene.alice = await open("about:blank"));
  await cluster.send("bob", "#ops", ["this mentions nobody"]);
  const leader = await cluster.ready();
  service.answers = [];
  // The leader dies with the push in flight, so only another server can deliver it.
  service.onPush = async () => {
    await cluster.kill(leader);
    service.onPush = () => {};
    return 503;
  };
  await cluster.send("bob", "#ops", ["@alice db1 is down 🔥"]);
  await becomes(() => service.answers[0], DELIVERED);

  // A picture has the page's origin, but runs nothing that could notify.
  await alice.page.goto(`${url}/icon.png`);
  await becomes(() => notifications(alice), ["bob in #ops: @alice db1 is down 🔥"]);
  const fragment = await alice.page.evaluate(async () => {
    const worker = await navigator.serviceWorker.ready;
    const { title, tag, data } = (await worker.getNotifications()).find(
      ({ data }) => data.fragment,
    );
    // Otherwise Firefox would soon withdraw it, which is the page's task below.
    await worker.showNotification(title, { tag, requireInteraction: true });
    return data.fragment;
  });
  assert.notEqual(await cluster.ready(), leader);
  await alice.page.goto(`${url}/${fragment}`);
  await becomes(() => alice.text(".message.found .text"), /db1 is down/);
  await command(alice, "/read all");
  await becomes(() => notifications(alice), []);

  await alice.press("bob");
  await becomes(() => alice.messages(), ["are you there?"]);
  const tap = (data) =>
    navigator.serviceWorker.dispatchEvent(new MessageEvent("message", { data }));
  await alice.page.evaluate(tap, fragment);
  await becomes(() => alice.text(".message.found .text"), /db1 is down/);
}

async function unsubscribe({ alice, cluster, service }) {
  const counts = async () => [
    service.channels.size,
    JSON.parse(await cluster.run(["push", "status", "--json"], { mayFail: true })).hosts.length,
  ];
  await command(alice, "/push");
  await alice.press("push");
  await becomes(counts, [0, 0]);
  await alice.press("push");
  await becomes(counts, [1, 1]);
  await alice.press("close");

  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  await becomes(() => alice.count(".account [data-online]"), 0);
  await alice.press("account");
  await alice.press("Log out");
  await says(alice, /servers cannot be told/);
  await alice.press("Log out");
  await becomes(() => service.channels.size, 0);
}

/** They share one browser, whose start takes longer than most of them. */
const STEPS = {
  "the offer subscribes at a listed host, and a test says how far it got": subscribe,
  "an ended subscription and one with another key are renewed": renew,
  "a rotated key is taken up, or the page says that push has stopped": rotateKey,
  "an undecided permission stops push only if the subscription is gone": losePermission,
  "the dialog names a pause and the levels": pause,
  "a push replaces the open page's notification without a sound": ringOnce,
  "with the tab closed and the leader killed, a push is shown and leads to its message":
    outliveLeader,
  "the switch unsubscribes, and so does a logout without servers": unsubscribe,
};

test("push", async (t) => {
  assert(IS_FIREFOX, "run this with: tests/web/run push");
  const service = await PushService.start(t);
  const settings = () => [...service.settings, "--push-delay", "500ms"];
  const cluster = await Cluster.start(t, { settings });
  // The page's own server is the one that dies.
  const url = cluster.url(await cluster.ready());
  await withBrowser({ extraPrefsFirefox: service.preferences }, async (context) => {
    const alice = await Tab.join(t, cluster, "alice", { context, url });
    const scene = { alice, cluster, service, url, open: (url) => Tab.open(t, context, url) };
    for (const [name, step] of Object.entries(STEPS)) {
      let hasPassed = false;
      await t.test(name, () => step(scene).then(() => (hasPassed = true)));
      if (!hasPassed) t.diagnostic(await scene.alice.text("main, dialog").catch(String));
      service.check();
      if (!hasPassed) break;
    }
  });
});
