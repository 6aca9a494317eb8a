// A view is drawn again exactly when its props have changed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runIfChanged } from "../../../assets/web/app/ui/props.js";
import { forSeeds } from "../support/seeds.js";

function randomData(below, depth) {
  if (depth === 0 || below(3) === 0) return [0, "0", "", null, false][below(5)];
  const items = Array.from({ length: below(3) }, () => randomData(below, depth - 1));
  if (below(2)) return items;
  return Object.fromEntries(items.map((one) => [["a", "b", "constructor"][below(3)], one]));
}

test("a view runs if and only if it would show something else", () =>
  forSeeds(20, (below) => {
    const owner = {};
    const props = { list: [] };
    let shown;
    for (let step = 0; step < 500; step++) {
      props.list[0] = randomData(below, 2);
      const due = JSON.stringify(props);
      assert.equal(runIfChanged(owner, props, JSON.stringify), due === shown ? undefined : due);
      shown = due;
    }
  }));

test("bytes are compared by their content", () => {
  const owner = {};
  const id = Uint8Array.of(1, 2);
  assert.equal(runIfChanged(owner, [id], String), "1,2");
  assert.equal(runIfChanged(owner, [id.slice()], String), undefined);
  id[1] = 3;
  assert.equal(runIfChanged(owner, [id], String), "1,3");
});

test("a drawn listener calls that of the latest props", () => {
  const owner = {};
  const draw = (name) =>
    runIfChanged(owner, { rows: [{ open: (how) => how + name }] }, ({ rows }) => rows[0].open);
  const open = draw("ops");
  assert.equal(draw("db"), undefined);
  assert.equal(open("#"), "#db");
});

test("state cannot hide in an instance or behind a function", () => {
  assert.throws(() => runIfChanged({}, { a: [new Map()] }, String), /a\.0 is not plain data/);
  const owner = {};
  const props = { count: () => 1 };
  const view = ({ count }) => [runIfChanged({}, {}, String), count()];
  assert.throws(() => runIfChanged(owner, props, view), /a view calls count/);
  assert.equal(runIfChanged(owner, props, ({ count }) => count)(), 1);
});

test("a new time zone draws again", () => {
  const owner = {};
  const hours = ["UTC", "Asia/Tokyo"].map((zone) => {
    process.env.TZ = zone;
    return runIfChanged(owner, { ms: 0 }, ({ ms }) => new Date(ms).getHours());
  });
  assert.deepEqual(hours, [0, 9]);
});
