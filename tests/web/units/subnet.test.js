import assert from "node:assert/strict";
import { test } from "node:test";
import { reserveSubnet } from "../support/subnet.js";

test("no two test clusters get the same subnet", () => {
  // Random choices alone would repeat about 18 of these.
  const subnets = Array.from({ length: 700 }, reserveSubnet);
  assert.equal(new Set(subnets).size, subnets.length);
});
