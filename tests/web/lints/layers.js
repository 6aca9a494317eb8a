// Keeps the layers of the page apart: their imports, and the globals that they see.

import path from "node:path";
import globals from "globals";

const APP = "assets/web/app";
/** The browser without a document. */
const NO_DOM = Object.keys(globals.worker).filter((name) => name !== "self");

/** Each layer also imports itself and the generated modules. The files in APP may import all. */
const LAYERS = {
  protocol: { imports: [], globals: [...NO_DOM, "localStorage"] },
  text: { imports: ["protocol"], globals: NO_DOM },
  client: { imports: ["protocol", "text"], globals: [...NO_DOM, "localStorage", "document"] },
  files: { imports: ["protocol", "text", "client"], globals: [...NO_DOM, "Image"] },
  model: { imports: ["protocol", "text", "client"], globals: NO_DOM },
  commands: { imports: ["protocol", "text", "model"], globals: NO_DOM },
  ui: {
    imports: ["protocol", "text", "client", "files", "model", "commands", "parts.js"],
    globals: Object.keys(globals.browser),
  },
};
/** Below ui, the document only tells whether the tab is awake. */
const LIFECYCLE = ["hidden", "addEventListener"];

export const layerGlobals = Object.entries(LAYERS).map(([layer, { globals }]) => ({
  files: [`${APP}/${layer}/**`],
  languageOptions: { globals: Object.fromEntries(globals.map((name) => [name, "readonly"])) },
}));

export const layers = {
  meta: {
    messages: {
      unknown: "Add {{from}} to the table in tests/web/lints/layers.js.",
      edge: "{{from}} must not import {{to}}: move the code, or pass it in from above.",
      dom: "Only ui may use the document's elements.",
    },
  },
  create(context) {
    const layerOf = (file) => path.relative(path.join(context.cwd, APP), file).split(path.sep)[0];
    const from = layerOf(context.filename);
    if (from.endsWith(".js")) return {};
    const report = (node, messageId, to) => context.report({ node, messageId, data: { from, to } });
    if (!LAYERS[from]) return { Program: (node) => report(node, "unknown") };
    return {
      "[source.value]"({ source }) {
        const to = layerOf(path.join(context.filename, "..", source.value));
        if (to !== from && !to.startsWith("generated") && !LAYERS[from].imports.includes(to))
          report(source, "edge", to);
      },
      "Identifier[name=document]"(node) {
        if (from !== "ui" && !LIFECYCLE.includes(node.parent.property?.name)) report(node, "dom");
      },
    };
  },
};
