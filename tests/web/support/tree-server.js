// Serves the page from the working tree, as src/page does, but each module and style as it is. The
// WebSocket, the content security policy and the number of the release come from a real server.

import { createHash } from "node:crypto";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import path from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";

const PAGE = path.join(import.meta.dirname, "../../../assets/web");
const POLICY = "content-security-policy";
/** @type {Record<string, string>} */
const TYPES = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".webmanifest": "application/manifest+json",
  ".svg": "image/svg+xml",
  ".png": "image/png",
};

/**
 * The files by their paths. Their bytes are read as Latin-1, which leaves images intact.
 * @param {string} root
 * @param {string} release
 */
function assemble(root, release) {
  const files = fs
    .readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((name) => path.extname(name) in TYPES && !path.basename(name).startsWith("."))
    .sort()
    .map((name) => ({ name, content: fs.readFileSync(path.join(root, name), "latin1") }));
  for (const name of ["generated.js", "generated-emoji.js"]) {
    const copy = fs.readFileSync(new URL(`../${name}`, import.meta.url), "latin1");
    const content = copy.replace("RELEASE = 0", `RELEASE = ${release}`);
    files.push({ name: `app/${name}`, content });
  }
  const hash = createHash("sha256").update(JSON.stringify(files)).digest("hex");
  const build = `${release}-${hash.slice(0, 12)}`;
  const paths = files.map(
    ({ name }) => `/${name.replace(/^app\//, `${build}/`).replace("index.html", "")}`,
  );
  return new Map(
    files.map(({ name, content }, index) => {
      const filled = content
        .replaceAll("{{build}}", build)
        .replaceAll("{{paths}}", paths.join(" "));
      return [paths[index], { type: TYPES[path.extname(name)], content: filled }];
    }),
  );
}

/**
 * The server does not listen yet.
 * @param {URL} upstream The page of a server without TLS.
 */
export function serveTree(upstream, root = PAGE) {
  /** @type {ReturnType<typeof assemble>} */
  let files = new Map();
  let policy = "";

  async function refresh() {
    const response = await fetch(upstream, { headers: { connection: "close" } });
    const release = /"\/(\d+)-\w+\/main\.js"/.exec(await response.text())?.[1];
    if (!release) throw new Error("it has no page");
    files = assemble(root, release);
    const script = /<script>(.*?)<\/script>/s.exec(files.get("/")?.content ?? "")?.[1] ?? "";
    const hash = createHash("sha256").update(script, "latin1").digest("base64");
    const sources = `script-src 'self' 'sha256-${hash}'`;
    policy = (response.headers.get(POLICY) ?? "").replace(/script-src[^;]*/, sources);
  }

  const server = http.createServer(async (request, response) => {
    const [pathname] = (request.url ?? "/").replace(/^\/join/, "/").split("?");
    try {
      if (pathname === "/push/receipt") {
        const receipt = { method: "POST", body: await text(request) };
        return response.writeHead((await fetch(new URL(pathname, upstream), receipt)).status).end();
      }
      // A browser learns of a version only from these two.
      if (pathname === "/" || pathname === "/service-worker.js") await refresh();
    } catch (error) {
      return response.writeHead(502).end(`Cannot use the server at ${upstream} (${error}).`);
    }
    const file = files.get(pathname);
    if (!file) return response.writeHead(404).end();
    response.writeHead(200, {
      "content-type": file.type,
      "cache-control": "no-cache",
      [POLICY]: policy,
    });
    response.end(file.content, "latin1");
  });

  // The headers stay as they are, so the real server still refuses the pages of other sites.
  return server.on("upgrade", ({ url, headers }, browser) => {
    const host = upstream.hostname.replace(/[[\]]/g, "");
    const socket = net.connect({ host, port: Number(upstream.port || 80), noDelay: true });
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    socket.write(`GET ${url} HTTP/1.1\r\n${lines.join("")}\r\n`);
    pipeline(browser, socket, browser, () => {});
  });
}
