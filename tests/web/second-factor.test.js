// The second factor, notices of new devices, and revocation with descendants.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { Authenticator } from "./support/authenticator.js";
import { DESKTOP, IS_CHROMIUM, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster, passwordOf } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes, eventually } from "./support/wait.js";

const PASSWORD = passwordOf("alice");
/** The first format with the second factor. */
const FORMAT = 8;
const WRONG = /Wrong code/;
const MISMATCH = /does not match the new key/;
const USED = /code was already used/;

async function start(t, size = 1) {
  const cluster = await Cluster.start(t, { size });
  await eventually(async () => {
    const { nodes } = JSON.parse(await cluster.run(["status", "--json"]));
    assert(nodes.every(({ format }) => format.current >= FORMAT));
  });
  return cluster;
}

const setPolicy = (cluster, ...options) => cluster.run(["login-policy", ...options]);

const visit = async (t, url, options) => Tab.open(t, await profile(t), url, options);

const isLoggedIn = (tab, name = "alice") => becomes(() => tab.text(".account"), new RegExp(name));

const asksBeforeLeaving = (tab) =>
  tab.page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));

async function giveCode(tab, code, field = "code") {
  await tab.fill(field, code);
  await tab.keys("Enter");
}

async function saveRecoveryCodes(tab) {
  await tab.page.waitForSelector("dialog[open] .recovery-codes");
  const codes = await tab.texts(".recovery-codes li");
  await tab.press("I have saved them");
  return codes;
}

/** Enrols alice in her account's dialog, and closes that. */
async function enrol(tab, cluster) {
  await tab.press("account");
  await tab.press("Set up a second factor");
  const app = await Authenticator.scan(tab, cluster.file("code.png"));
  await tab.fill("password", PASSWORD);
  await giveCode(tab, await app.next(), "new-code");
  const codes = await saveRecoveryCodes(tab);
  await tab.press("close");
  return { app, codes };
}

/** A new browser that has given alice's password, and is asked for a code. */
async function askedForCode(t, url, options) {
  const tab = await visit(t, url, options);
  await tab.logIn("alice");
  await becomes(() => tab.text("h1"), "Enter your code");
  return tab;
}

/** Collects the console's lines and the requested addresses. */
function watchLeaks() {
  const seen = [];
  const before = (page) => {
    page.on("console", (message) => seen.push(message.text()));
    page.on("request", (request) => seen.push(request.url()));
  };
  const check = async (tab, secrets) => {
    const elsewhere = await tab.page.evaluate(() =>
      JSON.stringify([localStorage, sessionStorage, document.cookie, location.href, history.state]),
    );
    const all = [...seen, elsewhere].join("\n");
    const leaked = secrets.filter((secret) => all.includes(secret));
    assert.deepEqual([...leaked, ...(await tab.storedOf(secrets))], []);
  };
  return { before, check };
}

