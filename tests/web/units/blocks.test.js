// These tests cover the layout of texts: blocks, alerts, rooms and short links.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { findHeads } from "../../../assets/web/app/text/alert-state.js";
import { toCards } from "../../../assets/web/app/text/alerts.js";
import { flatten, toBlocks } from "../../../assets/web/app/text/blocks.js";
import { copyable } from "../../../assets/web/app/text/clipboard.js";
import { shorten } from "../../../assets/web/app/text/links.js";
import { Mark, parse } from "../../../assets/web/app/text/markdown.js";
import { snippet } from "../../../assets/web/app/text/snippet.js";
import { forSeeds } from "../support/seeds.js";

const PAYLOADS = new URL("../../it/hooks/payloads/", import.meta.url);
const read = (name) => fs.readFileSync(new URL(name, PAYLOADS), "utf8").trim();
const textOf = ({ parts }) => parts.map(({ text }) => text).join("");
const blocksOf = (text) => toBlocks(parse(text, "alice"));
const cardsOf = (text) => toCards(parse(text, "alice"));

/** The lines that a row draws, with their unseen prefixes. */
function drawn(row) {
  const whole = (line) => (line.prefix ?? "") + textOf(line);
  if (row.kind === "quote") return row.blocks.flatMap(drawn);
  if (row.kind === "list")
    return row.items.flatMap(({ line, blocks }) => [whole(line), ...blocks.flatMap(drawn)]);
  if (row.kind === "table") return row.rows.map((cells) => cells.map(textOf).join("¦"));
  if (row.kind !== "card") return row.lines.map(whole);
  const head =
    textOf(row.lead) + row.badges.map(({ word }) => `<${word}>`).join("") + textOf(row.title);
  return [head, ...[...row.shown, ...row.folded].flatMap(drawn)];
}

const shape = (blocks) =>
  blocks
    .map(({ kind, blocks, items }) => {
      if (items)
        return `list(${items.map(({ marker, blocks }) => (marker + shape(blocks)).trim())})`;
      return blocks ? `${kind}(${shape(blocks)})` : kind;
    })
    .join(" ");

test("lists and quotes nest, and numbers stay as written", () => {
  for (const [text, expected] of [
    [
      "plan:\n3. a\n   - b\n     more\n   - c\n7. d\n\ndone",
      "paragraph list(3. list(- paragraph,-),7.) paragraph",
    ],
    ["> a\n>> b\n> - c", "quote(paragraph quote(paragraph) list(-))"],
    ["```\n- a\n```\n```sh\n> b\n```", "code code"],
  ])
    assert.equal(shape(blocksOf(text)), expected);
});

test("pasted commands, diffs and YAML stay paragraphs", () => {
  for (const text of [
    "ps aux | grep db\nls | wc -l",
    "a | b\n---",
    "- replicas = 2\n+ replicas = 3",
    "1c1\n< a\n---\n> b",
    "hosts:\n  - db1\n  - db2",
    "- name: db\n  port: 1",
    "* * * * * backup",
    "> /var/log/big",
    ">>> 1 + 1",
  ])
    assert.equal(shape(blocksOf(text)), "paragraph", text);
});

test("a table keeps the pipes within its cells, and ends before a pipeline", () => {
  const [table, after] = blocksOf(
    "| a | b | c |\n|:--|:-:|--:|\n| `x|y` | x\\|y | ps | wc |\n|| 2\nls | sort | wc",
  );
  assert.deepEqual(table.alignments, ["start", "center", "end"]);
  assert.deepEqual(drawn(table), ["a¦b¦c", "`x|y`¦x\\|y¦ps | wc", "¦2"]);
  assert.deepEqual(drawn(after), ["ls | sort | wc"]);
  assert.deepEqual(blocksOf("a | b\n--- | ---\n1 | 2").flatMap(drawn), ["a¦b", "1¦2"]);
});

test("no line loses a character, and no table or card a word", () =>
  forSeeds(200, (below) => {
    const text = (pieces) =>
      Array.from({ length: 40 }, (_, at) =>
        pieces[below(pieces.length)].replace("x", `x${at}y`),
      ).join("");
    const pieces = [
      ..."*_> \t\n\\x",
      "`x`",
      "~~",
      "\n- ",
      "\n  * ",
      "\n> ",
      "\n1. ",
      "\n+",
      "#x",
      " x|",
      " http://a.bc/x",
    ];
    const filled = (lines) => lines.filter((line) => line.trim());
    const prose = text(pieces);
    assert.deepEqual(filled(blocksOf(prose).flatMap(drawn)), filled(prose.split("\n")));
    const alerts = text([
      ...pieces,
      "\n[FIRING] ",
      "\n🟢 ",
      "\n- resolved: ",
      " (a=x, b=1)\n",
      "\n|a|x|\n|-|-|\n|",
      "\n```\n",
    ]);
    const words = (text) => text.match(/x\d+y/g)?.sort();
    assert.deepEqual(words(cardsOf(alerts).flatMap(drawn).join("\n")), words(alerts));
  }));

