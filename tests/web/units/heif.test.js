import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutPosition } from "../../../assets/web/app/files/position.js";

/** A main directory that points to a GPS directory with one entry. */
function exif(hasPosition) {
  const gps = "0001" + "0001000200000002" + "4e000000";
  const main = "4d4d002a00000008" + "0001" + "8825000400000001" + "0000001a" + "00000000";
  return Buffer.from(main + (hasPosition ? gps : "0".repeat(gps.length)), "hex");
}

function file(brand, hasPosition) {
  const pixels = "pixels that look like exif:GPSLatitude='52'";
  const xmp = `<rdf:RDF><rdf:D exif:GPSLatitude="${hasPosition ? "52N" : "   "}"/></rdf:RDF>`;
  const parts = [`\0\0\0\x0cftyp${brand}`, pixels, exif(hasPosition), xmp, pixels];
  return new Uint8Array(Buffer.concat(parts.map((part) => Buffer.from(part))));
}

test("a HEIF image loses its position and nothing else", async () => {
  for (const brand of ["heic", "avif"]) {
    assert.deepEqual(await withoutPosition(file(brand, true)), file(brand, false));
  }
});