/** Runs in the page. A socket that has sent `window.deafAfter` receives nothing more. */
function loseAnswers() {
  window.WebSocket = class extends WebSocket {
    #isDeaf = false;

    constructor(url) {
      super(url);
      this.addEventListener("message", (event) => this.#isDeaf && event.stopImmediatePropagation());
    }

    send(bytes) {
      if (window.deafAfter && new TextDecoder().decode(bytes).includes(window.deafAfter)) {
        this.#isDeaf = true;
        window.deafAfter = undefined;
        window.deafSocket = this;
      }
      super.send(bytes);
    }
  };
}

const withLostAnswers = { before: (page) => page.evaluateOnNewDocument(loseAnswers) };
const loseAnswerTo = (tab, text) =>
  tab.page.evaluate((text) => void (window.deafAfter = text), text);

/** Ends the connection that has lost a login's answer, and waits until the login has succeeded. */
async function finishLogin(tab, name) {
  await tab.page.evaluate(() => window.deafSocket.close());
  // A login gives up after some seconds. The user then sends the same code again.
  await eventually(async () => {
    if (await tab.count(".login [name=submit][aria-disabled=false]")) await tab.keys("Enter");
    assert.match(await tab.text(".account"), new RegExp(name));
  });
}

test("a user enrols from the QR code, and then the password alone does not get in", async (t) => {
  const cluster = await start(t);
  const leaks = watchLeaks();
  const downloadBehavior = { policy: "allow", downloadPath: cluster.file("saved") };
  const context = await profile(t, { downloadBehavior });
  const alice = await Tab.join(t, cluster, "alice", { context, before: leaks.before });
  await alice.press("account");
  await alice.press("Set up a second factor");
  const app = await Authenticator.scan(alice, cluster.file("code.png"));
  assert.equal((await alice.text(".factor-key")).replaceAll(" ", ""), app.secret);
  assert.match(await alice.text(".enrolment"), /IRC clients .* need a token .* scripts/);
  await inspect(alice, "factor-setup");
  await alice.fill("password", PASSWORD);
  await giveCode(alice, app.wrong(), "new-code");
  await becomes(() => alice.text("dialog .problem"), MISMATCH);
  await giveCode(alice, await app.next(), "new-code");

  await alice.page.waitForSelector(".recovery-codes");
  await inspect(alice, "recovery-codes");
  await alice.keys("Escape");
  await becomes(() => alice.text(".factor"), /On, with 10 recovery codes left/);
  await inspect(alice, "factor-on");
  await alice.press("close");
  assert(await asksBeforeLeaving(alice));
  await alice.press("Save them now");
  await alice.press("Download");
  const codes = await saveRecoveryCodes(alice);
  assert.equal(new Set(codes).size, 10);
  const file = cluster.file("saved/rustchat-recovery-codes-alice@west.txt");
  await becomes(() => fs.readFileSync(file, "utf8").trim().split("\n").slice(2), codes);
  await becomes(() => alice.text(".security-bar"), "");
  assert(!(await asksBeforeLeaving(alice)));

  const options = { viewport: PHONE, before: leaks.before };
  const phone = await askedForCode(t, cluster.url(1), options);
  assert.equal(await phone.count("[type=password]"), 0);
  assert.equal(await phone.count("[autocomplete=one-time-code]:focus"), 1);
  assert.equal(await phone.text(".problem"), "");
  await inspect(phone, "login-code");
  await giveCode(phone, app.wrong());
  await becomes(() => phone.text(".problem"), WRONG);
  assert.equal((await phone.call("client/storage.js", "load", "device")).token, undefined);
  const code = await app.next();
  await giveCode(phone, code.replace(/.../, "$& "));
  await isLoggedIn(phone);

  const third = await askedForCode(t, cluster.url(1), options);
  await giveCode(third, code);
  await becomes(() => third.text(".problem"), USED);
  if (IS_CHROMIUM) {
    await third.press("Type a recovery code");
    assert.equal(await third.count("[inputmode=text]:focus"), 1);
  }
  await giveCode(third, codes[0]);
  await isLoggedIn(third);
  await alice.press("account");
  await becomes(() => alice.text(".factor"), /9 recovery codes left/);

  // A known device is never asked again.
  await phone.reconnect();
  for (const tab of [alice, phone, third]) await leaks.check(tab, [app.secret, ...codes]);
});

test("a factor is replaced with a recovery code, and then removed", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  await alice.press("back");
  const old = await enrol(alice, cluster);
  await alice.press("account");
  await alice.press("replace-factor");
  const app = await Authenticator.scan(alice, cluster.file("code.png"));
  await inspect(alice, "factor-replace");
  await alice.fill("code", old.codes[0]);
  await alice.fill("password", PASSWORD);
  await giveCode(alice, await app.next(), "new-code");
  const codes = await saveRecoveryCodes(alice);

  await alice.press("remove-factor");
  await alice.fill("password", PASSWORD);
  await giveCode(alice, old.codes[1]);
  await becomes(() => alice.text("dialog .problem"), WRONG);
  await inspect(alice, "factor-remove");
  await giveCode(alice, codes[0]);
  await becomes(() => alice.text(".factor"), /Off\./);
  const other = await visit(t, cluster.url(1));
  await other.logIn("alice");
  await isLoggedIn(other);
});

