// The authority of `rustchat keys web`, imported into a real browser.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { test } from "node:test";
import jsQR from "jsqr";
import { IS_FIREFOX, Tab, notInWebKit, withBrowser } from "./support/browser.js";
import { Cluster, ONLY_EMBEDDED, WEB_PORT } from "./support/cluster.js";
import { becomes } from "./support/wait.js";

/** Reads a code that is drawn with half blocks, as a camera would see it on a dark terminal. */
function scan(printed) {
  const scale = 4;
  const lines = printed.split("\n").filter((line) => /^[█▀▄][█▀▄ ]*$/.test(line));
  const rows = lines.flatMap((line) =>
    ["█▀", "█▄"].map((lit) => [...line].map((c) => lit.includes(c))),
  );
  const [width, height] = [rows[0].length * scale, rows.length * scale];
  const pixels = Uint8ClampedArray.from({ length: 4 * width * height }, (_, at) => {
    const [x, y] = [(at >> 2) % width, (at >> 2) / width].map((pixel) => Math.floor(pixel / scale));
    return rows[y][x] ? 255 : 0;
  });
  return jsQR(pixels, width, height, { inversionAttempts: "dontInvert" }).data;
}

test(
  "with the imported authority, a scanned invitation leads into a page that outlives its server",
  { ...ONLY_EMBEDDED, ...notInWebKit("WebKitGTK trusts only the system's authorities") },
  async (t) => {
    const cluster = await Cluster.start(t, { prepare: (cluster) => cluster.run(["keys", "web"]) });
    const home = cluster.file("browser");
    const database = IS_FIREFOX ? home : `${home}/.pki/nssdb`;
    fs.mkdirSync(database, { recursive: true });
    const certutil = (...words) => execFileSync("certutil", ["-d", `sql:${database}`, ...words]);
    certutil("-N", "--empty-password");
    certutil("-A", "-n", "west", "-t", "C,,", "-i", cluster.file("keys/web-authority.crt"));

    const code = (await cluster.run(["invite", "add"])).trim();
    const link = scan(cluster.lastErrors);
    assert.match(link, new RegExp(`^https://127[.\\d]+:${WEB_PORT}/#invite=${code}$`));
    const env = { ...process.env, HOME: home, XDG_DATA_HOME: home };
    await withBrowser({ userDataDir: home, env }, async (browser) => {
      const alice = await Tab.open(t, browser, link);
      await alice.logIn("alice");
      await alice.installed();
      await becomes(async () => (await alice.call("client/storage.js", "load", "urls"))?.length, 3);
      assert.match(
        scan(await cluster.as("alice", ["devices", "add"])),
        /^https:.*#device=[\w-]{64}$/,
      );
      await cluster.kill(await alice.server());
      await alice.page.reload();
      await alice.say("over TLS");
      await becomes(() => cluster.storedTexts("alice"), ["over TLS"]);
    });
  },
);
