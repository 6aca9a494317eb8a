// The service worker's part in push, the progress of a test, and pasted links.

import "../support/fake-browser.js";
import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import * as storage from "../../../assets/web/app/client/storage.js";
import { progressOf } from "../../../assets/web/app/model/push-test.js";
import { findLoginLink } from "../../../assets/web/app/text/login-link.js";

const SOURCE = fs.readFileSync(new URL("../../../assets/web/service-worker.js", import.meta.url));
const PUSHED = { title: "bob", tag: "room-7", navigate: "https://chat.example/#message=1" };

/** Runs the worker in a browser that records what it is asked for. Its timers do not fire. */
function startWorker({ pages = [], launched, fetch, setTimeout = () => {} } = {}) {
  const [listeners, shown, opened] = [{}, [], []];
  const self = {
    addEventListener: (name, listener) => (listeners[name] = listener),
    registration: {
      showNotification: async (title, options) =>
        shown.push({
          title,
          ...options,
          close() {
            shown.splice(shown.indexOf(this), 1);
          },
        }),
      getNotifications: async ({ tag } = {}) => shown.filter((one) => !tag || one.tag === tag),
    },
    clients: {
      matchAll: async () => pages,
      openWindow: async (url) => {
        opened.push(url);
        return launched;
      },
    },
  };
  new Function("self", "fetch", "setTimeout", SOURCE)(self, fetch, setTimeout);
  const fire = (name, event) =>
    new Promise((waitUntil) => listeners[name]({ ...event, waitUntil }));
  const push = (notification) => fire("push", { data: { json: () => ({ notification }) } });
  const tap = () => fire("notificationclick", { notification: shown.at(-1) });
  return { shown, opened, fire, push, tap };
}

test("every push is shown, also an unreadable one, and beside a focused page", async () => {
  const { shown, fire, push } = startWorker({ pages: [{ focused: true }] });
  await push(PUSHED);
  await push({});
  await fire("push", { data: null });
  await fire("push", { data: { json: () => JSON.parse("{") } });
  await fire("push", { data: null, notification: PUSHED });
  assert.equal(shown.map(({ title }) => title).join(), "bob,rustchat,rustchat,rustchat,bob");
  assert.equal(shown.at(-1).navigate, PUSHED.navigate);
  // Browsers refuse `renotify` without a tag, and wait for an icon.
  assert(shown.every(({ tag, renotify, icon }) => renotify === Boolean(tag) && !icon));
  assert.deepEqual(await indexedDB.databases(), []);
});

test("the receipt follows the notification, and is repeated after a failure", async () => {
  const requests = [];
  const fetch = async (url, { body }) => {
    if (requests.push([shown.length, url, body]) === 1) throw new TypeError("no server");
    return { ok: true };
  };
  const { shown, push } = startWorker({ fetch, setTimeout: (run) => run() });
  await push({ ...PUSHED, data: { receipt: "token" } });
  assert.deepEqual(requests, Array(2).fill([1, "/push/receipt", "token"]));
});

test("only a tap confirms a drill", async () => {
  const requests = [];
  const fetch = async (url, { body }) => ({ ok: requests.push([url, body]) });
  const { opened, push, tap } = startWorker({ fetch });
  await push({
    ...PUSHED,
    navigate: "https://chat.example/push/confirm?token#message=1",
    data: { confirm: "token" },
  });
  assert.deepEqual(requests, []);
  await tap();
  assert.deepEqual([requests, opened], [[["/push/receipt", "token"]], ["/#message=1"]]);
});

test("a deleted message leaves the notifications, even if the browser merges none", async () => {
  const { shown, push } = startWorker();
  for (const tag of ["urgent-7-1", "urgent-7-1", "room-7"])
    await push({ ...PUSHED, tag, body: "a password" });
  await push({ title: "bob", tag: "urgent-7-2", body: "another" });
  await push({ title: "rustchat", tag: "urgent-7-1", body: "deleted", silent: true });
  assert.deepEqual(
    shown.map(({ body, silent, renotify }) => [body, silent, renotify]),
    [
      ["another", false, true],
      ["deleted", true, false],
    ],
  );
});

