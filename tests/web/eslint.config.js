// Used from the project's root, by tests/web/run.

import js from "@eslint/js";
import globals from "globals";
import { layerGlobals, layers } from "./lints/layers.js";
import { views } from "./lints/views.js";

const NO_HTML = "Build elements with ui/dom.js: users' text must never be parsed as HTML.";
const HTML_SINKS = ["innerHTML", "outerHTML", "insertAdjacentHTML", "setHTMLUnsafe", "srcdoc"];

export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error", "no-eval": "error", "no-var": "error", "prefer-const": "error" } },
  { files: ["assets/web/app/*.js"], languageOptions: { globals: globals.browser } },
  ...layerGlobals,
  {
    files: ["assets/web/app/**"],
    plugins: { page: { rules: { layers, views } } },
    rules: {
      "page/layers": "error",
      "page/views": "error",
      "no-restricted-properties": [
        "error",
        ...HTML_SINKS.map((property) => ({ property, message: NO_HTML })),
      ],
    },
  },
  // The program makes each module a function within a script that has another address.
  {
    files: ["assets/web/app/**"],
    ignores: ["assets/web/app/parts.js"],
    rules: {
      "no-restricted-syntax": [
        "error",
        { selector: "ImportExpression", message: "Load code later through parts.js." },
        { selector: "NewExpression MetaProperty", message: "A module has no address of its own." },
        { selector: "AwaitExpression:not(:function *)", message: "Await only within a function." },
      ],
    },
  },
  { files: ["assets/web/service-worker.js"], languageOptions: { globals: globals.serviceworker } },
  // Tests also have functions that run in the page.
  {
    files: ["tests/web/**"],
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
  },
];
