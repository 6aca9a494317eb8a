// Whatever came before, a typed or pasted sentence goes whole into a field, and does nothing else.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { DESKTOP, IS_WEBKIT, ONLY_CHROMIUM, PHONE, Tab } from "./support/browser.js";
import { middleOf } from "./support/click.js";
import { Cluster } from "./support/cluster.js";
import { chart } from "./support/pictures.js";
import { forSeeds } from "./support/seeds.js";
import { check, settled, watch } from "./support/typed.js";
import { becomes } from "./support/wait.js";

const ROUNDS = 40;
const SENTENCES = [
  "please do not restart db1",
  "restart db1",
  "db1 is up",
  "e d",
  "yes ok",
  "+1 to it",
];
const KEYS = [
  "Shift-ArrowUp",
  "ArrowDown",
  "ArrowLeft",
  "ArrowRight",
  "Escape",
  "PageUp",
  "Alt-ArrowDown",
  "Control-k",
  "Control-Shift-F",
  "Alt-r",
  "Alt-d",
  "Alt-t",
  "F9",
];
const AREAS = ["nav", "header, .pin", ".rows", ".actions", ".composer, .closed"];
/**
 * These end the walk, leave the page, or lead to fields whose purpose is to change something. The
 * bell makes a sentence a command, which urgent.test.js follows.
 */
const AVOIDED = `a, select, input, [name^="Log"], [name^=Leave], [name^=rename i], [name="Edit the topic"], [name=attach], [name=file], [name=Save], [name=urgent], .offer *`;

/** Runs in the page: the middles of the uncovered things that can be clicked. */
function pointsIn(area, avoided) {
  const scope = document.querySelector("dialog[open]") ? "dialog" : `:is(${area})`;
  const all = document.querySelectorAll(
    `${scope} :is(button, [role=option], .text, h1, h2, textarea):not(${avoided})`,
  );
  return [...all].flatMap((element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    const [x, y] = [left + width / 2, top + height / 2];
    const name = element.getAttribute("name") ?? element.textContent;
    // In that dialog, a sentence is the name of the room, and Enter creates it.
    if (name.includes("New room")) return [];
    return element.contains(document.elementFromPoint(x, y)) ? { x, y, name } : [];
  });
}

/** Pastes as the browser's menu does, without a key. */
const paste = (tab, text, fileName) =>
  tab.page.evaluate(
    (text, fileName) => {
      const clipboardData = new DataTransfer();
      if (fileName) clipboardData.items.add(new File([text], fileName));
      else clipboardData.setData("text/plain", text);
      const event = Object.assign(new Event("paste", { bubbles: true, cancelable: true }), {
        clipboardData,
      });
      if (document.activeElement.dispatchEvent(event))
        document.execCommand("insertText", false, text);
    },
    text,
    fileName,
  );

async function furnish(t, viewport) {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice", { viewport });
  await cluster.run(["rooms", "role", "ops", "alice", "moderator"]);
  for (const room of ["dev", "old"]) await cluster.run(["rooms", "add", room, "--owner", "alice"]);
  await cluster.run(["rooms", "archive", "old"]);
  fs.writeFileSync(cluster.file("chart.png"), await chart(alice));
  const [{ id }] = await cluster.send(
    "bob",
    "#ops",
    [],
    "--file",
    "chart.png",
    "--caption",
    "the load",
  );
  await cluster.send("bob", "#ops", ["👀"], "--react", id);
  await alice.act("the load", "p");
  await alice.say("failover done");
  await becomes(() => alice.count(".pin button, .picture img"), 2);
  await watch(alice);
  return { cluster, alice };
}

/** Takes one random step, and returns its description. */
async function step(cluster, tab, random) {
  const pick = (list) => list[random(list.length)];
  const { page } = tab;
  const click = async (area) => {
    const point = pick(await page.evaluate(pointsIn, area, AVOIDED));
    if (point && page.viewport().hasTouch) await page.touchscreen.tap(point.x, point.y);
    else if (point) await page.mouse.click(point.x, point.y);
    return `click ${point?.name}`;
  };
  const keys = async (...names) => {
    // In a draft, this key selects text, which the sentence would rightly replace.
    const hasDraft = await page.evaluate(() =>
      [...document.querySelectorAll("textarea")].some(({ value }) => value),
    );
    const pressed = names.filter((name) => !hasDraft || name !== "Shift-ArrowUp");
    await tab.keys(...pressed);
    return pressed.join(" ");
  };
  return pick([
    () => click(pick(AREAS)),
    () => click(pick(AREAS)),
    () => click("header"),
    async () => {
      const first = await click(".rows");
      await settled(tab);
      return `${first}, ${await click(".actions")}`;
    },
    () => keys(pick(KEYS)),
    async () =>
      (await tab.count("dialog[open]"))
        ? keys("Escape")
        : keys("Shift-ArrowUp", pick(["Tab", "Shift-Tab", ...KEYS])),
    () => cluster.send("bob", pick(["#ops", "alice"]), ["@alice news"]).then(() => "a message"),
  ])();
}

