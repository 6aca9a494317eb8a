// Reads, lays out and searches logs, and zooms pictures.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { checksum } from "../../../assets/web/app/files/checksum.js";
import { unpack } from "../../../assets/web/app/files/gzip.js";
import { LogRows } from "../../../assets/web/app/files/log-rows.js";
import { firstLines, isText, readLog } from "../../../assets/web/app/files/log.js";
import { Zoom } from "../../../assets/web/app/ui/viewer/zoom.js";
import { forSeeds } from "../support/seeds.js";
import { numbered } from "../support/wait.js";

const { signal } = new AbortController();
const textOf = ({ pieces }) => pieces.map(({ text }) => text).join("");

async function rowsOf(content, layout) {
  const { blocks } = await readLog(Buffer.from(content), signal);
  return new LogRows(blocks, { query: "", columns: 1000, ...layout }).index(signal);
}

async function decoded(bytes, encoding) {
  assert(await isText(bytes, signal));
  return (await readLog(bytes, signal, encoding)).blocks.map(({ text }) => text).join("");
}

test("a log reads the same in each form of Unicode, with CRLF, colours and gzip", () =>
  forSeeds(4, async (below) => {
    const words = ["disk ", "Größe ", "日本", "🔥", below(2) ? "\n" : " "];
    const text = Array.from({ length: 12_000 }, () => words[below(5)]).join("");
    const written = text.replaceAll("\n", "\r\n").replaceAll("disk", "\x1b[1;31mdisk\x1b[0m");
    for (const marked of [written, `\ufeff${written}`]) {
      const wide = () => Buffer.from(marked, "utf16le");
      for (const bytes of [Buffer.from(marked), wide(), wide().swap16(), gzipSync(marked)])
        assert((await decoded(bytes)) === text);
    }
  }));

test("Latin-1 may stand beside UTF-8, and other encodings can be chosen", async () => {
  const mixed = Buffer.concat([Buffer.from("Maß 日本 "), Buffer.from("café\nGröße", "latin1")]);
  assert.equal(await decoded(mixed), "Maß 日本 café\nGröße");
  assert.equal(await decoded(Buffer.from("e4e8f1ea", "hex"), "Windows-1251"), "диск");
});

const wide = (text) => Buffer.from(text, "utf16le");

test("UTF-16 is read before, between and after other lines", async () => {
  const joined = (...parts) => decoded(Buffer.concat(parts.map((part) => Buffer.from(part))));
  const shown = (text) => text.replaceAll("\r", "");
  const wideTexts = ["disk full\r\n", "\r\nОшибка диска\r\n", "上海无法连接\r\n", "at 10 ਸਰਵਰ\n"];
  for (const narrowText of ["start\n", "ready\r\n", "Maß 日本\nnext line\n\n"]) {
    for (const wideText of wideTexts) {
      for (const count of [1, 50, 5000]) {
        const narrow = narrowText.repeat(count === 50 ? count : 1);
        const appended = wideText.repeat(count === 50 ? 1 : count);
        const twice = await joined(narrow, wide(appended), narrow, wide(appended));
        assert(twice === shown(narrow + appended).repeat(2), narrowText + wideText + count);
        assert((await joined(wide(`\ufeff${appended}`), narrow)) === shown(appended + narrow));
      }
    }
  }
  const unfinished = await joined("no line feed", wide("done\r\n"), "nor at the end");
  assert.equal(unfinished, "no line feeddone\nnor at the end");
  const withLegacy = Buffer.concat([Buffer.from("e4e8f1ea0a", "hex"), wide("полон\r\n")]);
  assert.equal(await decoded(withLegacy, "Windows-1251"), "диск\nполон\n");
});

test("letters with the byte of a line feed stay UTF-16", async () => {
  const text = "ਸਰਵਰ ਬੰਦ।ਸਰ\nસર્વર બંધ\n正在上传文件\n上\nĊ ok";
  assert.equal(await decoded(wide(`\ufeff${text}`)), text);
});

test("joined files, bare carriage returns and a cut letter leave the lines readable", async () => {
  assert.equal(await decoded(Buffer.from("\ufeffone\n\ufefftwo")), "one\ntwo");
  assert.equal(await decoded(Buffer.from("one\r\rthree")), "one\n\nthree");
  assert.equal(await decoded(Buffer.from("Größ").subarray(0, -1)), "Grö\ufffd");
});

test("a preview has the first lines of whatever the viewer reads", async () => {
  const text = "\x1b[31mGröße\x1b[0m\r\ncafé\r\n".repeat(2);
  for (const bytes of [Buffer.from(text, "utf16le"), Buffer.from(text, "latin1"), gzipSync(text)])
    assert.equal(await firstLines(bytes, 2), "Größe\ncafé");
  assert.equal(await firstLines(Buffer.from("\x7fELF\x02\x01\x01\0"), 2), "");
});

test("a search finds what looks like its query", async () => {
  const forms = ["café down", "CAFE\u0301\u00a0down", "café\tdown"];
  for (const query of forms) {
    const rows = await rowsOf(`${forms.join(", ")}, café\ndown`, { query });
    const marked = rows.slice(0, 2).flatMap(({ pieces }) => pieces.filter((one) => "match" in one));
    assert.deepEqual(
      marked.map(({ text }) => text),
      forms,
    );
  }
});