test("a policy logs nobody out, and new devices enrol as they log in", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await setPolicy(cluster, "--second-factor", "all", "--min-password-length", "20");
  await becomes(() => alice.text(".security-bar"), /requires a second factor/);
  await alice.reconnect();
  await becomes(() => alice.text(".security-bar"), /requires a second factor/);
  await alice.say("still here");
  await becomes(() => alice.messages(), ["still here"]);
  await alice.press("account");
  await alice.press("Add your phone");
  await becomes(() => alice.text("dialog .problem"), /choose “Set up a second factor” first/);
  await alice.press("close");
  await alice.press("close");
  await alice.press("Set it up");
  await alice.page.waitForSelector(".enrolment");
  await alice.press("close");

  const leaks = watchLeaks();
  const carol = await visit(t, `${cluster.url(1)}/#invite=`, { viewport: PHONE, ...leaks });
  await becomes(() => carol.text("small[aria-live]"), "Four unrelated words are hard to guess.");
  await carol.logIn("carol", "plum anchor");
  await becomes(() => carol.text(".problem"), /at least 20 characters/);
  assert.doesNotMatch(await carol.text("form"), /At least 8/);
  await carol.logIn("carol");
  await carol.page.waitForSelector(".enrolment");
  await inspect(carol, "login-enrol");
  const app = await Authenticator.scan(carol, cluster.file("code.png"));
  if (IS_CHROMIUM) assert.equal(await carol.page.$eval(".enrolment a", (a) => a.href), app.uri);
  await giveCode(carol, app.wrong(), "new-code");
  await becomes(() => carol.text(".problem"), MISMATCH);
  await giveCode(carol, await app.next(), "new-code");
  await carol.page.waitForSelector(".recovery-codes");
  await inspect(carol, "recovery-codes");
  const codes = await saveRecoveryCodes(carol);
  await isLoggedIn(carol, "carol");
  await leaks.check(carol, [app.secret, ...codes]);
  await carol.press("account");
  await becomes(() => carol.text(".factor"), /On, .* requires it/);
  assert.equal(await carol.count("[name=remove-factor]"), 0);
  await carol.press("Change password");
  await becomes(() => carol.text("dialog[open] small[aria-live]"), "At least 20 characters.");

  const laptop = await visit(t, cluster.url(1));
  await laptop.logIn("alice");
  const second = await Authenticator.scan(laptop, cluster.file("code.png"));
  assert.equal(await laptop.count("[name=new-code]:focus"), 1);
  await inspect(laptop, "login-enrol");
  await giveCode(laptop, await second.next(), "new-code");
  await saveRecoveryCodes(laptop);
  await becomes(() => laptop.messages(), ["still here"]);
  await becomes(() => alice.text(".security-bar"), /^New device/);
});

test("a password link survives wrong codes, and the user is warned of them", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice");
  const { app, codes } = await enrol(alice, cluster);
  const guesser = await askedForCode(t, cluster.url(1));
  const wrong = app.wrong();
  await eventually(async () => {
    await giveCode(guesser, wrong);
    assert.match(await alice.text(".wrong-codes"), /\d wrong codes.*Change your password/);
  });
  await inspect(alice, "wrong-codes");

  const link = await cluster.run(["user", "reset-password", "alice", "--link"]);
  const tab = await visit(t, link.trim());
  await becomes(() => tab.text("h1"), "Choose your password");
  for (const field of ["password", "repeated"]) await tab.fill(field, "plum anchor violet stairs");
  await tab.keys("Enter");
  await giveCode(tab, wrong);
  await becomes(() => tab.text(".problem"), WRONG);
  await tab.press("Back");
  await becomes(() => tab.text("h1"), "Choose your password");
  await tab.press("submit");
  await giveCode(tab, codes[0]);
  await isLoggedIn(tab);
});

/** Makes a device link, and leaves it valid. */
async function makeLink(tab, code) {
  await tab.page.evaluate(() => {
    navigator.clipboard.writeText = async (text) => void (window.copied = text);
  });
  await tab.press("account");
  await tab.press("Add your phone");
  await giveCode(tab, code);
  await tab.press("Copy link");
  const link = await tab.page.evaluate(() => window.copied);
  await tab.press("close");
  await tab.press("close");
  return link;
}