for (const viewport of [DESKTOP, PHONE]) {
  test(
    `after random steps at ${viewport.width} px, a sentence is sent whole or stands in a field`,
    IS_WEBKIT && viewport === DESKTOP ? {} : ONLY_CHROMIUM,
    (t) =>
      forSeeds(1, async (random) => {
        const { cluster, alice } = await furnish(t, viewport);
        const views = new Set();
        for (let round = 0; round < ROUNDS; round++) {
          const steps = [];
          let before;
          await becomes(async () => {
            if (await alice.count("dialog[open]")) await alice.keys("Escape");
            return alice.text("dialog[open] h2");
          }, "");
          if (random(3) === 0) await alice.goTo("#ops");
          for (let left = 1 + random(3); left > 0; left--) {
            steps.push(await step(cluster, alice, random));
            before = await settled(alice);
          }
          views.add(before.dialog ? `[${before.dialog}]` : before.title);
          const sentence = `${SENTENCES[random(SENTENCES.length)]} ${round}`;
          await (random(4) === 0 ? paste(alice, sentence) : alice.page.keyboard.type(sentence));
          await check(alice, before, sentence).catch((cause) => {
            throw new Error(`"${sentence}" after: ${steps.join(", ")}`, { cause });
          });
        }
        t.diagnostic(`typed in ${[...views].join(", ")}`);
        await Promise.all([alice.close(), cluster.kill(1)]);
      }),
  );
}

test("a sentence changes nothing in any dialog, and a selection acts only on request", async (t) => {
  const { cluster, alice } = await furnish(t, DESKTOP);
  const { keyboard } = alice.page;
  // So many system messages get a button that unfolds them.
  for (let topic = 0; topic < 7; topic++)
    await cluster.run(["rooms", "set", "ops", "--topic", `topic ${topic}`]);
  const ways = [
    ...["picture", "people", "search", "find", "account", "reaction 👀", "fold"].map(
      (name) => () => alice.press(name),
    ),
    () => alice.press("pin", "header"),
    () => alice.act("the load", "+"),
    () => alice.act("the load", "d"),
    () => alice.keys("Shift-ArrowUp"),
  ];
  const write = async (sentence) => {
    const before = await settled(alice);
    await keyboard.type(sentence);
    return (await check(alice, before, sentence)).map(({ refers }) => refers);
  };
  for (const [index, open] of ways.entries()) {
    await open();
    await write(`restart db${index}`);
    await alice.keys("Escape");
  }

  await alice.keys("Shift-ArrowUp", "Alt-e");
  assert.equal(await alice.input(), "restart db10");
  await alice.keys("Escape", "Shift-ArrowUp", "ArrowLeft", "Enter", "End", "Enter", "Tab", " ");
  await becomes(
    () => cluster.storedTexts("alice"),
    ["failover done", "restart db5", "restart db6"],
  );

  await alice.press("search");
  await alice.keys("Escape", "Enter", " ");
  assert.deepEqual([await alice.count("dialog[open]"), await alice.input()], [0, " "]);
  await alice.keys("Backspace");

  await t.test("in a thread, it is a reply until the thread is closed", async () => {
    await alice.act("failover done", "t");
    assert.deepEqual(await write("r 1"), [true]);
    await alice.click(".thread .text");
    assert.deepEqual(await write("r 2"), [true]);
    await alice.click("textarea");
    assert.deepEqual(await write("m 1"), [false]);
    await alice.press("replies");
    assert.deepEqual(await write("r 3"), [true]);
    await alice.keys("Escape");
    assert.deepEqual(await write("m 2"), [false]);

    await alice.evaluateWith(["parts.js"], ({ rarePart }) => {
      const { exports } = rarePart;
      rarePart.exports = undefined;
      window.arrive = () => Object.assign(rarePart, { exports }).onChange();
      history.forward();
    });
    await becomes(async () => (await settled(alice)).address, /thread/);
    await keyboard.type("m");
    await alice.page.evaluate(() => window.arrive());
    assert.deepEqual(await write(" 3"), [false], "a thread that loads late splits no sentence");
  });

  await t.test("keys may come before the browser has gone back", async () => {
    const withSlowBack = async (...keys) => {
      await alice.page.evaluate(() => {
        const { back } = history;
        history.back = () => (window.goOn = () => (history.back = back).call(history));
        window.goOn = undefined;
      });
      await alice.keys("Escape");
      await alice.page.waitForFunction(() => Boolean(window.goOn));
      await alice.keys(...keys);
      await alice.page.evaluate(() => window.goOn());
      return settled(alice);
    };
    const { address } = await settled(alice);
    await alice.press("replies");
    const searching = await withSlowBack("Control-k", "d");
    assert.deepEqual([searching.address, searching.fields], [address, ["d"]]);
    await alice.keys("Escape");
    for (const name of ["replies", "picture"]) {
      await alice.press(name);
      const moved = await withSlowBack("Control-k", ..."dev", "Enter");
      assert.equal(moved.title, "#dev");
      assert.notEqual(moved.address, address);
      await alice.page.evaluate(() => history.back());
      assert.equal((await settled(alice)).address, address);
    }
  });

  await t.test("it is kept after the items of menus", async () => {
    await cluster.send("bob", "alice", ["hello"]);
    const writeAfter = async (sent, ...names) => {
      for (const name of names) await alice.press(name);
      assert.equal((await write("y z")).length, sent, String(names));
      await alice.keys("Escape");
    };
    await writeAfter(0, "account", "Add your phone");
    await writeAfter(0, "menu");
    await writeAfter(0, "menu", "Export…");
    await writeAfter(1, "menu", "Mark as unread");
    await alice.press("bob");
    // The menu has this item only once the message has loaded and was read.
    await becomes(() => alice.messages(), ["hello"]);
    await becomes(() => alice.count('nav [name="bob"].unread'), 0);
    await writeAfter(0, "menu", "Take off the list");
    await alice.press("#ops");
    await alice.press("menu");
    await alice.keys("End", "Enter");
    await becomes(() => alice.text("dialog[open] h2"), "Leave #ops?");
    assert.deepEqual(await write("y"), []);
  });

  await alice.press("people");
  await paste(alice, "a line", "db1.log");
  await becomes(() => alice.text(".extras"), /db1\.log/);
  assert.equal(await alice.count("dialog[open]"), 0);
});

