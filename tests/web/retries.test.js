// The page tries again by itself when a server is too busy for it.

import assert from "node:assert/strict";
import { once } from "node:events";
import fs from "node:fs";
import { test } from "node:test";
import { Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";
import { chart } from "./support/pictures.js";
import { serveTree } from "./support/tree-server.js";
import { becomes } from "./support/wait.js";

test("a module, a style and the offline copy are fetched again after failures", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const server = serveTree(new URL(cluster.url(1)));
  const [serve] = server.listeners("request");
  // Each request fails after the one before it has.
  const failures = [/dom\.js$/, /^\/$/, /styles\.css$/, /service-worker\.js$/, /dom\.js$/];
  server.removeAllListeners("request").on("request", (request, response) => {
    if (!failures[0]?.test(request.url)) return serve(request, response);
    failures.shift();
    response.writeHead(503).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());

  const tab = await Tab.open(t, await profile(t), "about:blank");
  const url = `http://127.0.0.1:${server.address().port}/#invite=kept`;
  await tab.page.evaluate((url) => void setTimeout(() => location.assign(url)), url);
  await becomes(() => tab.text("h1"), "Create your account");
  await tab.installed();
  assert.deepEqual(failures, []);
  await becomes(
    () => tab.page.$eval("link[href$='styles.css']", (link) => link.sheet.cssRules.length > 0),
    true,
  );
});

test("a login and a picture outlast a busy server", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.open(t, await profile(t), cluster.url(1));
  fs.writeFileSync(cluster.file("chart.png"), await chart(tab));
  await cluster.send("bob", "#ops", [], "--file", "chart.png");
  const modules = ["client/session.js", "client/requests.js", "protocol/codes.js"];
  await tab.evaluateWith(modules, ({ SentAway, Session, Requests, Code, Refusal }) => {
    const { logIn } = Session.prototype;
    const waits = [4500, 4500];
    Session.prototype.logIn = function (credentials) {
      if (waits.length > 0) throw new SentAway({ retryAfterMs: waits.pop() });
      return logIn.call(this, credentials);
    };
    const { ask } = Requests.prototype;
    const codes = [Code.OVERLOADED, Code.HISTORY_UNAVAILABLE, Code.UNREACHABLE];
    Requests.prototype.ask = function (frame, onPart) {
      if (frame.fetchFile?.range.length && (codes.length > 0 || !window.hasRecovered))
        throw new Refusal(codes.pop() ?? Code.OVERLOADED);
      return ask.call(this, frame, onPart);
    };
  });
  await tab.logIn("bob");
  await becomes(() => tab.text(".file small"), /Trying again/);
  await tab.page.evaluate(() => (window.hasRecovered = true));
  await becomes(() => tab.page.$eval(".picture img", (image) => image.naturalWidth), 480);
  assert.doesNotMatch(await tab.text(".file small"), /Trying again/);
});