async function addDevice(t, link, name, viewport = DESKTOP) {
  const tab = await visit(t, link, { viewport });
  await tab.press("submit");
  await tab.press("account");
  await becomes(() => tab.text(".entries"), /This device/);
  const own = (await tab.texts(".entries li")).findIndex((text) => text.includes("This device"));
  await tab.click(`.entries li:nth-child(${own + 1}) button`);
  await tab.fill("name", name);
  await tab.keys("Enter");
  await becomes(() => tab.text(".entries"), new RegExp(name));
  await tab.press("close");
  return tab;
}

test("each new device is announced, and a chain of three is revoked", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  await alice.press("back");
  const { app, codes } = await enrol(alice, cluster);
  await alice.press("account");
  await alice.press("Add your phone");
  await giveCode(alice, app.wrong());
  await becomes(() => alice.text("dialog .problem"), WRONG);
  assert.equal(await alice.count(".qr"), 0);
  await inspect(alice, "link-code");
  await alice.press("close");
  await alice.press("close");

  const laptop = await addDevice(t, await makeLink(alice, await app.next()), "laptop");
  await becomes(() => alice.text(".new-devices"), /^New device on your account: laptop/);
  await alice.reconnect();
  await alice.press("dismiss-devices");
  await becomes(() => alice.text(".security-bar"), "");
  const tablet = await addDevice(t, await makeLink(laptop, codes[0]), "tablet");
  const phone = await addDevice(t, await makeLink(tablet, codes[1]), "phone");
  const unused = await makeLink(laptop, codes[2]);
  await becomes(() => alice.text(".new-devices"), /new devices on your account: .*phone, tablet\./);
  await inspect(alice, "new-devices");

  await alice.press("Review devices");
  await becomes(() => alice.text(".entries"), /phoneNew.*?Added by tablet/);
  await inspect(alice, "devices");
  await alice.press("revoke laptop");
  await becomes(() => alice.text("dialog.small"), /are cancelled:.*keep their access.*tablet/);
  await inspect(alice, "revoke");
  await alice.press("Log out all 3");
  for (const tab of [laptop, tablet, phone])
    await becomes(() => tab.text(".problem"), "This device was logged out. Log in again.");
  await becomes(() => alice.count(".entries li"), 1);
  const late = await visit(t, unused);
  await late.press("submit");
  await becomes(() => late.text(".problem"), /used or has expired/);
});

test("descendants stay after a logout, and after revoking only one device", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice");
  const { codes } = await enrol(alice, cluster);
  const laptop = await addDevice(t, await makeLink(alice, codes[0]), "laptop");
  const tablet = await addDevice(t, await makeLink(laptop, codes[1]), "tablet");
  const phone = await addDevice(t, await makeLink(tablet, codes[2]), "phone");
  await alice.press("account");
  await alice.press("revoke laptop");
  await alice.press("Only this one");
  await becomes(() => laptop.text(".problem"), /logged out/);
  await tablet.press("account");
  await tablet.press("Log out");
  await becomes(() => tablet.text("dialog.small h2"), "Log out?");
  await tablet.pressAndLoad("Log out");
  await phone.reconnect();
  await phone.say("still here");
  await becomes(() => cluster.storedTexts("alice"), ["still here"]);
});

test("an enrolment and logins whose answers are lost succeed with the same code", async (t) => {
  const cluster = await start(t, 3);
  const leader = await cluster.ready();
  const [follower, other] = cluster.ids.filter((id) => id !== leader);
  const alice = await Tab.join(t, cluster, "alice", {
    url: cluster.url(other),
    ...withLostAnswers,
  });
  await alice.press("account");
  await alice.press("Set up a second factor");
  const app = await Authenticator.scan(alice, cluster.file("code.png"));
  await loseAnswerTo(alice, PASSWORD);
  await alice.fill("password", PASSWORD);
  await giveCode(alice, await app.next(), "new-code");
  const codes = await saveRecoveryCodes(alice);
  await alice.press("close");

  /** Once the cluster has added the device, `fail` happens instead of the answer. */
  const logIn = async (code, fail) => {
    const tab = await askedForCode(t, cluster.url(follower), withLostAnswers);
    await loseAnswerTo(tab, code);
    await giveCode(tab, code);
    await alice.press("dismiss-devices");
    await becomes(() => alice.text(".security-bar"), "");
    await fail();
    await finishLogin(tab, "alice");
  };
  await logIn(await app.next(), () => cluster.kill(leader));
  cluster.up(leader);
  await cluster.ready();
  await logIn(codes[0], async () => {
    await cluster.kill(follower);
    cluster.up(follower);
  });
  await alice.reconnect();
  await alice.press("account");
  await becomes(() => alice.text(".factor"), /9 recovery codes left/);
  await becomes(() => alice.count('[name^="rename"]'), 3);
  assert.equal(await alice.text(".security-bar"), "", "a repeated login is announced again");
});

