// The manual's recipes for nginx and Caddy, with the real programs. Only addresses and files differ.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import https from "node:https";
import net from "node:net";
import { pipeline } from "node:stream";
import { test } from "node:test";
import { ONLY_CHROMIUM, Tab, withBrowser } from "../support/browser.js";
import { Cluster, ONLY_EMBEDDED, WEB_PORT } from "../support/cluster.js";
import { becomes } from "../support/wait.js";

const MANUAL = fs.readFileSync(new URL("../../../docs/admin/gateways.md", import.meta.url), "utf8");
const PORT = 8443;
/** Hosts in the cluster's subnet. */
const PROXY = 8;
const VISITOR = 9;

/** @param {string} language */
function block(language) {
  return MANUAL.split("## Behind a proxy")[1].split(`\`\`\`${language}\n`)[1].split("```")[0];
}

/**
 * @param {Cluster} cluster
 * @param {string} language
 */
function recipe(cluster, language) {
  const [, upstream] = block("toml").match(/^web = "(.+)"/m);
  assert(block(language).includes(upstream));
  return block(language)
    .replace(upstream, `${cluster.host(1)}:${WEB_PORT}`)
    .replace(/\/etc\/\S+\.pem/g, cluster.file("keys/web.pem"));
}

/** @type {Record<string, (cluster: Cluster) => {settings: string, words: string[]}>} */
const PROXIES = {
  nginx(cluster) {
    const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    const site = recipe(cluster, "nginx")
      .replace("listen 443", `listen ${cluster.host(PROXY)}:${PORT}`)
      .replace("/var/log/nginx/error.log", "proxy.log")
      .replace(/listen \[::\].*/, "");
    const settings = `daemon off; master_process off; pid pid; error_log proxy.log; events {}
      http { access_log proxy.log; ${folders.map((it) => `${it}_temp_path ${it};`).join(" ")} ${site} }`;
    return { settings, words: ["-e", "stderr", "-p", cluster.dir, "-c"] };
  },
  caddy(cluster) {
    // Caddy must not contact an authority, change the system's roots or open another port.
    const options = `{
      admin off
      auto_https off
      local_certs
      skip_install_trust
      ocsp_stapling off
      default_bind ${cluster.host(PROXY)}
      https_port ${PORT}`;
    const text = recipe(cluster, "caddyfile");
    assert(text.startsWith("{"));
    const settings = options + text.slice(1);
    return { settings, words: ["run", "--adapter", "caddyfile", "--config"] };
  },
};

/**
 * Returns a function that reads its log.
 * @param {import("node:test").TestContext} t
 * @param {Cluster} cluster
 * @param {string} program
 */
async function startProxy(t, cluster, program) {
  const { settings, words } = PROXIES[program](cluster);
  fs.writeFileSync(cluster.file("proxy.conf"), settings);
  const env = { PATH: process.env.PATH, HOME: cluster.dir };
  const log = fs.openSync(cluster.file("proxy.log"), "a");
  const stdio = ["ignore", log, log];
  const proxy = spawn(program, [...words, cluster.file("proxy.conf")], { env, stdio });
  fs.closeSync(log);
  const logged = () => fs.readFileSync(cluster.file("proxy.log"), "utf8");
  proxy.on("exit", (code) => code && t.diagnostic(logged()));
  // The browser cannot choose its address, and would have that of the proxy.
  const route = { localAddress: cluster.host(VISITOR), host: cluster.host(PROXY), port: PORT };
  const relay = net.createServer((near) => pipeline(near, net.connect(route), near, () => {}));
  t.after(() => {
    relay.close();
    proxy.kill("SIGKILL");
  });
  await once(relay.listen(PORT, cluster.host(VISITOR)), "listening");
  return logged;
}

/**
 * Verifies the certificate, claims a false address, and returns the answer's status.
 * @param {Cluster} cluster
 * @param {string} url
 * @param {string} body
 */
async function post(cluster, url, body) {
  const { host, pathname } = new URL(url);
  const request = https.request(`https://${cluster.host(VISITOR)}:${PORT}${pathname}`, {
    method: "POST",
    agent: false,
    ca: fs.readFileSync(cluster.file("keys/web-authority.crt")),
    headers: { host, "x-forwarded-for": "192.0.2.1" },
  });
  const [response] = await once(request.end(body), "response");
  return response.resume().statusCode;
}

/** @param {Cluster} cluster */
async function auditedAddresses(cluster) {
  const trail = await cluster.run(["events", "--json", "--kind", "audit"]);
  const records = trail
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  return ["web", "hook"].map((via) => records.find((record) => record.via === via)?.from);
}

for (const program of Object.keys(PROXIES)) {
  const skip = ONLY_CHROMIUM.skip || ONLY_EMBEDDED.skip;
  test(
    `${program} passes on the page, a file, a large webhook and the address`,
    { skip },
    async (t) => {
      let settings;
      const cluster = await Cluster.start(t, {
        size: 1,
        settings: () => ["--config", settings],
        // The server has the certificate, too, and must still take the proxy's plain HTTP.
        async prepare(cluster) {
          await cluster.run(["keys", "web", "--hosts", "chat.example,n1.chat.example"]);
          settings = cluster.file("server.toml");
          fs.writeFileSync(settings, block("toml"));
        },
      });
      const logged = await startProxy(t, cluster, program);
      const hook = (await cluster.run(["hook", "add", "ops", "--name", "alerts"])).trim();
      assert(hook.startsWith("https://chat.example/hooks/"), hook);
      await becomes(() => post(cluster, `${hook}x`, "a wrong token"), 404);
      const log = randomBytes(1 << 20).toString("hex");
      assert.equal(await post(cluster, hook, log), 200);
      const [posted] = await cluster.waitForStored("alerts", 1);
      assert(String(await cluster.download(posted)) === `${log}\n`);

      const names = `MAP *.example ${cluster.host(VISITOR)}:${PORT}, MAP * ~NOTFOUND`;
      const args = ["--ignore-certificate-errors", `--host-resolver-rules=${names}`];
      await withBrowser({ args }, async (context) => {
        const alice = await Tab.join(t, cluster, "alice", { context, url: "https://chat.example" });
        const file = randomBytes(2 << 20);
        await alice.give("drop", "core.bin", file);
        await alice.say("the dump");
        const [sent] = await cluster.waitForStored("alice", 1);
        assert(file.equals(await cluster.download(sent)));

        await alice.installed();
        const throughWorker = async (url) =>
          (await fetch(url, { method: "POST", body: "hi" })).text();
        assert.equal(await alice.page.evaluate(throughWorker, hook), "ok");
      });
      await becomes(() => auditedAddresses(cluster), Array(2).fill(cluster.host(VISITOR)));

      await cluster.kill(1);
      assert.equal(await post(cluster, hook, "lost"), 502);
      assert(!logged().includes(new URL(hook).pathname), logged());
    },
  );
}
