// When a full name may be shown without its login.

import assert from "node:assert/strict";
import { test } from "node:test";
import { People } from "../../../assets/web/app/model/people.js";
import { isUnmistakable } from "../../../assets/web/app/model/unmistakable.js";

/** Returns the logins that may be hidden. `fullNames` maps each login to its full name. */
function hidden(fullNames, people = new People()) {
  const all = Object.entries(fullNames).map(([name, fullName], at) => {
    const number = BigInt(people.byKey.size + at + 1);
    return { user: { cluster: new Uint8Array(16), number }, name, fullName };
  });
  people.onPeople(all);
  return [...people.byKey].flatMap(([key, { name }]) => (isUnmistakable(people, key) ? name : []));
}

test("a login that follows from the full name is hidden", () => {
  for (const login of ["ann", "ann.mueller", "amuller", "annm"])
    assert.deepEqual(hidden({ [login]: "Ann Müller", bob: "" }), [login]);
  assert.deepEqual(hidden({ "zoe.oneil": "Zoë O'Neil" }), ["zoe.oneil"]);
});

test("any other login is shown", () => {
  for (const [login, fullName] of [
    ["mallory", "Bob Ng"],
    ["mallory", "Bob Ng Mallory"],
    ["amy", "Ann Müller\u00a0\u00a0\u00a0My"],
    ["ann", "Ann M\u0443ller"],
    ["bob", "bob@west"],
    ["bob@west", "Bob West"],
  ])
    assert.deepEqual(hidden({ [login]: fullName }), [], fullName);
});

test("people who look alike both keep their logins, as soon as the second one appears", () => {
  for (const [login, fullName] of [
    ["amuller", "Ann Müller"],
    ["amueller", "ann mueller"],
    ["annm", "Ann MüIler"],
    ["amy", "Ann Müller My"],
    ["ann.muller", ""],
  ]) {
    const people = new People();
    assert.deepEqual(hidden({ ann: "Ann Müller" }, people), ["ann"]);
    assert.deepEqual(hidden({ [login]: fullName }, people), [], login);
  }
});