test("a push is silent only as the twin of the page's notification, or while muted", async () => {
  const { shown, push } = startWorker();
  const isSilent = async (data, tag = PUSHED.tag) => {
    if (data) shown.push({ tag, data });
    await push({ ...PUSHED, tag });
    return shown.at(-1).silent;
  };
  assert(await isSilent({ fragment: "#message=1", pageMs: Date.now() }));
  assert(!(await isSilent()), "the next round");
  assert(!(await isSilent({ fragment: "#message=1", pageMs: Date.now() - 120_000 })));
  assert(!(await isSilent({ fragment: "#message=2", pageMs: Date.now() })));
  const mutes = new Map().set("room-7", Date.now() + 3_600_000).set("room-8", 1);
  await storage.save("bookmarks", { mutes });
  assert(await isSilent());
  assert(!(await isSilent(undefined, "room-8")));
  assert(!(await isSilent(undefined, "urgent-7-1")));
});

test("a tap leads to the message, or else to its conversation, with or without a tab", async () => {
  const [pages, posted] = [[], []];
  const { opened, push, tap } = startWorker({ pages });
  const tapEach = async () => {
    const navigate = "https://chat.example/";
    for (const fields of [{}, { navigate }, { navigate, tag: "test" }])
      await push({ ...PUSHED, ...fields }).then(tap);
    return opened.splice(0);
  };
  const addresses = ["/#message=1", "/#open=room-7", "/"];
  assert.deepEqual(await tapEach(), addresses);
  pages.push({ postMessage: (data) => posted.push(data), focus: async () => pages[0] });
  assert.deepEqual([await tapEach(), posted], [[], ["#message=1", "room-7"]]);
  pages[0].focus = () => Promise.reject(new TypeError("discarded"));
  assert.deepEqual(await tapEach(), addresses);
});

test("an app that opens at its start is told of the tapped message", async () => {
  const posted = [];
  for (const url of ["https://chat.example/", PUSHED.navigate]) {
    const launched = { url, postMessage: (data) => posted.push([url, data]) };
    const { push, tap } = startWorker({ launched });
    await push(PUSHED).then(tap);
  }
  assert.deepEqual(posted, [["https://chat.example/", "#message=1"]]);
});

test("a closed page says that the browser has ended its subscription", async () => {
  const { shown, fire } = startWorker();
  await fire("pushsubscriptionchange");
  assert.match(shown[0].body, /Open the chat to renew/);
});

test("a test takes no earlier result for its own, even if the clock goes back", () => {
  const before = { sinceMs: 1n, testMs: 0n, acceptedMs: 5n, shownMs: 5n, rejection: 0 };
  const after = (fields) => progressOf(before, { ...before, ...fields });
  assert.equal(after({ testMs: 6n, rejection: 403 }), "sending");
  assert.equal(after({ rejection: 403 }), "rejected");
  assert.equal(after({ acceptedMs: 4n }), "accepted");
  assert.equal(after({ acceptedMs: 4n, shownMs: 4n }), "shown");
  assert.equal(after({ sinceMs: 7n, shownMs: 0n }), "gone");
});

test("a login link is found in the text around it", () => {
  const origin = "https://chat.example:8443";
  for (const [text, fragment] of [
    [`Open <${origin}/#invite=abcde-fghij>.`, "#invite=abcde-fghij"],
    [`${origin}/#invite=abcde. See you`, "#invite=abcde"],
    [`${origin}/#invite=abcde\n\nSee you`, "#invite=abcde"],
    [` ${origin}/#device=a_b\r\n c-\n`, "#device=a_bc-"],
    [`${origin}/join#welcome=ann.lee/abcde/[::1]:7101`, "#welcome=ann.lee/abcde"],
  ])
    assert.deepEqual(findLoginLink(text), { origin, fragment });
  for (const text of ["", origin, `${origin}/#message=1`, "my#invite=password"])
    assert.equal(findLoginLink(text), undefined);
});
