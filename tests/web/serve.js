// Shows the page in assets/web without a build: node tests/web/serve.js URL [PORT]

import { serveTree } from "./support/tree-server.js";

const [upstream, port = "8000"] = process.argv.slice(2);
if (!upstream?.startsWith("http://")) {
  console.error("Usage: node tests/web/serve.js URL [PORT]");
  console.error("URL is the page of a running server without TLS, such as http://127.0.0.1:8080.");
  process.exit(2);
}
serveTree(new URL(upstream)).listen(Number(port), "127.0.0.1", () => {
  console.log(`The page is at http://127.0.0.1:${port}. After a change, reload with Shift held.`);
});
