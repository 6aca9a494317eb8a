// The page shows what needs its user, and returns to where they were.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, Tab } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { inspect } from "./support/inspect.js";
import { becomes, numbered } from "./support/wait.js";

/** Runs in the page: the names or texts of the matching elements that can be seen. */
async function visible(selector) {
  for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame);
  return [...document.querySelectorAll(selector)].flatMap((element) => {
    const { x, y, height } = element.getBoundingClientRect();
    const isSeen = element.contains(document.elementFromPoint(x + 8, y + height / 2));
    return isSeen ? element.name || element.textContent : [];
  });
}

test("with many rooms on a phone", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  await cluster.send("bob", "#ops", numbered("line", 200));
  const alice = await Tab.join(t, cluster, "alice", { viewport: PHONE });
  const { page } = alice;
  for (let room = 10; room < 34; room++)
    await cluster.run(["rooms", "add", `room${room}`, "--owner", "alice"]);
  const inView = (selector = ".message .text") => page.evaluate(visible, selector);
  const section = (title) => alice.texts(`ul[aria-label="${title}"] .name`);
  const marks = (name) => alice.text(`nav [name="${name}"] .spoken`);
  const scroll = (selector, pixels) =>
    page.$eval(selector, (element, pixels) => element.scrollBy(0, pixels), pixels);
  const press = async (...names) => {
    for (const name of names) await alice.click(`[name="${name}"]`);
  };

  await t.test("a room returns to its place, also after a reload, and reads nothing", async () => {
    await becomes(inView, /line 200/);
    await scroll(".scroller", -333);
    const place = await inView();
    await press("back");
    await cluster.send("bob", "#ops", numbered("later", 60));
    await becomes(() => marks("#ops"), ", 60 unread");
    await press("#ops");
    await becomes(inView, place);
    const stored = async ({ load }) => (await load("bookmarks"))?.places.size;
    await becomes(() => alice.evaluateWith(["client/storage.js"], stored), 1);
    await page.reload();
    await alice.server();
    await becomes(inView, place);
    assert.equal(await marks("#ops"), ", 60 unread");
    await press("back");
  });

  await t.test("news moves no row of a scrolled list, and a button points to it", async () => {
    await becomes(() => inView("li .entry"), /room10/);
    await scroll(".lists", 400);
    const rows = await inView("li .entry");
    await cluster.send("bob", "#ops", ["@alice the disk"]);
    await becomes(() => section("Needs you"), ["ops"]);
    await cluster.send("bob", "alice", ["call me"]);
    await becomes(() => section("Needs you"), ["bob", "ops"]);
    assert.deepEqual(await inView("li .entry"), rows);
    assert.match(await alice.text(".signpost.up"), /and 1 more need you/);
    await alice.click(".signpost.up");
    await becomes(() => inView("li .entry"), /^bob,#ops/);
    await inspect(alice, "needs");
  });

  await t.test("a mention comes before the place, and the way back counts others", async () => {
    await press("#ops");
    await becomes(inView, /later 1,/);
    assert.match(await alice.text("header [name=back]"), /1 unread/);
    // A scroll event may come when older messages are loaded, but not drawn yet.
    await page.$eval(".scroller", (scroller) => {
      const request = requestAnimationFrame;
      window.requestAnimationFrame = (draw) => {
        request(() => scroller.dispatchEvent(new Event("scroll")));
        return request(draw);
      };
    });
    await alice.click(".to-mention");
    await becomes(inView, /later 45,.*@alice the disk/);
    await becomes(() => marks("#ops"), /^, \d+ unread$/);
    await press("menu", "Mark as read", "back");
    await page.mouse.move(0, 0);
    await becomes(() => section("Needs you"), ["bob"]);
  });

  await t.test("the list of mentions is live, and the keyboard goes to one", async () => {
    await alice.keys("F9");
    await becomes(() => alice.text(".inbox li"), /the disk/);
    const [{ id }] = await cluster.send("bob", "#ops", ["@alice a secret"]);
    await becomes(() => alice.text(".inbox .fresh"), /a secret/);
    await inspect(alice, "mentions");
    await cluster.send("bob", "#ops", [], "--delete", id);
    await becomes(() => alice.count(".inbox li"), 1);
    await alice.keys("ArrowDown", "Enter");
    await becomes(() => alice.text(".found .text"), "@alice the disk");
  });

  await t.test("a message stays unread until the next visit", async () => {
    await alice.act("later 59", "u");
    await becomes(() => alice.text(".divider.new + .message .text"), "later 59");
    await cluster.send("bob", "#ops", ["one more"]);
    await becomes(inView, /one more/);
    assert.equal(await marks("#ops"), ", 4 unread");
    await press("back", "#ops");
    await becomes(() => marks("#ops"), "");
    await alice.say("/markunread 2");
    await becomes(() => marks("#ops"), ", 2 unread");
    await press("back", "Options of the list", "Mark all as read", "Mark all as read");
    await becomes(() => alice.count(".badge"), 0);
  });

  await t.test("no row moves while one is pressed", async () => {
    await page.mouse.move(0, 0);
    await becomes(() => section("Needs you"), []);
    await scroll(".lists", -9999);
    await page.hover('[name="#room12"]');
    await page.mouse.down();
    await cluster.send("bob", "alice", ["again"]);
    await becomes(() => inView(".signpost"), ["bob needs you"]);
    await page.mouse.up();
    await becomes(() => alice.text("main h1"), "#room12");
    await press("back");
  });

  await t.test("favourites, muted rooms and folded sections outlast a reload", async () => {
    const choose = async (item) => {
      await page.click('nav [name="#room33"]', { button: "right" });
      await press(item);
    };
    await press("People");
    await choose("Mute");
    await becomes(() => marks("#room33"), ", muted");
    await choose("Add to favourites");
    await becomes(() => section("Favourites"), ["room33"]);
    const stored = () => alice.call("client/storage.js", "load", "bookmarks");
    await becomes(async () => (await stored()).folded, { people: true });
    await page.reload();
    await becomes(() => section("Favourites"), ["room33"]);
    assert.equal(await alice.text("nav [aria-expanded=false]"), "People");
  });

  await t.test("drafts and unsent messages are marked", async () => {
    await press("#ops");
    await cluster.kill(1);
    await alice.say("anybody?");
    await alice.writeDraft("half a");
    await press("back");
    await becomes(() => marks("#ops"), ", draft, unsent message");
  });
});
