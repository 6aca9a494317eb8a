// The cases that crates/client-core/src/tests/photos.rs reads, too.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { mayKeepLocation } from "../../../assets/web/app/files/location-warning.js";
import { withoutPosition } from "../../../assets/web/app/files/position.js";

const shared = JSON.parse(readFileSync(new URL("../../shared/media.json", import.meta.url)));

/** @param {string} part */
function bytes(part) {
  if (part.startsWith("'")) return Buffer.from(part.slice(1));
  if (part.startsWith("*")) return Buffer.alloc(Number(part.slice(1)));
  return Buffer.from(part.replaceAll(" ", ""), "hex");
}

/** @param {string[]} parts @param {number} side 0 for the given file, 1 for what is sent. */
const file = (parts, side) =>
  Buffer.concat(parts.map((part) => bytes(part.split("|")[side] ?? part)));

for (const [name, parts] of shared.cases) {
  test(`the position in raw photos and videos: ${name}`, async () => {
    assert.ok(file(parts, 1).equals(await withoutPosition(new Uint8Array(file(parts, 0)))));
  });
}

test("senders are warned of files that may keep a location", async () => {
  for (const name of [...shared.may_keep_location, ...shared.no_warning]) {
    const isWarned = await mayKeepLocation(new File([], name));
    assert.equal(isWarned, shared.may_keep_location.includes(name), name);
  }
});

for (const [name, warned, parts] of shared.contents) {
  test(`the content counts if the name says nothing: ${name}`, async () => {
    const isWarned = (content) => mayKeepLocation(new File([content], "unnamed"));
    const content = file(parts, 0);
    assert.equal(await isWarned(content), warned === "always");
    for (const level of [0, 9])
      assert.equal(await isWarned(gzipSync(content, { level })), warned !== "never");
  });
}
