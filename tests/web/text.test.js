// The page's rules for text and bytes, in a real browser. The terminal client is checked against
// the same cases.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { Tab, profile } from "./support/browser.js";
import { Cluster } from "./support/cluster.js";

const CASES = JSON.parse(fs.readFileSync(new URL("../shared/text.json", import.meta.url)));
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

test("text and protocol", async (t) => {
  const cluster = await Cluster.start(t, { size: 1 });
  const tab = await Tab.open(t, await profile(t), cluster.url(1));
  const rules = {
    markdown: async (text) => shown(await tab.call("text/markdown.js", "parse", text, "alice")),
    printable: (text) => tab.call("text/printable.js", "printable", text),
    passwords: (text) => tab.call("text/password.js", "preparedPassword", text),
    sizes: (size) => tab.call("text/file-line.js", "sizeInWords", size),
    fileNames: (name) => tab.call("text/file-line.js", "safeName", name),
    fileLines: async (text) => {
      const line = await tab.call("text/file-line.js", "fileLine", text);
      return line ? [line.caption, line.name, line.size] : null;
    },
  };
  for (const [name, cases] of Object.entries(CASES)) {
    await t.test(`the shared cases of ${name}`, async () => {
      const found = [];
      for (const [input] of cases) found.push([input, await rules[name](input)]);
      assert.deepEqual(found, cases);
    });
  }

  await t.test("a range that the server does not have yet is read as its end", async () => {
    const ranges = await tab.page.evaluate(async () => {
      const base = document.querySelector("script[type=module]").src;
      const { Timeline } = await import(new URL("model/timeline.js", base));
      const ranges = [];
      const request = ({ fetch }) => new Promise(() => ranges.push(`${fetch.from}-${fetch.to}`));
      for (const seq of [40n, 500n])
        new Timeline({ isDescribed: true, firstSeq: 1n, lastSeq: 100n }, { request }).show(seq);
      return ranges;
    });
    assert.deepEqual(ranges, ["30-80", "51-100"]);
  });

  await t.test("Markdown loses no character", async () => {
    const pieces = [..."*_`> \n1.-é", "```", "**", "[a](", "http://a.bc", ")", "@alice"];
    let state = 1;
    const piece = () => pieces[(state = (state * 48271) % 2147483647) % pieces.length];
    const bare = (text) => text.replace(/[`\s]/g, "");
    const texts = Array.from({ length: 300 }, () => Array.from({ length: 30 }, piece).join(""));
    for (const text of [...texts, ...pieces.map((one) => `${one}a `.repeat(1000))]) {
      const lines = await tab.call("text/markdown.js", "parse", text, "alice");
      const all = lines.flatMap(({ parts }) => parts.map(({ text }) => text)).join("");
      assert.equal(bare(all), bare(text), JSON.stringify(text));
    }
  });

  await t.test(
    "the user number of a lost message survives, and unknown fields are skipped",
    async () => {
      const largest = [0x10, ...Array(9).fill(0xff), 0x01];
      const unknown = [0xf8, 0x01, 0x07, 0xfa, 0x01, 0x01, 0x00];
      const authenticated = [0x0a, largest.length, ...largest, ...unknown];
      const number = await tab.page.evaluate(
        async (bytes) => {
          const { decode } = await import(
            new URL("protocol/codec.js", document.querySelector("script").src)
          );
          return String(decode(Uint8Array.from(bytes)).authenticated.user.number);
        },
        [0x32, authenticated.length, ...authenticated],
      );
      assert.equal(number, "18446744073709551615");
    },
  );

  await t.test("a deleted note of an administrator does not end the history", async () => {
    const found = await tab.page.evaluate(async () => {
      const { messagesOf } = await import(
        new URL("model/message.js", document.querySelector("script").src)
      );
      const zeros = new Uint8Array(16);
      const sender = { cluster: zeros, number: 0n };
      const bodies = [{ kind: 6, data: zeros }];
      const note = {
        conversation: 1n,
        firstSeq: 2n,
        firstNumber: 2n,
        group: 65535,
        origin: zeros,
        device: zeros,
        sender,
        bodies,
      };
      return messagesOf([note])[0].isPlaceholder;
    });
    assert.equal(found, false);
  });
});
