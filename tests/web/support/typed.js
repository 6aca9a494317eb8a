// Watches what becomes of a sentence that is typed into the page.

import assert from "node:assert/strict";
import { becomes, eventually } from "./wait.js";

/** Runs in the page: records the frames that would change something in the cluster. */
async function recordChanges({ Connection: { prototype }, load }) {
  const device = String((await load("device")).id);
  const { send } = prototype;
  const numbers = new Set();
  window.changes = [];
  prototype.send = function (frame) {
    for (const { firstNumber, conversation, bodies } of frame.send?.runs ?? []) {
      const [{ data, refersTo }] = bodies;
      const text = new TextDecoder().decode(data);
      if (!numbers.has(firstNumber))
        window.changes.push({ text, to: String(conversation), refers: Boolean(refersTo) });
      numbers.add(firstNumber);
    }
    const { setAttribute, revoke, changeRoom } = frame;
    const mark = setAttribute?.attribute.unreadMark;
    // Reading ends an unread mark, and the dialog for a phone revokes its unused link when it
    // closes.
    if ((mark ? mark.first : setAttribute) || String(revoke?.device) === device || changeRoom)
      window.changes.push(Object.keys(frame)[0]);
    send.call(this, frame);
  };
}

/** Runs in the page: counts the work that an action has begun and that may yet change the screen. */
function countPending({ Chat, Client }) {
  window.pending = 0;
  const track = (owner, name, endOf = (result) => result) => {
    const run = owner[name];
    owner[name] = function (...values) {
      const result = run.apply(this, values);
      window.pending++;
      Promise.allSettled([endOf(result)]).then(() => window.pending--);
      return result;
    };
  };
  track(Client.prototype, "request");
  track(Chat.prototype, "write");
  track(Chat.prototype, "close");
  track(history, "back", () => new Promise((resolve) => addEventListener("popstate", resolve)));
}

export async function watch(tab) {
  await tab.evaluateWith(["model/chat.js", "client/client.js"], countPending);
  await settled(tab);
  await tab.evaluateWith(["protocol/connection.js", "client/storage.js"], recordChanges);
}

/** Runs in the page. */
async function look({ loadOutbox }) {
  const wasPending = window.pending > 0;
  const outbox = await loadOutbox();
  const isPending = wasPending || window.pending > 0 || outbox.some(({ failure }) => !failure);
  await new Promise(requestAnimationFrame);
  const dialog = [...document.querySelectorAll("dialog[open]")].at(-1);
  const panes = document.querySelectorAll(
    ".conversation:not([inert]):has(.composer:not([hidden]))",
  );
  const inputs = [...panes].map((pane) => ({
    value: pane.querySelector("textarea").value,
    refers: pane.matches(".thread, :has(.extra)"),
    hasFocus: pane.contains(document.activeElement),
  }));
  return {
    address: location.hash,
    title: [...document.querySelectorAll("main h1")].at(-1).textContent,
    dialog: dialog?.ariaLabel,
    isBusy: isPending || window.pending > 0 || Boolean(dialog?.ariaBusy),
    inputs,
    fields: [
      ...(dialog?.querySelectorAll("input:not([type=checkbox]), .person-chip") ?? inputs),
    ].map((field) => field.value ?? field.textContent),
    changes: window.changes,
  };
}

const stateOf = (tab) => tab.evaluateWith(["client/storage.js"], look);

/** Waits until all that the user has done has reached the servers and the screen. */
export const settled = (tab) =>
  eventually(async () => {
    const state = await stateOf(tab);
    assert(!state.isBusy);
    return state;
  });

/** Ends a sentence with Enter, and checks what has become of it. Returns the changes it has made. */
export async function check(tab, before, sentence) {
  const holder = ({ fields }) => fields.findIndex((value) => value.includes(sentence));
  const typed = await stateOf(tab);
  const at = holder(typed);
  assert(at >= 0, `the fields have ${JSON.stringify(typed.fields)}`);
  await tab.keys(tab.page.viewport().hasTouch && !typed.dialog ? "Control-Enter" : "Enter");
  const isSent = !before.dialog && before.inputs.length > 0;
  if (isSent) await becomes(async () => holder(await stateOf(tab)), -1);
  const after = await settled(tab);
  const changes = after.changes.slice(before.changes.length);
  assert.equal(after.address, before.address);
  if (isSent) {
    const to = /room-(\d+)/.exec(before.address)?.[1] ?? changes[0]?.to;
    const [text, { refers }] = [typed.fields[at], before.inputs[at]];
    assert(!before.inputs[1 - at]?.hasFocus, "the sentence has gone to the other input");
    assert.deepEqual(typed.fields.with(at, text.replace(sentence, "")), before.fields);
    assert.deepEqual(changes, [{ text, to, refers }]);
    if (!refers) await becomes(async () => (await tab.messages()).includes(text), true);
  } else {
    assert.deepEqual(changes, []);
    assert(holder(after) >= 0, "the sentence is gone");
    await tab.keys("Control-a", "Backspace");
  }
  return changes;
}
