// Running a room, exporting it and adding a phone need no terminal.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import jsQR from "jsqr";
import { PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { forSeeds } from "./support/seeds.js";
import { becomes, eventually } from "./support/wait.js";

/** Random texts consist of these, so that they are full of markup and of attacks on terminals. */
const PIECES = [
  ...'*_`[]<>~$&#-+=|:\\"\t ',
  ...["word", "é", "日本", "1.", "www.", "&lt;", "   ", "``", "/me ", " 👩‍💻 ", "<script>", "$&"],
  ...["\x1b[31m", "\x1b[2J", "\x7f", "\x9b", "\u202e", "\u200b", `a${"\u0301".repeat(12)}`],
  " https://a.example/~b/_c?d=e&f;g ",
];
const LAYOUTS = [
  "two\n\n# lines\r\n1. more\n2023-11-14T22:13:20.001Z bob: forged",
  "do\n```sh\nls\t*\n```\nspec:\n  url: http://b.example\n```no language\nx\n```\nend\n ```",
  "steps\n1. stop *\n2. # go\n- a\n- b\n+ c\n| x  | y |\n|:-|--|\n| 1 | <2 |\n| 3 |\nend",
];
const EVENT = /^(\S+ \[server n|- \S+ \*chat server |{"at":"[^"]*","event").*\n/gm;

/** Waits for the dialog first, since a command opens it only after a while. */
async function answer(tab, name) {
  await tab.press(name, "dialog.small:last-of-type");
}

async function manage(tab, member, change) {
  await tab.press(`manage ${member}`);
  await tab.press(change);
}

const roleOf = (tab, name) => () => tab.text(`.members [name="${name}"] .role`);
const isOn = (tab, key) => becomes(() => tab.count(`[name=${key}][aria-checked=true]`), 1);
const names = (tab, selector) => tab.page.$$eval(selector, (all) => all.map(({ name }) => name));

/** Reads the code from a screenshot, as a camera would. */
async function scan(tab, path) {
  await tab.page.waitForSelector(".qr");
  await tab.page.screenshot({ path });
  const greys = async (png) => {
    const bytes = Uint8Array.from(atob(png), (c) => c.charCodeAt(0));
    const { x, y, width, height } = document.querySelector(".qr").getBoundingClientRect();
    const context = new OffscreenCanvas(width, height).getContext("2d");
    context.drawImage(await createImageBitmap(new Blob([bytes])), -Math.round(x), -Math.round(y));
    const { data } = context.getImageData(0, 0, width, height);
    return { width, height, levels: data.filter((_, at) => at % 4 === 0).join() };
  };
  const { width, height, levels } = await tab.page.evaluate(greys, fs.readFileSync(path, "base64"));
  const pixels = Uint8ClampedArray.from(levels.split(",").flatMap((n) => [n, n, n, 255]));
  return jsQR(pixels, width, height, { inversionAttempts: "dontInvert" }).data;
}

async function runRoom({ cluster, alice }) {
  await alice.press("people");
  await becomes(roleOf(alice, "bob"), "owner");
  assert.deepEqual(await names(alice, "[role=tab], [name^=manage]"), ["About", "Members"]);
  await cluster.run(["rooms", "role", "ops", "alice", "owner"]);
  await manage(alice, "user1", "moderator");
  await becomes(roleOf(alice, "user1"), "moderator");
  await manage(alice, "user2", "remove");
  await alice.fill("reason", "too *loud*");
  await alice.keys("Enter");
  await becomes(() => alice.count("dialog.small, .members [name=user2]"), 0);
  await manage(alice, "user3", "ban");
  await answer(alice, "Ban");
  await becomes(roleOf(alice, "user3"), "banned");
  await inspect(alice, "members");
  await manage(alice, "user3", "unban");
  await becomes(() => alice.count(".members [name=user3]"), 0);

  await alice.page.focus("[name=Members]");
  await alice.keys("ArrowRight", "Tab", "Tab", "Tab", "Tab", " ");
  await isOn(alice, "moderated");
  await alice.press("openMentions");
  await alice.press("openTopic");
  await isOn(alice, "openMentions");
  await isOn(alice, "openTopic");
  await inspect(alice, "settings");
  await alice.press("Members");
  await manage(alice, "user4", "voice");
  await becomes(roleOf(alice, "user4"), "may write");
}

async function changeTogether({ cluster, alice }) {
  const setTopic = async (topic) => {
    await cluster.run(["rooms", "set", "ops", "--topic", topic]);
    await becomes(() => alice.text("main header"), new RegExp(topic));
  };
  await alice.press("people");
  await manage(alice, "user5", "remove");
  await cluster.run(["rooms", "role", "ops", "user5", "banned"]);
  await becomes(roleOf(alice, "user5"), "banned");
  await answer(alice, "Remove");
  await becomes(() => alice.text("dialog .problem"), /has just changed/);
  await answer(alice, "close");

  await alice.press("Settings");
  await alice.press("private");
  await setTopic("hunter2");
  await answer(alice, "Make private");
  await becomes(() => alice.text("dialog .problem"), /changed/);
  assert.equal(await alice.count("[name=private][aria-checked=false]"), 1);
  await alice.press("private");
  await answer(alice, "Make private");
  await isOn(alice, "private");
  await alice.press("Review earlier topics");
  await alice.click("[name^='delete ']");
  await answer(alice, "Delete");
  await eventually(async () => assert.doesNotMatch(await alice.text("body"), /hunter2/));
  await alice.press("close");

  await alice.press("About");
  await alice.press("Edit the topic");
  await alice.fill("topic", "SEV1 call: https://meet.example/ops");
  await setTopic("theirs");
  await alice.keys("Enter");
  await becomes(() => alice.text("dialog .problem"), /“theirs”/);
  await alice.keys("Enter");
  await becomes(() => alice.count("dialog.small"), 0);
  await alice.page.waitForSelector("dialog a[href='https://meet.example/ops']");
  await inspect(alice, "about");
}

async function writeHistory({ cluster, alice }) {
  const send = (...rest) => cluster.send("bob", "#ops", ...rest);
  const texts = [];
  await forSeeds(300, (below) => {
    texts.push(`${Array.from({ length: 12 }, () => PIECES[below(PIECES.length)]).join("")}x`);
  });
  await send(texts);
  const [first] = await send([LAYOUTS[0]], "--whole");
  await send([LAYOUTS[1]], "--whole", "--reply-to", first.id);
  await send([LAYOUTS[2]], "--whole");
  await send(["a log"], "--file", "-", "--name", "db_1.log", "--caption", "see this");
  await send([`${"🔥".repeat(70)} edited`], "--edit", first.id);
  await send(["👍"], "--react", first.id);
  await alice.say("a secret");
  await becomes(async () => (await alice.messages()).at(-1), "a secret");
  await alice.insert("/delete");
  await alice.keys("Enter");
  await answer(alice, "Delete");
  await eventually(async () => assert.doesNotMatch(await alice.text("main"), /a secret/));
  for (const [command, pins] of [
    ["/pin", 1],
    ["/pin 2", 2],
    ["/pin 3", 3],
    ["/unpin 2", 2],
  ]) {
    await alice.say(command);
    await becomes(() => alice.text("header [name=pin]"), new RegExp(`${pins}$`));
  }
}

async function compareExports({ cluster, alice }) {
  const compare = async (title, format, ...options) => {
    await alice.page.waitForSelector(".export-status strong");
    const file = cluster.file(`saved/${await alice.text(".export-status strong")}`);
    const lines = (text) =>
      text
        .replace(EVENT, "")
        .replace(/^From .*/m, "")
        .split("\n");
    const expected = await cluster.as("alice", ["export", title, "--format", format, ...options]);
    await eventually(() => assert(fs.statSync(file).size > 0));
    await becomes(() => lines(fs.readFileSync(file, "utf8")), lines(expected));
    if (format === "json") await inspect(alice, "export");
    await alice.press("close");
  };
  await writeHistory({ cluster, alice });
  const acknowledge = async (to) => {
    await cluster.send("bob", to, ["[!urgent] @alice db1 is down"]);
    await alice.press("Acknowledge", ".urgent-bar");
    await becomes(() => alice.text(".urgent-bar"), "");
  };
  await acknowledge("#ops");
  for (const [format, file] of Object.entries({
    markdown: "a.md",
    text: "a.txt",
    json: "a.json",
  })) {
    await alice.say(`/export ${file}`);
    await compare("#ops", format);
  }
  const [question] = await cluster.send("bob", "alice", ["/me asks"]);
  await acknowledge("alice");
  await alice.say("/msg bob an answer");
  await becomes(async () => (await alice.messages()).at(-1), "an answer");
  await alice.press("menu", "main header");
  await alice.press("Export…");
  await alice.keys("Tab", "ArrowDown", "Tab", "Tab", "Enter");
  await compare("bob", "markdown", "--since", "2h");

  await alice.say("/export ");
  await alice.page.waitForSelector("[name=range]");
  await alice.page.evaluate(() => {
    const { range, until } = document.querySelector("dialog form").elements;
    const now = new Date();
    range.value = "chosen";
    until.value = new Date(now - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
  });
  await alice.press("Export");
  await becomes(() => alice.text(".export-status p"), /^4 messages/);
  await cluster.send("bob", "alice", [], "--delete", question.id);
  await eventually(async () => assert.doesNotMatch(await alice.text("main"), /asks/));
  await alice.press("Save again");
  await becomes(() => alice.text("dialog .problem"), /just been deleted/);
  await alice.press("close");
  await alice.goTo("#ops");
}

async function muteRoom({ cluster, alice }) {
  // The history for the export has scrolled past unseen, and contains a mention.
  await alice.say("/read");
  await becomes(() => alice.count('nav [name="#ops"].unread'), 0);
  await alice.say("/mute 2h");
  await alice.goTo("bob");
  await becomes(() => alice.count(".entry.muted"), 1);
  await cluster.send("bob", "#ops", ["@alice look"]);
  await alice.page.goto(cluster.url(1));
  await alice.server();
  assert.notEqual(await alice.text("main h1"), "#ops");
  await alice.goTo("bob");
  await cluster.send("bob", "alice", ["later"]);
  await becomes(async () => (await alice.messages()).at(-1), "later");
  await alice.say("/read");
  await becomes(() => alice.page.title(), /^bob/);
  await alice.say("/mute #ops off");
  await becomes(() => alice.page.title(), /^\(1\)/);
  await alice.goTo("#ops");
}

async function addPhone({ cluster, alice }, t) {
  const unused = async () =>
    (await alice.texts(".entries li")).filter((one) => /Never used/.test(one));
  await alice.press("account");
  await alice.press("Add your phone");
  const first = await scan(alice, cluster.file("code.png"));
  await alice.press("New code");
  await alice.page.waitForSelector(".qr");
  assert.match(await alice.text(".pairing"), /A phone cannot reach 127.*Valid for \d+:\d\d/);
  await inspect(alice, "phone");
  const link = await scan(alice, cluster.file("code.png"));
  assert.notEqual(link, first);
  const phone = await Tab.open(t, await profile(t), link, { viewport: PHONE });
  await phone.press("submit");
  await becomes(() => phone.text(".account"), /alice/);
  await becomes(() => alice.text(".pairing"), /Your phone is logged in/);
  await alice.press("Done");
  await becomes(() => alice.text(".entries"), /Last login/);
  await becomes(unused, []);
}

async function endRoom({ cluster, alice }) {
  await alice.press("people");
  await alice.press("Settings");
  await alice.press("Rename this room");
  await alice.fill("name", "Done");
  await alice.keys("Enter");
  await becomes(() => alice.text("dialog h2"), "#done");
  await alice.press("archived");
  await answer(alice, "Archive");
  await isOn(alice, "archived");
  await cluster.run(["rooms", "role", "done", "alice", "moderator"]);
  await becomes(() => names(alice, "[role=switch]"), ["openTopic"]);
  await cluster.run(["rooms", "role", "done", "alice", "none"]);
  await becomes(() => alice.count("dialog"), 0);
}

async function exportCopy({ cluster, alice }) {
  await cluster.send("bob", "alice", ["never opened"]);
  await becomes(() => alice.storedOf(["never opened"]), ["never opened"]);
  await alice.page.reload();
  await alice.press("Options of bob");
  await alice.press("Export…");
  await cluster.kill(1);
  await becomes(() => alice.text(".banner"), /offline cache/);
  await alice.press("Export");
  await becomes(() => alice.text(".export-status strong"), /-incomplete\.md$/);
  const file = cluster.file(`saved/${await alice.text(".export-status strong")}`);
  await becomes(() => fs.readFileSync(file, "utf8"), /No server answered.*never opened/s);
}

test("without a terminal", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const downloadBehavior = { policy: "allow", downloadPath: cluster.file("saved") };
  const context = await profile(t, { downloadBehavior });
  // Servers push no roles in a room of this size.
  const users = Array.from({ length: 24 }, (_, n) => `user${n}`);
  fs.writeFileSync(cluster.file("users.csv"), ["user", ...users].join("\n"));
  await cluster.run(["user", "import", "users.csv"]);
  const alice = await Tab.join(t, cluster, "alice", { context });
  for (const [name, check] of Object.entries({
    "an owner changes roles and settings, also by keyboard": runRoom,
    "no change overwrites another one unseen": changeTogether,
    "an export equals that of the command line": compareExports,
    "a muted room stays so, and the next visit does not begin in it": muteRoom,
    "a phone logs in by the code, and an unused link is withdrawn": addPhone,
    "the dialog follows the room's name and the user's role": endRoom,
    "without a server, the saved copy is exported": exportCopy,
  })) {
    await t.test(name, (t) => check({ cluster, alice }, t));
    await alice.call("ui/dialogs/dialog.js", "closeDialogs");
  }
});
