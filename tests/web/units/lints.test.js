// The project's configuration of ESLint rejects what would mix the layers or leave a stale screen.

import assert from "node:assert/strict";
import path from "node:path";
import { test } from "node:test";
import { Linter } from "eslint";
import config from "../eslint.config.js";

const cwd = path.join(import.meta.dirname, "../../..");

const brokenRules = (file, code) =>
  new Linter({ cwd })
    .verify(code, config, path.join(cwd, "assets/web/app", file))
    .map(({ ruleId }) => ruleId)
    .filter((rule) => rule !== "no-unused-vars");

test("a layer imports only those below it, and only ui has the DOM", () => {
  for (const [file, code, ...rules] of [
    ["ui/dialogs/a.js", 'import { a } from "../../model/a.js"; document.body.append(a);'],
    ["text/a.js", 'import { a } from "../generated.js";'],
    ["client/a.js", "const a = document.hidden;"],
    ["model/a.js", 'import { h } from "../ui/dom.js";', "page/layers"],
    ["client/deep/a.js", 'export { a } from "./../../model/a.js";', "page/layers"],
    ["ui/a.js", 'import { a } from "../rare-part.js";', "page/layers"],
    ["other/a.js", "const a = 1;", "page/layers"],
    ["client/a.js", "document.body.remove();", "page/layers"],
    ["model/a.js", "globalThis.document.body.remove();", "page/layers"],
    ["text/a.js", "const a = window.innerWidth;", "no-undef"],
  ])
    assert.deepEqual(brokenRules(file, code), rules, `${file}: ${code}`);
});

const withView = (view) => `
  import { emojiPart } from "../parts.js";
  import { touch } from "./dom.js";
  import { render } from "./render.js";
  import { isByKeyboard } from "./typing.js";
  import { button, time as imported } from "./widgets.js";
  const WORDS = { a: "A" };
  const seen = new Set();
  const state = { count: 0 };
  let latest;
  const pure = ({ key }) => [WORDS[key], key && pure({})];
  function impure() { return [latest]; }
  const TABLE = { a: () => latest };
  class View {
    draw(element, local) {
      seen.add((latest = state.count++));
      render(element, { local, own: this.own, click: () => this.draw() }, ${view});
    }
  }`;

test("a view may use its props, constants and functions", () => {
  for (const view of [
    "pure",
    "imported",
    "({ local }) => local.map((one) => pure(one, new Date(local)))",
    '() => [button("Reload", () => location.reload())]',
  ])
    assert.deepEqual(brokenRules("ui/a.js", withView(view)), [], view);
});

test("a view that could go stale is rejected", () => {
  for (const view of [
    "() => [local]",
    "() => [this.own]",
    '() => [button("Open", () => local.open())]',
    "() => [latest]",
    "() => [seen.size]",
    "() => [state.count]",
    "() => [Date.now()]",
    "() => [1].map(() => location.hash)",
    "() => impure()",
    "() => TABLE.a()",
    "() => [emojiPart.exports]",
    "() => [touch.matches]",
    "isByKeyboard",
    "impure",
    "local",
    "this.view",
    "pure.bind(this)",
  ])
    assert.deepEqual(brokenRules("ui/a.js", withView(view)), ["page/views"], view);
});
