// Walks through the page as a member of a full team, and checks each screen with axe:
// RUSTCHAT_TEST_SCREENSHOTS=DIR tests/web/run tests/web/tour.js

import { test } from "node:test";
import { DESKTOP, PHONE, Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { chart } from "./support/pictures.js";
import { INCIDENT, addTeam, playIncident } from "./support/team.js";
import { becomes } from "./support/wait.js";

/** The server of the working tree's web UI does not forward webhooks, so they get their own port. */
const HOOK_PORT = 7443;

for (const viewport of [DESKTOP, PHONE]) {
  test(`a team's incident, ${viewport.width} px wide`, async (t) => {
    let host;
    const cluster = await Cluster.start(t, {
      prepare: (cluster) => ({ host } = cluster),
      settings: (id) => ["--hooks", `${host(id)}:${HOOK_PORT}`],
    });
    await addTeam(cluster);
    const alice = await Tab.open(t, await profile(t), cluster.url(1), { viewport });
    const { page } = alice;
    const look = async (name, selector) => {
      await page.waitForSelector(selector);
      await t.test(name, () => inspect(alice, name));
    };
    const scrollTo = (selector) =>
      page.$eval(selector, (one) => one.closest("article").scrollIntoView());
    const visit = async (control, selector, within) => {
      await alice.press(control, within);
      await look(control.split(" ")[0].toLowerCase(), `dialog ${selector}`);
      await alice.press("close");
      // The dialog that opened this one may stay open, and keeps its entry in the history.
      const isSettled = () =>
        Boolean(history.state?.dialogs) === Boolean(document.querySelector("dialog[open]"));
      await becomes(() => page.evaluate(isSettled), true);
    };

    const reply = async (name, root, text) => {
      const tab = await Tab.open(t, await profile(t), cluster.url(1));
      await tab.logIn(name);
      await tab.press(INCIDENT);
      await tab.act(root, "t");
      await tab.page.waitForSelector(".thread textarea:focus");
      await tab.page.keyboard.type(`${text}\n`);
      await becomes(async () => (await tab.texts(".thread .message .text")).at(-1), text);
      await tab.close();
    };
    const base = `http://${host(1)}:${HOOK_PORT}`;
    await playIncident(cluster, await chart(alice), reply, "--base", base);
    await look("login", "[name=username]");
    await alice.logIn("alice");
    await look("list", "nav [name=carol]");
    await visit("Mentions and replies", "li");
    await alice.press("account");
    await look("account", "[name^=rename]");
    await visit("Add your phone", ".qr");
    await alice.press("close");

    await alice.press(INCIDENT);
    await alice.act("SEV1 declared", "p");
    await page.waitForSelector(".pin button");
    await scrollTo(".alert");
    await look("alerts", ".picture img");
    await visit("picture", "img");
    await visit("file", "[data-line]", ".attachment:not(:has(.picture))");
    await alice.press("menu");
    await visit("Pinned messages", "li");
    await visit("people", "li");
    await scrollTo(".code-block");
    await look("blocks", "table");
    await alice.press("replies");
    await look("thread", ".thread .message ~ .message");
    await page.evaluate(() => history.back());
    await becomes(() => alice.count(".thread"), 0);
    await visit("emoji", "[name='😀']");
    await alice.say("The rollback is done. Errors are falling.");
    await alice.give("paste", "errors.png", await chart(alice));
    await page.waitForSelector(".preview canvas");
    await alice.insert("Thanks, @Ch");
    await look("writing", ".completion li");

    await alice.installed();
    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    await page.reload();
    await page.waitForSelector(".message");
    await alice.say(" and all");
    await look("outage", ".banner p");
  });
}
