// Draws paragraphs, code, tables, quotes and lists.

import { copyable } from "../../text/clipboard.js";
import { directionOf } from "../../text/direction.js";
import { slice } from "../../text/markdown.js";
import { h } from "../dom.js";
import { icon } from "../icons.js";
import { copyText } from "../toast.js";
import { inline, prefixNode } from "./inline.js";

/** @import { Block, Item, Table } from "../../text/blocks.js" */
/** @import { Line } from "../../text/markdown.js" */
/** @import { Style } from "./inline.js" */

/** @type {(tag: "pre" | "div", label: string, children: (Node | string)[]) => HTMLElement} */
function sideways(tag, label, children) {
  /** @type {HTMLElement} */
  const element = h(
    tag,
    { class: "sideways", tabindex: 0, role: "group", "aria-label": label },
    ...children,
  );
  // The timeline would take these keys to move among the message's actions.
  element.addEventListener("keydown", (event) => {
    if (event.key === "ArrowLeft" || event.key === "ArrowRight") event.stopPropagation();
  });
  return element;
}

/** @param {Line[]} lines */
function copyCode(lines) {
  const written = lines.map(({ text }) => text).join("\n");
  const text = copyable(written);
  const isExact = text.trimEnd() === written.trimEnd();
  return copyText(
    text,
    isExact ? "Copied the code" : "Copied the code without its control characters",
  );
}

/** @type {(all: Line[], style: Style) => HTMLElement} */
function code(all, style) {
  const lines = all.filter(({ kind }) => kind === "code");
  const label = "Copy the code";
  const copy = {
    type: "button",
    class: "icon-button",
    name: "copy-code",
    title: label,
    "aria-label": label,
    click: () => copyCode(lines),
  };
  return h(
    "div",
    { class: "code-block", dir: "ltr" },
    all[0].kind === "language" && h("small", {}, all[0].text),
    sideways("pre", "Code", inline(lines, style)),
    h("button", copy, icon("copy")),
  );
}

/** @type {(table: Table, style: Style) => HTMLElement} */
function table({ rows, alignments }, style) {
  const [head, ...body] = rows.map((cells, row) => {
    const elements = cells.map((cell, column) =>
      h(
        row === 0 && cell.text ? "th" : "td",
        { "data-align": alignments[column], dir: directionOf([cell]) },
        ...inline([cell], style),
      ),
    );
    return h("tr", {}, ...elements);
  });
  return sideways("div", "Table", [h("table", {}, h("thead", {}, head), h("tbody", {}, ...body))]);
}

/** @type {(item: Item, style: Style) => HTMLElement} */
const item = ({ marker, line, blocks }, style) =>
  h(
    "li",
    {},
    prefixNode(line.prefix),
    h("span", { class: "list-marker" }, marker),
    ...inline([slice(line, marker.length)], style),
    ...blocks.map((block) => blockElement(block, style)),
  );

/** @type {(block: Block, style: Style) => HTMLElement} */
export function blockElement(block, style) {
  const prose = { dir: directionOf(block.lines) };
  switch (block.kind) {
    case "paragraph":
      return h("p", prose, ...inline(block.lines, style));
    case "code":
      return code(block.lines, style);
    case "table":
      return table(block, style);
    case "quote":
      return h("blockquote", prose, ...block.blocks.map((inner) => blockElement(inner, style)));
    case "list":
      return h(
        block.isNumbered ? "ol" : "ul",
        prose,
        ...block.items.map((one) => item(one, style)),
      );
  }
}