test("the shared cases of alerts", () => {
  for (const { text, states } of JSON.parse(read("../../../shared/alerts.json"))) {
    const lines = text.split("\n");
    const found = findHeads(parse(text, "")).map((head) => head?.state ?? null);
    assert.deepEqual(
      found,
      states.filter((_, at) => lines[at] !== "```"),
      text,
    );
  }
});

test("the cards of the webhooks' samples have all their words", () => {
  const samples = fs
    .readdirSync(PAYLOADS)
    .flatMap((name) =>
      name.endsWith(".txt") ? read(name) : (read(name).match(/(?<=\n=>\n)(?:.+\n?)+/g) ?? []),
    );
  assert(samples.length > 50);
  for (const text of samples) {
    const shown = cardsOf(text).flatMap(drawn).join("\n");
    assert.deepEqual(
      text.match(/\w+/g).filter((word) => !shown.includes(word)),
      [],
      text,
    );
  }
});

test("each alert of a group has its state, and neither a runbook nor a mention is folded", () => {
  const [group] = cardsOf(read("alertmanager.txt"));
  assert.equal(drawn(group)[0], "<FIRING:1><RESOLVED:1> DiskFull");
  assert.deepEqual(
    group.shown.flatMap(({ state }) => state ?? []),
    ["bad", "good"],
  );
  const links = ["a", "b", "c", "runbook"].map((name) => `${name}: http://a.bc`).join("\n");
  const [card] = cardsOf(`[DOWN] db\n1\n2\n3\n4\n@alice\n${links}`);
  assert.deepEqual(card.folded.flatMap(drawn), ["4", ...links.split("\n").slice(0, 3)]);
});

test("an alert shows its summary, two labels and one link, and folds the rest", () => {
  const labels = "job=node, instance=db1, severity=critical";
  const rest = "since 2026-03-02 09:30 UTC\nsource: http://a.bc\nall alerts: http://d.ef";
  const [{ shown }] = cardsOf(`[FIRING] DiskFull (${labels})\nA disk is full\n${rest}`);
  assert.deepEqual(shown.flatMap(drawn), [
    "A disk is full",
    "instance=db1",
    "severity=critical",
    "source: http://a.bc",
  ]);
});

test("a short link begins with its real host, and leads where the long one does", () => {
  const long = `bank.example.${"a".repeat(60)}.evil.example`;
  for (const [address, expected] of [
    ["https://prom.example:9090/graph?g0.expr=up", "prom.example:9090/graph"],
    ["https://a.example/one/two/three/four/five", "a.example/one/two/three/four"],
    ["https://bank.example:1@evil.example/@a", "evil.example/@a"],
    [`https://${long}/login`, `${long}/`],
    ["https://\u0430pple.example?a@b", "xn--pple-43d.example"],
  ]) {
    const { before, shown, after } = shorten(address);
    assert.equal(shown, expected);
    assert.equal(new URL(before + shown + after).href, new URL(address).href);
  }
  assert.equal(shorten("http://a:b:c/d").shown, "http://a:b:c/d");
});

test("rooms and strike-through are marked only in prose", () => {
  const marked = (text, mark) =>
    parse(text, "").flatMap(({ parts }) =>
      parts.filter(({ marks }) => marks & mark).map(({ text }) => text),
    );
  assert.deepEqual(marked("#ops, (#ops@west) _#2nd-line_ #db.", Mark.ROOM), [
    "#ops",
    "#ops@west",
    "#2nd-line",
    "#db",
  ]);
  assert.deepEqual(
    marked(
      `#123 #ff0000 a#b \`a #ops\` http://a.bc/(#ops) #ops-größe #${"a".repeat(33)}\n\`\`\`\n#ops\n\`\`\``,
      Mark.ROOM,
    ),
    [],
  );
  assert.deepEqual(marked("~~DNS~~ cp ~/a ~/b HEAD~~ ` ~~a~~ `", Mark.STRIKE), ["~~", "DNS", "~~"]);
});

test("an excerpt has no fences or rules, and copied code no control characters", () => {
  assert.equal(flatten("run\n```sh\nls | wc\n```\n```pwd\n```"), "run ls | wc pwd");
  assert.equal(flatten("| a | b |\n|---|--:|\n| 1 | 2 |"), "a | b · 1 | 2");
  assert.deepEqual(snippet("run\n```sh\nls\n```", ["ls"]), ["run ", "ls"]);
  assert.equal(copyable("\ta \r\nrm\x1b[201~ x\x9b\0 \n\n"), "\ta \nrm[201~ x ");
});
