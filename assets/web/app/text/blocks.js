// Groups the lines of a text into paragraphs, code, tables, quotes and lists.

import { BULLET, LANGUAGE, Mark, QUOTE, slice } from "./markdown.js";

/** @import { Line } from "./markdown.js" */
/** @typedef {{marker: string, line: Line, blocks: Block[]}} Item */
/** @typedef {{kind: "table", alignments: string[], rows: Line[][]}} Table */
/**
 * Each block also has the lines that it was made of.
 * @typedef {{lines: Line[]} & ({kind: "paragraph"} | {kind: "code"} | Table
 *   | {kind: "quote", blocks: Block[]} | {kind: "list", isNumbered: boolean, items: Item[]})} Block
 */

const MOST_DEPTH = 5;
const RULE_CELL = /^\s*:?-+:?\s*$/;
const DIFF = /^(?:\+(?!\d)|@@ |--- \S|< )/m;
const YAML = /^ *(?:[a-z][\w.-]*:\n |- [a-z][\w.-]*:(?: \S+$|$|.*\n +[\w.-]+:))/m;
const CRONTAB = /^\*(?: [\d*/,-]+){4} /m;
const PROMPT_OR_REDIRECTION = /^(?:>>> |>>? ?(?:[~.]?\/|\$[A-Z{]|[\w/-]+\.\w+$))/m;

/** In these lines a leading `-`, `*` or `>` is syntax, and must be seen. @param {Line[]} lines */
function isPasted(lines) {
  const text = lines.map(({ text }) => text).join("\n");
  return [DIFF, YAML, CRONTAB, PROMPT_OR_REDIRECTION].some((form) => form.test(text));
}

/** @param {Line} line */
const indentOf = ({ text }) => text.length - text.trimStart().length;

/** @param {Line} line */
export const isBlank = ({ text }) => !text.trim();

/** @param {Line} line */
const markerOf = ({ text }) => BULLET.exec(text.trimStart())?.[0] ?? "";

/** @type {(line: Line, length: number) => Line} */
const withPrefix = (line, length) => ({
  ...slice(line, length),
  prefix: (line.prefix ?? "") + line.text.slice(0, length),
});

/**
 * The line at `start`, and those after it that continue it.
 * @param {Line[]} lines
 * @param {number} start
 * @param {(line: Line) => unknown} continues
 */
export function runAt(lines, start, continues) {
  let end = start + 1;
  while (end < lines.length && lines[end].block === lines[start].block && continues(lines[end]))
    end++;
  return lines.slice(start, end);
}

/**
 * The alignments of the columns, if the line is the rule below a table's head.
 * @param {string} text
 */
function alignmentsOf(text) {
  const cells = text
    .trim()
    .replace(/^\||\|$/g, "")
    .split("|");
  if (!text.includes("|") || (!text.includes("--") && !/^\s*\||:/.test(text))) return undefined;
  if (!cells.every((cell) => RULE_CELL.test(cell))) return undefined;
  return cells.map((cell) =>
    !cell.includes("-:") ? "start" : cell.includes(":-") ? "center" : "end",
  );
}

/**
 * Splits a row at the pipes that are neither escaped nor in code.
 * @param {Line} line
 * @param {number} most The last cell keeps any further pipes.
 */
function cellsOf(line, most = Infinity) {
  const masked = line.parts
    .map(({ text, marks }) => (marks & Mark.CODE ? "x".repeat(text.length) : text))
    .join("");
  const pipes = Array.from(masked.matchAll(/(?<!\\)\|/g), ({ index }) => index);
  const first = pipes[0] === indentOf(line) ? pipes.shift() : undefined;
  const last = pipes.at(-1) === masked.trimEnd().length - 1 ? pipes.pop() : undefined;
  return [first ?? -1, ...pipes.slice(0, most - 1)].map((pipe, at, all) => {
    const cell = slice(line, pipe + 1, all[at + 1] ?? last);
    return withFaintEscapes(slice(cell, indentOf(cell), cell.text.trimEnd().length));
  });
}

/** The backslash of `\|` stays, because `grep` needs it too. @param {Line} cell */
function withFaintEscapes(cell) {
  const parts = cell.parts.flatMap((part) =>
    part.text
      .split(/(\\(?=\|))/)
      .map((text, at) => ({ ...part, text, marks: part.marks | (at % 2 ? Mark.DELIMITER : 0) })),
  );
  return { ...cell, parts };
}

/** @type {(all: Line[], at: number) => Block | undefined} */
function tableAt(all, at) {
  const [head, rule] = all.slice(at, at + 2);
  const alignments = rule?.kind === "prose" && head.text.includes("|") && alignmentsOf(rule.text);
  if (!alignments || cellsOf(head).length !== alignments.length) return undefined;
  const hasEdge = (/** @type {Line} */ line) => line.text[indentOf(line)] === "|";
  const [, ...body] = runAt(all, at + 1, (line) =>
    hasEdge(head)
      ? hasEdge(line)
      : line.text.includes("|") && cellsOf(line).length === alignments.length,
  );
  const rows = [head, ...body].map((line) => cellsOf(line, alignments.length));
  return { kind: "table", lines: [head, rule, ...body], alignments, rows };
}

/** @type {(all: Line[], at: number, depth: number) => Block | undefined} */
function quoteAt(all, at, depth) {
  if (!QUOTE.test(all[at].text)) return undefined;
  const lines = runAt(all, at, ({ text }) => QUOTE.test(text));
  const inner = lines.map((line) => withPrefix(line, line.text[1] === " " ? 2 : 1));
  return { kind: "quote", lines, blocks: toBlocks(inner, depth + 1) };
}

/** @type {(all: Line[], at: number, depth: number) => Block | undefined} */
function listAt(all, at, depth) {
  const sign = markerOf(all[at]).at(-1);
  if (!sign) return undefined;
  const indent = indentOf(all[at]);
  const isInner = (/** @type {Line} */ line) => indentOf(line) > indent && !isBlank(line);
  const lines = runAt(all, at, (line) => isInner(line) || markerOf(line).endsWith(sign));
  const items = lines.flatMap((line, index) => {
    if (isInner(line)) return [];
    const [, ...inner] = runAt(lines, index, isInner);
    const common = Math.min(...inner.map(indentOf));
    const blocks = toBlocks(
      inner.map((one) => withPrefix(one, common)),
      depth + 1,
    );
    return { marker: `${markerOf(line)} `, line: withPrefix(line, indentOf(line)), blocks };
  });
  return { kind: "list", lines, isNumbered: ".)".includes(sign), items };
}

/**
 * @param {Line[]} lines
 * @returns {Block[]}
 */
export function toBlocks(lines, depth = 0) {
  /** @type {Block[]} */
  const blocks = [];
  let passageEnd = 0;
  let isLiteral = false;
  for (let at = 0; at < lines.length;) {
    if (at >= passageEnd) {
      const passage = runAt(lines, at, (line) => !isBlank(line));
      passageEnd = at + passage.length;
      isLiteral = depth === MOST_DEPTH || isPasted(passage);
    }
    /** @type {Block | undefined} */
    let block =
      lines[at].kind === "prose"
        ? tableAt(lines, at)
        : { kind: "code", lines: runAt(lines, at, () => true) };
    if (!isLiteral) block ??= quoteAt(lines, at, depth) ?? listAt(lines, at, depth);
    const last = blocks.at(-1);
    if (block) blocks.push(block);
    else if (last?.kind === "paragraph") last.lines.push(lines[at]);
    // The margin of a block stands for the empty line after it.
    else if (!last || !isBlank(lines[at]) || lines[at].prefix)
      blocks.push({ kind: "paragraph", lines: [lines[at]] });
    at += block?.lines.length ?? 1;
  }
  return blocks;
}

/**
 * A text on one line, without fences and the rules of tables. It may end within a block.
 * @param {string} text
 */
export function flatten(text) {
  let isTable = false;
  const lines = text.split("\n").map((line) => line.trim());
  const flat = lines.map((line, at) => {
    const next = lines[at + 1] ?? "```";
    const info = /^`{3,}([^`]*)$/.exec(line)?.[1];
    if (info !== undefined) return LANGUAGE.test(info) && !next.startsWith("```") ? "" : info;
    isTable = line.includes("|") && (isTable || Boolean(alignmentsOf(next)));
    if (!isTable) return line;
    return alignmentsOf(line) ? "" : line.replace(/^\||\|$/g, "") + (next ? " ·" : "");
  });
  return flat
    .join(" ")
    .replace(/\s+/g, " ")
    .replace(/^ | ·$| $/g, "");
}
