// A response applies only to what the user saw, and everybody can tell who is not being paged.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab, profile } from "./support/browser.js";
import { middleOf } from "./support/click.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { PushService } from "./support/push-service.js";
import { becomes, eventually } from "./support/wait.js";

const BAR = ".urgent-bar";
const ACKNOWLEDGE = `${BAR} [name=Acknowledge]`;

const last = async (tab, selector) => (await tab.texts(selector)).at(-1);
const settled = (tab) => eventually(() => tab.page.evaluate(middleOf, ACKNOWLEDGE));

async function clickTwice({ cluster, alice }) {
  await cluster.send("bob", "#ops", ["[!urgent] @alice one", "[!urgent] @alice two"]);
  await becomes(() => alice.text(BAR), /1 of 2.*one/);
  // The second click comes as soon as the next message is there.
  await alice.page.$eval(BAR, (bar) => {
    const observer = new MutationObserver(() => {
      if (bar.textContent.includes("1 of 2")) return;
      observer.disconnect();
      bar.querySelector("[name=Acknowledge]").click();
    });
    observer.observe(bar, { childList: true });
  });
  await alice.click(ACKNOWLEDGE);
  await becomes(() => last(alice, ".note"), /^alice acknowledged “@alice one”/);
  await alice.reconnect();
  await becomes(() => alice.text(BAR), /^URGENT bob in #opstwo/);
  await alice.click(ACKNOWLEDGE);
  await becomes(() => alice.text(BAR), "");
}

async function typeAck({ cluster, alice, carol }) {
  await carol.say("/urgent @alice three");
  await settled(alice);
  await alice.page.focus("textarea");
  await alice.keys(..."ack");
  await carol.say("/calloff");
  await cluster.send("bob", "#ops", ["[!urgent] @alice four"]);
  await becomes(() => alice.text(BAR), /four/);
  await settled(alice);
  await alice.keys("Enter");
  await becomes(() => last(carol, ".quoted"), /three/);
  await becomes(() => alice.text(".warnings"), /still pages you/);
  await alice.say("/ack");
  await becomes(() => alice.text(BAR), "");
}

async function leaveDesk({ cluster, alice }) {
  for (const [place, to] of [
    ["bob", "alice"],
    ["#ops", "#ops"],
  ]) {
    await alice.goTo(place);
    await becomes(() => alice.page.title(), new RegExp(`^${place}`));
    for (const count of [1, 2]) {
      await cluster.send("bob", to, [`@alice question ${count}`]);
      await becomes(() => last(alice, ".message .text"), `@alice question ${count}`);
    }
    await becomes(() => alice.page.title(), /^\(2\)/);
    await alice.keys("Shift");
    await becomes(() => alice.page.title(), new RegExp(`^${place}`));
  }
}

async function pageTeam({ cluster, alice, carol }) {
  await cluster.run(["team", "set", "oncall", "bob"]);
  await cluster.run(["team", "allow", "oncall", "alice"]);
  await alice.say("/team oncall bob @carol");
  await becomes(() => alice.text(".remark"), /^@oncall: bob, carol/);
  await alice.keys(..."@onc", "Tab");
  await becomes(() => alice.input(), "@oncall ");
  await alice.say("and @nemo, hello");
  await becomes(
    () => alice.texts(".remark bdi"),
    ["Nobody is called @nemo, so nobody was notified."],
  );
  await becomes(() => last(carol, ".message.mentions .mention"), "@oncall");
  await alice.keys("Escape");
  await alice.say("/urgent @oncall @dba the rack is on fire");
  await becomes(
    () => last(alice, ".unreached.own"),
    /^Cannot be paged: dba \(no such user or team\), bob \(no push\)/,
  );
  await settled(carol);
  for (const tab of [alice, carol]) await inspect(tab, "team");
  assert.equal(await alice.count(".remark"), 0);
  await carol.press("Take", BAR);
  await becomes(() => last(alice, ".answers"), /Taken by: carolNo longer paged: bob$/);
  await becomes(() => last(alice, ".note"), /^carol took “.*on fire”/);
}

async function goOffDuty({ alice, carol }) {
  await alice.click(".account");
  await alice.press("Go off duty…");
  await alice.fill("until", "3d");
  await alice.keys("Enter");
  await becomes(() => alice.text(".off-duty"), /away until.*not paged/);
  await alice.reconnect();
  await becomes(() => carol.text(".head .tag"), /away until/);
  await carol.say("/urgent @alice @bob help");
  await becomes(() => last(carol, ".unreached.own"), /alice \(away until/);
  for (const tab of [alice, carol]) await inspect(tab, "off-duty");
  assert.equal(await alice.text(BAR), "");
  await carol.say("/calloff");
  await alice.press("Resume paging");
  await becomes(() => carol.text(".head .tag"), "");
}

async function muteEverywhere({ cluster, alice }, t) {
  await alice.say("/mute 2h");
  const other = await Tab.open(t, await profile(t), cluster.url(1));
  await other.logIn("alice");
  await becomes(() => other.count(".entry.muted"), 1);
  await other.goTo("#ops");
  await other.say("/mute off");
  await becomes(() => alice.count(".entry.muted"), 0);
}

async function enterCode({ cluster, service, alice, carol }) {
  await cluster.as("alice", ["ntfy", "subscribe", `https://${service.host}`]);
  const drill = cluster.run(["drill", "ops", "--within", "1m"], { mayFail: true });
  const [, code] = await eventually(
    () => /ack (\d{6})/.exec(service.ntfy.at(-1).message) ?? assert.fail("no code"),
  );
  await alice.press("Enter code", BAR);
  await alice.fill("code", "000000");
  await alice.keys("Enter");
  await becomes(() => alice.text("dialog .problem"), /code/);
  await alice.fill("code", code);
  await alice.keys("Enter");
  await becomes(() => alice.count("dialog, [name='Enter code']"), 0);
  await carol.click(ACKNOWLEDGE);
  await cluster.send("bob", "#ops", ["ack"]);
  assert.match((await drill) + cluster.lastErrors, /1 of 3/);
}

async function rejectPush({ service, carol }) {
  service.onPush = () => 403;
  await carol.say("/urgent @alice wake up");
  await becomes(() => carol.text(BAR), /not reaching alice \(push rejected\)/);
  await inspect(carol, "push-rejected");
}

test("paging", async (t) => {
  const service = await PushService.start(t);
  const cluster = await Cluster.start(t, { size: 1, settings: () => service.settings });
  const carol = await Tab.join(t, cluster, "carol", { viewport: PHONE });
  const alice = await Tab.join(t, cluster, "alice");
  for (const [name, check] of Object.entries({
    "a double click acknowledges one message": clickTwice,
    "a typed ack is for the message that was shown": typeAck,
    "a mention or direct message stays unread until the next input": leaveDesk,
    "a team is completed, highlighted and paged, and a member takes the message": pageTeam,
    "both sides see that a user is off duty": goOffDuty,
    "a mute applies on all devices": muteEverywhere,
    "a drill is confirmed with the code from its push": enterCode,
    "the sender is told when a push is rejected": rejectPush,
  }))
    await t.test(name, (t) => check({ cluster, service, alice, carol }, t));
});
