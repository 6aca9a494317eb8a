// The test support closes tabs and profiles reliably, even in the middle of a navigation.

import { once } from "node:events";
import http from "node:http";
import { test } from "node:test";
import { ONLY_CHROMIUM, Tab, profile } from "./support/browser.js";

/** The race is in Chromium, and about every second attempt hits it. */
const ATTEMPTS = 8;

test("a tab closes while its next document arrives", ONLY_CHROMIUM, async (t) => {
  let onAnswer = () => {};
  const server = http.createServer(({ url }, response) => {
    response.writeHead(200, { "content-type": "text/html" }).end("<p>a document");
    if (url === "/next") onAnswer();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());

  async function beginNavigation(t) {
    const tab = await Tab.open(t, await profile(t), `http://127.0.0.1:${server.address().port}/`);
    const answered = new Promise((resolve) => (onAnswer = resolve));
    await tab.page.evaluate(() => void setTimeout(() => location.replace("/next")));
    await answered;
    return tab;
  }

  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    await t.test(`with its profile, attempt ${attempt}`, beginNavigation);
    await t.test(`by itself, attempt ${attempt}`, async (t) => (await beginNavigation(t)).close());
  }
});
