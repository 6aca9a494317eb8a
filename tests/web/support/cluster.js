// Real servers on loopback addresses of their own, and users of the terminal client.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { text } from "node:stream/consumers";
import { reserveSubnet } from "./subnet.js";
import { serveTree } from "./tree-server.js";
import { eventually } from "./wait.js";

const { RUSTCHAT, RUSTCHAT_TEST_PAGE } = process.env;
export const PROGRAM = RUSTCHAT.includes("/") ? path.resolve(RUSTCHAT) : RUSTCHAT;
const IS_TREE = RUSTCHAT_TEST_PAGE === "tree";
/** The options of a test of how the program itself serves the page. */
export const ONLY_EMBEDDED = { skip: IS_TREE && "needs the page that is in the program" };
const CLIENT_PORT = 7101;
export const WEB_PORT = 8080;
/** The port of a server whose page comes from the working tree. */
const UPSTREAM_PORT = 8081;
/** The first format with pins, the directory and files. */
const FORMAT = 6;

export const passwordOf = (name) => `the password of ${name}`;

export class Cluster {
  dir = fs.mkdtempSync(path.join(os.tmpdir(), "rustchat-web-"));
  #subnet = reserveSubnet();
  #processes = new Map();
  #treeServers = new Map();
  #inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("RUSTCHAT"));
  #environment = {
    ...Object.fromEntries(this.#inherited),
    HOME: this.dir,
    XDG_STATE_HOME: this.dir,
    XDG_CONFIG_HOME: this.dir,
    RUSTCHAT_CONFIG: "/dev/null",
    RUSTCHAT_NODES: path.join(this.dir, "nodes.conf"),
  };

  /** Starts no server. Everything ends with the test. */
  constructor(t, { size = 3, name = "west", program = PROGRAM } = {}) {
    this.program = program;
    this.ids = Array.from({ length: size }, (_, index) => index + 1);
    const node = (id) =>
      `[[node]]\nid = ${id}\nhost = "${this.host(id)}"\nclient = ${CLIENT_PORT}\npeer = 7201\nadmin = 7301\n`;
    fs.writeFileSync(
      this.file("nodes.conf"),
      `cluster = "${name}"\ndiscovery = 0\n${this.ids.map(node).join("")}`,
    );
    t.after(async () => {
      await Promise.all(this.ids.map((id) => this.kill(id)));
      fs.rmSync(this.dir, { recursive: true, force: true });
    });
  }

  /** A running cluster with the room #ops, which its owner bob has made a default one. */
  static async start(t, options = {}) {
    const cluster = new Cluster(t, options);
    await cluster.run(["keys", "init"]);
    await options.prepare?.(cluster);
    for (const id of cluster.ids) cluster.up(id, ...(options.settings?.(id) ?? []));
    await cluster.ready();
    await cluster.send("bob", "bob", []);
    await cluster.run(["rooms", "add", "ops", "--owner", "bob"]);
    await cluster.run(["rooms", "set", "ops", "--default", "on", "--shared-history", "on"]);
    return cluster;
  }

  host = (id) => `${this.#subnet}.${id}`;
  address = (id) => `${this.host(id)}:${CLIENT_PORT}`;
  url = (id) => `http://${this.host(id)}:${WEB_PORT}`;
  file = (name) => path.join(this.dir, name);

  /** The server ends when its standard input closes, so it never outlives the test. */
  up(id, ...options) {
    const own = ["--node", id, "--data", this.file(`data-${id}`)];
    if (IS_TREE && this.program === PROGRAM) {
      const upstream = new URL(`http://${this.host(id)}:${UPSTREAM_PORT}`);
      this.#treeServers.set(id, serveTree(upstream).listen(WEB_PORT, this.host(id)));
      own.push("--web", upstream.host, "--web-urls", this.url(id));
    } else {
      own.push("--web", `${this.host(id)}:${WEB_PORT}`);
    }
    const log = fs.openSync(this.file(`log-${id}`), "a");
    const stdio = ["pipe", "ignore", log];
    const words = ["serve", "--until-stdin-closes", ...own, ...options];
    this.#processes.set(id, spawn(this.program, words, { env: this.#environment, stdio }));
    fs.closeSync(log);
  }

  async kill(id, signal = "SIGKILL") {
    const server = this.#processes.get(id);
    this.#processes.delete(id);
    this.#treeServers.get(id)?.close().closeAllConnections();
    if (server?.kill(signal)) await once(server, "exit");
  }

  signal(id, name) {
    this.#processes.get(id).kill(name);
  }

  /** Waits until all running servers follow one leader in at least FORMAT. Returns its ID. */
  ready() {
    return eventually(async () => {
      const { nodes } = JSON.parse(await this.run(["status", "--json"], { mayFail: true }));
      const running = nodes.filter(({ id }) => this.#processes.has(Number(id)));
      assert.equal(running.length, this.#processes.size);
      for (const node of running)
        assert(node.ready && node.format.current >= FORMAT, JSON.stringify(node));
      return Number(running.find(({ role }) => role === "leader").id);
    });
  }

  /** Runs the program, and returns its standard output. */
  async run(words, { input = "", mayFail = false } = {}) {
    const child = spawn(this.program, words, { env: this.#environment, cwd: this.dir });
    child.stdin.on("error", () => {}).end(input);
    const [out, errors, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, "exit"),
    ]);
    assert(code === 0 || mayFail, `rustchat ${words.join(" ")}: exit ${code}: ${out}${errors}`);
    this.lastErrors = errors;
    return out;
  }

  async fingerprint() {
    return (this.key ??= JSON.parse(await this.run(["keys", "show", "--json"])).key);
  }

  /** Runs a user's command in the terminal client. */
  async as(name, words, options) {
    const password = this.file(`${name}.password`);
    fs.writeFileSync(password, passwordOf(name));
    const servers = [...this.#processes.keys()].flatMap((id) => ["--server", this.address(id)]);
    const login = [
      "--user",
      name,
      "--password-file",
      password,
      "--state",
      this.file(`state-${name}`),
    ];
    return this.run(
      [...words, ...login, ...servers, "--discovery", 0, "--fingerprint", await this.fingerprint()],
      options,
    );
  }

  /** Sends each text as a message, and returns them as JSON. Registers the user if needed. */
  async send(name, to, texts, ...options) {
    const input = texts.map((line) => `${line}\n`).join("");
    return jsonLines(
      await this.as(name, ["chat", "--register", "--send", to, "--json", ...options], { input }),
    );
  }

  /** The texts of a user's messages, as the servers have them, in order. */
  async stored(author, reader = "bob") {
    const found = jsonLines(
      await this.as(reader, ["search", `from:${author}`, "--limit", 1000, "--json"], {
        mayFail: true,
      }),
    );
    return found.sort((a, b) => a.seq - b.seq);
  }

  /** Returns a user's messages once there are this many. The server that answers may be behind. */
  waitForStored(author, count) {
    return eventually(async () => {
      const stored = await this.stored(author);
      assert.equal(stored.length, count);
      return stored;
    });
  }

  /** The content of a message's file. */
  async download({ id }) {
    await this.as("bob", ["download", id, "--output", id]);
    return fs.readFileSync(this.file(id));
  }

  async storedTexts(author, reader) {
    return (await this.stored(author, reader)).map(({ text }) => text);
  }
}

const jsonLines = (out) =>
  out
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));