test("the switcher opens what was typed, and hands on what is typed next", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const alice = await Tab.join(t, cluster, "alice");
  const { keyboard } = alice.page;
  for (const name of ["dan", "daniela"]) await cluster.send(name, "alice", ["hello"]);
  await cluster.run(["rooms", "add", "security", "--owner", "bob"]);
  await becomes(() => alice.count(".badge"), 2);
  const shows = (...expected) =>
    becomes(async () => [await alice.text("main h1"), await alice.input()], expected);

  await alice.keys("Control-k");
  await keyboard.type("da");
  await cluster.send("dan", "alice", ["again"]);
  await becomes(() => alice.text("[name=dan] .badge"), "2");
  assert.equal(await alice.text("[aria-selected=true] .name"), "daniela");
  await keyboard.type("n\nfor dan");
  await shows("dan", "for dan");

  await alice.keys("Control-k");
  await alice.fill("find", "secur");
  await becomes(() => alice.text("[aria-selected=true] .name"), "security");
  cluster.signal(1, "SIGSTOP");
  await keyboard.type("\nno");
  cluster.signal(1, "SIGCONT");
  await keyboard.type(" restart");
  await shows("#security", "no restart");

  await alice.keys("Control-k");
  await keyboard.type("incident-42");
  await alice.click("[role=option]:last-child");
  await becomes(() => alice.page.$eval("dialog [name=name]", ({ value }) => value), "incident-42");
});

test(
  "a click beside a dialog closes it, unless it ends a double click",
  ONLY_CHROMIUM,
  async (t) => {
    const alice = await Tab.join(t, await Cluster.start(t, { size: 1 }), "alice");
    const point = await alice.page.evaluate(middleOf, "[name=account]");
    await alice.page.mouse.click(...point, { count: 2 });
    assert.equal(await alice.count("dialog[open]"), 1);
    await alice.page.mouse.click(...point);
    assert.equal(await alice.count("dialog[open]"), 0);
  },
);

test("shortcuts work with non-Latin layouts, and AltGr is no shortcut", async (t) => {
  const alice = await Tab.join(t, await Cluster.start(t, { size: 1 }), "alice");
  const press = (key, code, more) =>
    alice.page.evaluate(
      (init) => void document.activeElement.dispatchEvent(new KeyboardEvent("keydown", init)),
      { key, code, bubbles: true, cancelable: true, ...more },
    );
  await alice.say("привет");
  await becomes(() => alice.messages(), ["привет"]);
  await alice.keys("Shift-ArrowUp");
  await press("у", "KeyE", { altKey: true });
  assert.equal(await alice.input(), "привет");
  await alice.page.$eval("textarea", (input) => input.select());
  await press("נ", "KeyB", { ctrlKey: true });
  assert.equal(await alice.input(), "**привет**");
  await press("ł", "KeyK", { ctrlKey: true, altKey: true });
  await press("t", "KeyK", { ctrlKey: true });
  assert.equal(await alice.count("dialog[open]"), 0);
  await press("л", "KeyK", { ctrlKey: true });
  assert.equal(await alice.text("dialog[open] h2"), "Find a room or person");
  await alice.keys("Escape");
  await press("А", "KeyF", { ctrlKey: true, shiftKey: true });
  await alice.page.waitForSelector("input[name=search]");
});
