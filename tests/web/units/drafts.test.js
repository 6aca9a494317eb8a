// Drafts in tabs that hear of each other late or never, on a disk that fails.

import { disk } from "../support/fake-browser.js";
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import * as storage from "../../../assets/web/app/client/storage.js";
import { DraftStore } from "../../../assets/web/app/model/draft-store.js";
import { Draft } from "../../../assets/web/app/model/draft.js";
import { userKey } from "../../../assets/web/app/protocol/bytes.js";
import { forSeeds } from "../support/seeds.js";

const account = { user: { cluster: Uint8Array.of(1), number: 1n } };
const USER = userKey(account.user);
const PLACE = "room-1";

async function openTab() {
  const store = new DraftStore(USER);
  await store.load();
  const drafts = store.of(PLACE);
  drafts.resume();
  const send = () => {
    const draft = drafts.submit(false);
    const write = (change) => storage.addToOutbox(USER, draft.bodies(draft.text), change);
    return drafts.send(draft, write).catch(() => drafts.restore(draft));
  };
  return { store, drafts, send };
}

const sentTexts = async () => (await storage.loadOutbox()).map(({ text }) => text);

test("an edit of 0.3.0 is sent by one of two tabs, and the draft behind it returns", async () => {
  await storage.forgetUser({ account });
  const subject = { mode: "edit", id: { number: 7n }, label: "ann", before: "half a sentence" };
  await storage.changeDrafts(USER, { put: [[PLACE, { text: "corrected", subject }]] });
  const tabs = [await openTab(), await openTab()];
  await Promise.all(tabs.map(({ send }) => send()));
  const sent = (await storage.loadOutbox()).map(({ text, refersTo }) => [text, refersTo]);
  assert.deepEqual(sent, [["corrected", subject.id]]);
  assert.equal((await openTab()).drafts.current.text, "half a sentence");
});

test("no typed word is lost, and no draft is sent twice", () =>
  forSeeds(30, async (draw) => {
    await storage.forgetUser({ account });
    const tabs = [await openTab(), await openTab()];
    const words = [];
    disk.fails = () => draw(12) === 0;
    for (let step = 0; step < 60; step++) {
      const { store, drafts, send } = tabs[draw(2)];
      const action = draw(5);
      if (action < 2) {
        words.push(`<${step}>`);
        drafts.change({ text: drafts.current.text + words.at(-1) });
      } else if (action === 2) {
        if (drafts.current.text) void send();
      } else {
        void store.load().then(() => drafts.resume());
      }
      for (let turns = draw(12); turns > 0; turns--) await setImmediate();
    }
    disk.fails = () => false;
    for (const { store } of [...tabs, ...tabs]) await store.load();

    const sent = await sentTexts();
    assert.equal(new Set(sent).size, sent.length, String(sent));
    const unsaved = tabs.flatMap(({ drafts }) => drafts.all).filter((draft) => !draft.isStored);
    const kept = [...unsaved, ...(await openTab()).drafts.all].map(({ text }) => text);
    for (const text of kept) assert(!sent.includes(text), `${text} could be sent again`);
    for (const word of words) assert([...sent, ...kept].join().includes(word), `${word} is lost`);
  }));

test("all files of a quoting reply are in its thread", () => {
  const id = { number: 7n };
  const attached = ["a", "b"].map((name) => ({ name, size: 1, source: "chosen", file: { name } }));
  const draft = new Draft({ subject: { mode: "reply", id, label: "ann", before: "" }, attached });
  const targets = draft.bodies("logs").map(({ refersTo, isUnquoted }) => [refersTo, isUnquoted]);
  assert.deepEqual(targets, [
    [id, undefined],
    [id, true],
  ]);
});
