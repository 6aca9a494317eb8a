// The page's rules for text and bytes. The terminal client is checked against the same cases.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { decode } from "../../../assets/web/app/protocol/codec.js";
import { fileLine, safeName, sizeInWords } from "../../../assets/web/app/text/file-line.js";
import { parse } from "../../../assets/web/app/text/markdown.js";
import { preparedPassword } from "../../../assets/web/app/text/password.js";
import { printable, withoutColours } from "../../../assets/web/app/text/printable.js";

const CASES = JSON.parse(fs.readFileSync(new URL("../../shared/text.json", import.meta.url)));
const LETTERS = { b: 1, i: 2, c: 4, q: 8, l: 16, m: 64 };
const DELIMITER = 32;

/** Marked parts are in braces, after their marks' letters. Delimiters are in angle brackets. */
function shown(lines) {
  const part = ({ text, marks }) => {
    const letters = Object.keys(LETTERS).filter((letter) => marks & LETTERS[letter]);
    if (marks & DELIMITER) return `<${text}>`;
    return letters.length > 0 ? `{${letters.join("")}:${text}}` : text;
  };
  const line = ({ kind, parts }) => {
    const text = parts.map(part).join("");
    return { prose: text, code: `|${text}`, language: `(${text})` }[kind];
  };
  return lines.map(line).join("\n");
}

const RULES = {
  markdown: (text) => shown(parse(text, "alice")),
  printable,
  colours: withoutColours,
  passwords: preparedPassword,
  sizes: sizeInWords,
  fileNames: safeName,
  fileLines: (text) => {
    const line = fileLine(text);
    return line ? [line.caption, line.name, line.size] : null;
  },
};

for (const [name, cases] of Object.entries(CASES)) {
  test(`the shared cases of ${name}`, () => {
    const found = cases.map(([input]) => [input, RULES[name](input)]);
    assert.deepEqual(found, cases);
  });
}

test("Markdown loses no character", () => {
  const pieces = [..."*_`> \n1.-é", "```", "**", "[a](", "http://a.bc", ")", "@alice"];
  let state = 1;
  const piece = () => pieces[(state = (state * 48271) % 2147483647) % pieces.length];
  const bare = (text) => text.replace(/[`\s]/g, "");
  const texts = Array.from({ length: 300 }, () => Array.from({ length: 30 }, piece).join(""));
  for (const text of [...texts, ...pieces.map((one) => `${one}a `.repeat(1000))]) {
    const lines = parse(text, "alice");
    const all = lines.flatMap(({ parts }) => parts.map(({ text }) => text)).join("");
    assert.equal(bare(all), bare(text), JSON.stringify(text));
  }
});

test("the user number of a lost message survives, and unknown fields are skipped", () => {
  const largest = [0x10, ...Array(9).fill(0xff), 0x01];
  const unknown = [0xf8, 0x01, 0x07, 0xfa, 0x01, 0x01, 0x00];
  const authenticated = [0x0a, largest.length, ...largest, ...unknown];
  const frame = decode(Uint8Array.of(0x32, authenticated.length, ...authenticated));
  assert.equal(frame.authenticated.user.number, 18446744073709551615n);
});