test("a registration whose answer is lost still shows its recovery codes", async (t) => {
  const cluster = await start(t);
  await setPolicy(cluster, "--second-factor", "all");
  const carol = await visit(t, `${cluster.url(1)}/#invite=`, withLostAnswers);
  await carol.logIn("carol");
  const app = await Authenticator.scan(carol, cluster.file("code.png"));
  const code = await app.next();
  await loseAnswerTo(carol, code);
  await giveCode(carol, code, "new-code");
  await becomes(() => cluster.run(["user", "list"]), /carol/);
  await finishLogin(carol, "carol");
  const codes = await saveRecoveryCodes(carol);

  const phone = await visit(t, cluster.url(1));
  await phone.logIn("carol");
  await giveCode(phone, codes[0]);
  await isLoggedIn(phone, "carol");
});

/** Runs in the page. It is drawn whenever a socket closes, as a late frame may do by chance. */
function drawWhenSocketsClose() {
  window.requestAnimationFrame = (draw) => queueMicrotask(draw);
  window.WebSocket = class extends WebSocket {
    close() {
      super.close();
      // A busy form ignores this, but is drawn again.
      document.querySelector(".login [name=submit][aria-disabled=true]")?.click();
    }
  };
}

/** Runs in the page. Submits the code once, as soon as there is a field for it. */
function autofill(code) {
  const observer = new MutationObserver(() => {
    const input = document.querySelector("input[name=code]");
    if (!input) return;
    observer.disconnect();
    input.value = code;
    input.form.requestSubmit();
  });
  observer.observe(document.body, { childList: true, subtree: true });
}

test("a password manager can submit the code as soon as its field appears", async (t) => {
  const cluster = await start(t);
  const { codes } = await enrol(await Tab.join(t, cluster, "alice"), cluster);
  const before = (page) => page.evaluateOnNewDocument(drawWhenSocketsClose);
  const phone = await visit(t, cluster.url(1), { before });
  await phone.page.evaluate(autofill, codes[0]);
  await phone.logIn("alice");
  await isLoggedIn(phone);
});

test("a known browser needs no code after a restore, and is told of a reset", async (t) => {
  const cluster = await start(t);
  const alice = await Tab.join(t, cluster, "alice");
  await enrol(alice, cluster);
  await cluster.run(["backup", "create", "--out", "backup"]);
  await alice.say("lost in the restore");
  await becomes(() => alice.messages(), ["lost in the restore"]);
  await cluster.kill(1);
  const data = cluster.file("data-1");
  fs.rmSync(data, { recursive: true });
  await cluster.run(["backup", "restore", "backup", "--node", 1, "--data", data, "--successor"]);
  cluster.up(1);
  await cluster.ready();
  await alice.logIn("alice");
  await isLoggedIn(alice);

  await cluster.run(["user", "reset-factor", "alice"]);
  await becomes(() => alice.text(".factor-reset"), /^An administrator removed your second factor/);
  await alice.press("dismiss-reset");
  await becomes(() => alice.count(".factor-reset"), 0);

  await cluster.run(["user", "reset-password", "alice", "--keep-devices"]);
  await becomes(() => alice.text(".password-reset"), /^An administrator reset your password/);
  await alice.press("dismiss-password-reset");
  await becomes(() => alice.count(".password-reset"), 0);
});
