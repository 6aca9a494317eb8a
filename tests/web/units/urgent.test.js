// The advice about whom an urgent draft rings.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { Model } from "../../../assets/web/app/model/model.js";
import { noteOf } from "../../../assets/web/app/model/outcomes.js";
import { whomItRings } from "../../../assets/web/app/model/urgent-draft.js";
import { isOutcome } from "../../../assets/web/app/text/notes.js";
import { Feature, Kind, Role } from "../../../assets/web/app/protocol/codes.js";

const PEOPLE = ["ann", "bob", "pager", "dan"].map((name, at) => ({
  user: { cluster: new Uint8Array(16), number: BigInt(at + 1) },
  name,
  bot: name === "pager",
}));
const LIVE = { phase: "live", server: {} };

/** Ann writes; dan is not in the room. */
function advice(
  text,
  { title = "#ops", features = Feature.PUSH, status = LIVE, answered, ...room },
) {
  const model = Object.assign(new Model({ account: PEOPLE[0] }, []), { features });
  model.people.onPeople(PEOPLE);
  const here = new Conversation({ title, other: model.people.named(title)?.user });
  if (here.isRoom) here.room = { members: 3, role: Role.MEMBER, ...room };
  here.memberNames = new Map(PEOPLE.slice(0, 3).map(({ name }) => [name, name]));
  return whomItRings({ model, status }, here, text, answered);
}

const RESOLVING = Feature.PUSH | Feature.THREADS;

test("a draft is held back only if it certainly rings nobody", () => {
  for (const [text, where, expected, isInVain] of [
    ["bob: up?", {}, /^Rings bob until they answer\.$/, false],
    ["@ann @bob @pager @dan @nemo", {}, /^Rings bob .* cannot ring pager, dan, nemo/, false],
    ["bob, ann: up?", { features: RESOLVING }, /^Rings the people you name/, false],
    ["@dan and bob: up?", { features: RESOLVING }, /^Rings the people you name/, false],
    ["Bob Li: up?", { features: RESOLVING }, /^Rings the people you name/, false],
    ["bob: up?", { features: RESOLVING }, /^Rings bob/, false],
    ["@bob see this: up?", { features: RESOLVING }, /^Rings bob/, false],
    ["is db1:5432 up?", { features: RESOLVING }, /^Name with @/, true],
    ["up?", { answered: "bob" }, /^Rings bob/, false],
    ["`@bob`", { answered: "ann" }, /^Name with @/, true],
    ["@dan", {}, /cannot ring dan/, true],
    ["@dan", { status: { phase: "connecting" } }, /cannot ring dan/, false],
    ["@dan", { members: 50 }, /^Rings dan/, false],
    ["@here", {}, /everybody in #ops/, false],
    ["@all", { members: 50 }, /^Name with @/, true],
    ["@all", { members: 50, role: Role.MODERATOR }, /everybody/, false],
    ["ask @dan", { title: "bob" }, /^Rings bob until they answer\.$/, false],
    ["up?", { title: "ann" }, /only other people/, true],
    ["@bob", { title: "#ops@east" }, /within one cluster/, true],
    ["up?", { features: 0n }, /newer servers/, false],
  ]) {
    const found = advice(text, where);
    assert.match(found.advice, expected);
    assert.equal(Boolean(found.isInVain), isInVain, found.advice);
  }
});

test("the cancellation of an urgent direct message is a system message with a quote", () => {
  const metadata = { acknowledgements: [], isCancelled: true };
  const note = noteOf({ kind: Kind.TEXT, id: { group: 0xffff }, metadata }, "bob");
  assert.deepEqual([note, isOutcome(note)], ["cancelled", true]);
});
