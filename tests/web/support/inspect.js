// Checks a screen with axe, light and dark, and that nothing on it is too wide.
// RUSTCHAT_TEST_SCREENSHOTS=DIR saves a picture of each screen.

import assert from "node:assert/strict";
import axe from "axe-core";
import { IS_FIREFOX } from "./browser.js";

const SCREENSHOTS = process.env.RUSTCHAT_TEST_SCREENSHOTS;

export async function inspect({ page }, name) {
  if (await page.evaluate(() => !window.axe)) await page.evaluate(axe.source);
  for (const value of IS_FIREFOX ? ["light"] : ["light", "dark"]) {
    if (!IS_FIREFOX) await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value }]);
    const screen = `${name}-${page.viewport().width}-${value}`;
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${screen}.png` });
    const { violations } = await page.evaluate(() =>
      window.axe.run({ preload: false, resultTypes: ["violations"] }),
    );
    const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target)}`);
    assert.deepEqual(found, [], screen);
  }
  const tooWide = await page.evaluate(() => {
    const all = [...document.querySelectorAll("button, input, textarea, dialog, .text")];
    return all
      .filter((one) => one.getBoundingClientRect().right > innerWidth)
      .map((one) => one.outerHTML);
  });
  assert.deepEqual(tooWide, [], name);
}
