// The cases that crates/client-core/src/tests/photos.rs reads, too.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { withoutPosition } from "../../../assets/web/app/files/position.js";

const { cases } = JSON.parse(readFileSync(new URL("../../shared/jpeg.json", import.meta.url)));

function jpeg(parts, hasPosition) {
  const shown = (text, blank) =>
    text.replace(/\[(.*?)\]/g, (_, inner) => (hasPosition ? inner : blank.repeat(inner.length)));
  const bytes = (digits) => Buffer.from(shown(digits.replaceAll(" ", ""), "0"), "hex");
  const all = ["ffd8", ...parts, "ffd9"].flatMap((part) => {
    const [start, text, digits = ""] = part.split("|");
    if (text === undefined) return [bytes(start)];
    const data = Buffer.concat([Buffer.alloc(2), Buffer.from(shown(text, " ")), bytes(digits)]);
    data.writeUInt16BE(data.length);
    return [bytes(start), data];
  });
  return new Uint8Array(Buffer.concat(all));
}

for (const [name, parts] of cases) {
  test(`the position in a JPEG: ${name}`, async () => {
    assert.deepEqual(await withoutPosition(jpeg(parts, true)), jpeg(parts, false));
  });
}