test("wrapped rows leave room for tabs and wide letters", async () => {
  const rows = await rowsOf("\tat 接続できません🔥 again", { columns: 10 });
  assert.deepEqual(rows.slice(0, 9).map(textOf), ["\tat 接続", "できません", "🔥 again"]);
});

test("holes are counted, progress bars hide nothing, and lines keep their numbers", async () => {
  const log = `${"\0".repeat(40_001)}rotated\n\n\r10 %\r99 %\r\r\nup\0again`;
  assert(await isText(Buffer.from(log), signal));
  assert.deepEqual(
    (await rowsOf(log)).slice(0, 99).map((row) => `${row.line} ${textOf(row)}`),
    ["1 [40001 × \0]", "0 rotated", "2 ", "3 10 %", "0 99 %", "4 up\0again"],
  );
});

test("programs and noise are no texts, even if they are packed", () =>
  forSeeds(5, async (below) => {
    const noise = Uint8Array.from({ length: 8000 }, () => below(256));
    for (const bytes of [noise, gzipSync(noise), Buffer.from("\x7fELF\x02\x01\x01\0")])
      assert.equal(await isText(bytes, signal), false);
  }));

test("gzip is read up to the limit or the damage", async () => {
  const text = numbered("line", 50_000).join("\n");
  const packed = gzipSync(text);
  const limited = await unpack(packed, 6, signal);
  assert.deepEqual(limited, {
    bytes: new TextEncoder().encode("line 1"),
    isCut: true,
    isDamaged: false,
  });
  const { bytes, isDamaged } = await unpack(packed.subarray(0, packed.length / 2), 1e6, signal);
  assert(isDamaged && bytes.length > 0 && text.startsWith(String(Buffer.from(bytes))));
});

test("rows and matches agree with a plain search in every layout", () =>
  forSeeds(12, async (below) => {
    const words = ["a.b[", "A.B[", "axb[", "ÄRGER", "🔥", " and so on ", "\n"];
    const text = Array.from({ length: 9000 }, () => words[below(7)]).join("");
    const query = ["a.b[", "ärger", "🔥🔥"][below(3)];
    const isFiltered = below(2) === 0;
    const rows = await rowsOf(`${text}\n`, { query, isFiltered, columns: 10 + below(40) });
    const all = rows.slice(0, rows.count);
    const lines = [];
    for (const row of all) {
      assert(textOf(row).isWellFormed());
      if (row.line) lines.push([row.line, ""]);
      lines.at(-1)[1] += textOf(row);
    }
    const expected = text.split("\n").map((line, at) => [at + 1, line]);
    assert.deepEqual(
      lines,
      expected.filter(([, line]) => !isFiltered || line.toLowerCase().includes(query)),
    );
    assert.equal(rows.matches, text.toLowerCase().split(query).length - 1);

    const match = below(rows.matches);
    const row = rows.rowAt(rows.placeOf(match));
    const pieces = rows.slice(row, row + 2).flatMap(({ pieces }) => pieces);
    assert.equal(
      textOf({ pieces: pieces.filter((one) => one.match === match) }).toLowerCase(),
      query,
    );
    assert.equal(rows.matchFrom(rows.placeOf(match)), match);
  }));

test("one long line has short rows, and no match is lost between its blocks", async () => {
  const rows = await rowsOf("timeout".repeat(30_000), { query: "timeout" });
  assert.equal(rows.matches, 30_000);
  const all = rows.slice(0, rows.count);
  assert(all.every((row, at) => textOf(row).length <= 1000 && row.line === (at === 0 ? 1 : 0)));
});

test("reading lets other tasks run, and one of them can cancel it", async () => {
  const work = new AbortController();
  setImmediate(() => work.abort());
  await assert.rejects(readLog(Buffer.alloc(25 << 20, "\n"), work.signal), { name: "AbortError" });
});

test("the checksum is SHA-256 at each boundary of a block or a step", () =>
  forSeeds(2, async (below) => {
    const noise = Uint8Array.from({ length: 200_001 }, () => below(256));
    for (const length of [...Array(130).keys(), 65_535, 65_536, 65_537, 200_000]) {
      const bytes = noise.subarray(1, 1 + length);
      assert(
        createHash("sha256")
          .update(bytes)
          .digest()
          .equals(await checksum(bytes, signal)),
      );
    }
  }));

test("a zoom keeps the point under the finger, and the picture in its frame", () => {
  const zoom = new Zoom({ x: 2000, y: 1000 });
  const state = () => [zoom.scale, zoom.x + 0, zoom.y + 0];
  zoom.resize({ x: 500, y: 800 });
  assert.deepEqual(state(), [0.25, 0, 0]);
  zoom.change(4, { x: 100, y: 10 });
  assert.deepEqual(state(), [1, -300, -30]);
  zoom.change(1, { x: 0, y: 0 }, { x: 9000, y: -9000 });
  assert.deepEqual(state(), [1, 750, -100]);
  zoom.change(0);
  zoom.resize({ x: 250, y: 800 });
  assert.deepEqual(state(), [0.125, 0, 0]);
});
