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

/** @param {string} code */
function parse(code) {
  const linter = new Linter();
  assert.deepEqual(linter.verify(code, {}, { allowInlineConfig: false }), []);
  return linter.getSourceCode();
}

/** The tokens of these statements, each with its distance from the line `top`. */
const tokensOf = (code, statements, top) =>
  statements
    .flatMap((statement) => code.getTokens(statement))
    .map(({ loc, value }) => [loc.start.line - top, value]);

/** The tokens and exports of a module, without its imports. */
function ownPart(source) {
  const code = parse(source);
  const statements = code.ast.body
    .filter((node) => !node.source && node.declaration !== null)
    .map((node) => node.declaration ?? node);
  const exports = code.ast.body
    .filter(({ type }) => type.startsWith("Export"))
    .flatMap(
      ({ declaration, specifiers }) => declaration?.declarations ?? declaration ?? specifiers,
    )
    .map(({ id, exported }) => (id ?? exported).name);
  return { tokens: tokensOf(code, statements, 0), exports };
}

/** The same for each module in a script of the program, after its path. */
function modulesIn(script) {
  const code = parse(script);
  const definitions = code.ast.body.flatMap(({ expression }) => expression ?? []);
  return definitions.map(({ left, right, loc: { start } }) => {
    const statements = right.callee.body.body.filter(({ loc }) => loc.start.line > start.line);
    const exports = statements.pop().argument.properties.map(({ key }) => key.name);
    return [left.property.value, { tokens: tokensOf(code, statements, start.line), exports }];
  });
}

test("the offline copy has each module's tokens and exports", ONLY_EMBEDDED, async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const served = async (path) => (await fetch(cluster.url(1) + path)).text();
  const paths = (await served("/service-worker.js")).match(/\/\d+-\w+\/[\w-]+\.js/g);
  const modules = new Map((await Promise.all(paths.map(served))).flatMap(modulesIn));
  const root = new URL("../../assets/web/app/", import.meta.url);
  for (const name of fs.readdirSync(root, { recursive: true })) {
    if (!name.endsWith(".js")) continue;
    const source = fs.readFileSync(new URL(name, root), "utf8");
    // A module that has only types is not served.
    assert.deepEqual(modules.get(name) ?? ownPart(""), ownPart(source), name);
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
  await alice.pressAndLoad("Reload");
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
