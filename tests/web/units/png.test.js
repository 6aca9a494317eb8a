// The cases that crates/client-core/src/tests/photos.rs reads, too.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { crc32, deflateSync } from "node:zlib";
import { withoutPosition } from "../../../assets/web/app/files/position.js";

const { cases } = JSON.parse(
  readFileSync(new URL("../../shared/png.json", import.meta.url), "utf8"),
);

function chunk(described) {
  const [plain, text, times = 1] = described.split("|");
  const compressed = text ? deflateSync(text.repeat(Number(times))) : Buffer.of();
  const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(plain), compressed, Buffer.alloc(4)]);
  bytes.writeUInt32BE(bytes.length - 12);
  bytes.writeUInt32BE(crc32(bytes.subarray(4, -4)), bytes.length - 4);
  return bytes;
}

function png(chunks) {
  const signature = Buffer.from("\x89PNG\r\n\x1a\n", "latin1");
  return new Uint8Array(Buffer.concat([signature, ...chunks.map(chunk), chunk("IEND")]));
}

for (const [name, given, expected] of cases) {
  test(`the position in a PNG: ${name}`, async () => {
    assert.deepEqual(await withoutPosition(png(given)), png(expected ?? given));
  });
}
