// The page works without a build, from the copy of generated.js and the server for the working tree.

import assert from "node:assert/strict";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import { test } from "node:test";
import { Linter } from "eslint";
import { Tab } from "./support/browser.js";
import { Cluster, ONLY_EMBEDDED } from "./support/cluster.js";
import { serveTree } from "./support/tree-server.js";
import { becomes } from "./support/wait.js";

test("the copy of generated.js is the program's", ONLY_EMBEDDED, async (t) => {
  const generated = await new Cluster(t).run(["proto", "--javascript"]);
  const copy = fs.readFileSync(new URL("generated.js", import.meta.url), "utf8");
  assert(
    copy.trim() === generated.replace(/RELEASE = \d+/, "RELEASE = 0").trim(),
    "tests/web/generated.js is out of date: run tests/web/run generate",
  );
});

test("the program serves each module's tokens on their lines", ONLY_EMBEDDED, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const served = async (path) => (await fetch(`${cluster.url(1)}/${path}`)).text();
  const tokens = (code) => {
    const linter = new Linter();
    assert.deepEqual(linter.verify(code, {}, { allowInlineConfig: false }), []);
    return linter.getSourceCode().ast.tokens.map((token) => [token.loc.start.line, token.value]);
  };
  const [, build] = /"\/([^/"]+)\/main\.js"/.exec(await served(""));
  const root = new URL("../../assets/web/app/", import.meta.url);
  for (const name of fs.readdirSync(root, { recursive: true })) {
    if (!name.endsWith(".js")) continue;
    const source = fs.readFileSync(new URL(name, root), "utf8");
    assert.deepEqual(tokens(await served(`${build}/${name}`)), tokens(source), name);
  }
});

test("a change in the tree reaches the browser without a build", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const root = cluster.file("page");
  fs.cpSync(new URL("../../assets/web", import.meta.url), root, { recursive: true });
  const server = serveTree(new URL(cluster.url(1)), root).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  const alice = await Tab.join(t, cluster, "alice", { url });
  await alice.installed();

  fs.appendFileSync(`${root}/app/main.js`, 'window.change = "geändert";');
  await alice.page.reload();
  await Promise.all([alice.page.waitForNavigation(), alice.press("Reload")]);
  await becomes(() => alice.page.evaluate(() => window.change), "geändert");
  await alice.say("from the changed page");
  await becomes(() => cluster.storedTexts("alice"), ["from the changed page"]);

  const policy = async (url) => (await fetch(url)).headers.get("content-security-policy");
  assert.equal(await policy(url), await policy(cluster.url(1)));
  const headers = {
    connection: "upgrade",
    upgrade: "websocket",
    "sec-websocket-version": 13,
    "sec-websocket-key": btoa("sixteen letters."),
    origin: "https://other.example",
  };
  const request = http.get(`${url}/socket`, { headers });
  const [response] = await Promise.race([once(request, "response"), once(request, "upgrade")]);
  response.socket.destroy();
  assert.equal(response.statusCode, 403);
});
