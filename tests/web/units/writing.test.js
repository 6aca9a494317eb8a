// The rules of the input: emoji, completion, marks and lists of people.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { offersFor } from "../../../assets/web/app/commands/offers.js";
import { inviteesIn } from "../../../assets/web/app/model/invitees.js";
import { emojiNamed, findEmoji } from "../../../assets/web/app/text/emoji-list.js";
import { emojiReplacements, replaced, trackNames } from "../../../assets/web/app/text/emoji.js";
import { hasOpenFence, normalizeFences } from "../../../assets/web/app/text/fences.js";
import { toggleMark } from "../../../assets/web/app/text/formatting.js";
import { allMentions } from "../../../assets/web/app/text/mentions.js";
import { forSeeds } from "../support/seeds.js";

const CASES = JSON.parse(fs.readFileSync(new URL("../../shared/emoji.json", import.meta.url)));
const EMPTY = { text: "", typedNames: [] };
const PEOPLE = [
  { name: "al7", fullName: "Ann Lévy", recency: 5 },
  { name: "ann", fullName: "Ann Lee" },
  { name: "annika", fullName: "Kim Berg", isOutside: true, recency: 9 },
  { name: "dan", fullName: "Dan Okafor" },
  { name: "kb", fullName: "Kim Berg" },
  { name: "wang", fullName: "王小明" },
];

function edit(draft, start, end, inserted, isTyped = true) {
  const text = replaced(draft.text, { start, end, text: inserted });
  const change = { from: start, to: start + inserted.length, isTyped };
  return { text, typedNames: trackNames(draft, text, change) };
}
const append = (draft, text) => edit(draft, draft.text.length, draft.text.length, text);
const resolved = (draft) => ({
  ...EMPTY,
  text: emojiReplacements(draft, emojiNamed).reduce(replaced, draft.text),
});

test("typed names become emoji as in the terminal, whenever the list arrives", () => {
  for (const [typed, sent] of [...CASES.typed, ...CASES.unchanged.map((text) => [text, text])]) {
    for (let arrival = 0; arrival < typed.length; arrival++) {
      const type = (draft, key, at) =>
        at < arrival ? append(draft, key) : resolved(append(draft, key));
      assert.equal([...typed].reduce(type, EMPTY).text, sent);
    }
    assert.equal(resolved(append(EMPTY, typed)).text, sent);
    assert.equal(resolved(append(edit(EMPTY, 0, 0, typed, false), " ")).text, `${typed} `);
  }
  assert.deepEqual(append(EMPTY, "at 10:30:15 db:5432 :D std::io::").typedNames, []);
});

test("a typed name keeps its place among pastes and deletions", () =>
  forSeeds(100, (below) => {
    const pieces = [];
    let draft = EMPTY;
    for (let step = 0; step < 20; step++) {
      const at = below(pieces.length + 1);
      const text = [" :fire:", " :fire:", " a", ""][below(4)];
      const isTyped = below(2) === 0;
      const start = pieces.slice(0, at).reduce((sum, one) => sum + one.text.length, 0);
      const [gone] = pieces.splice(at, below(2), { text, isTyped });
      draft = edit(draft, start, start + (gone?.text.length ?? 0), text, isTyped);
      const sent = pieces.map((one) => (one.isTyped ? one.text.replace(":fire:", "🔥") : one.text));
      assert.equal(resolved(draft).text, sent.join(""));
    }
  }));

test("Enter takes a completion only where the word asks for one", () => {
  const sources = { people: () => PEOPLE, rooms: () => [{ name: "#inc-db" }], emoji: findEmoji };
  for (const [before, first, byEnter] of [
    ["@an", "@al7 @ann @annika", true],
    ["@ann", "@ann @al7", false],
    ["hi @Ann Le", "@al7 @ann", true],
    ["@ann levy", "@al7", true],
    ["@LÉV", "@al7", true],
    ["@berg k", "@kb @annika", true],
    ["@kafo", "@dan", false],
    ["@明", "@wang", false],
    ["@dan ok", "@dan", false],
    ["@ch", "@channel", true],
    ["meet @", "@al7", false],
    ["see (#db", "#inc-db", false],
    ["go :rocke", "🚀", false],
    ["listen on :port", "🇵🇹", false],
    ["it returns :warning", "⚠️", false],
    ["turn it :on", "🔛", false],
  ]) {
    const { all, isUnfinished = false } = offersFor(before, false, sources);
    const texts = all.slice(0, first.split(" ").length).map(({ text }) => text);
    assert.deepEqual([texts.join(" "), isUnfinished], [first, byEnter], before);
  }
  const plain = ["10:30", "host:port", ":D", ":-D", ":p", "on :100", "`a :fir", "`a @an", "a#inc"];
  for (const before of [...plain, "@ann ", "@ann a", "@ann's", "@Ann Lee is here", "@ ann"])
    assert.deepEqual(offersFor(before, false, sources).all, [], before);
  assert.deepEqual(offersFor("@ch", false, { ...sources, isDirect: true }).all, []);
  assert.equal(findEmoji("Thumbs up")[0].emoji, "👍");
});

test("a mark goes around the selection, and away again", () => {
  const toggle = (shown, mark) => {
    const whole = shown.replace(/[[\]]/g, "");
    const change = toggleMark(whole, shown.indexOf("["), shown.indexOf("]") - 1, mark);
    const { text, from, to } = change;
    const marked = `${text.slice(0, from)}[${text.slice(from, to)}]${text.slice(to)}`;
    return replaced(whole, { ...change, text: marked });
  };
  for (const [before, mark, after, again = before] of [
    ["do [not ]go", "**", "do **[not]** go", "do [not] go"],
    ["a []", "_", "a _[]_"],
    ["[a\n\n b]", "**", "[**a**\n\n **b**]"],
    ["[ a\n b]", "`", "```\n[ a\n b]\n```"],
    ["run [a `b`] now", "`", "run \n```\n[a `b`]\n```\n now", "run \n[a `b`]\n now"],
    ["[`a`]", "`", "[a]", "`[a]`"],
    ["max_[client]_conn", "_", "max__[client]__conn"],
  ]) {
    assert.equal(toggle(before, mark), after);
    assert.equal(toggle(after, mark), again);
  }
  assert.equal(toggle("**a[]**", "**"), "**a**[]");
});

test("a list of people is read without guessing", () => {
  const list = '"Ann Levy" <a@example.org>; @Dan\r\nkb bob@east,,Kim Berg\tAnn Other';
  const names = inviteesIn(list, PEOPLE).map(({ name, problem }) => (problem ? `${name}?` : name));
  assert.deepEqual(names, ["al7", "dan", "kb", "bob@east", "Kim Berg?", "Ann Other?"]);
  for (const [pasted, expected] of [
    ['"Lévy, Ann" <a@example.org>, "Other, Dan" <d@example.org>', ["al7", "Dan Other"]],
    ["Lévy, Ann <a@example.org>; Other, Dan <d@example.org>", ["al7", "Dan Other"]],
    ["Lévy, Ann\r\nOkafor, Dan\r\n", ["al7", "dan"]],
    ["Ann Lee <a@example.org>, Dan Okafor <d@example.org>", ["ann", "dan"]],
    ["Ann, Dan", ["ann", "dan"]],
  ])
    assert.deepEqual(
      inviteesIn(pasted, PEOPLE).map(({ name }) => name),
      expected,
    );
});

test("fences that are typed as in Slack move to their own lines", () => {
  for (const [typed, sent] of [
    ["```DELETE FROM t\nWHERE @all```", "```\nDELETE FROM t\nWHERE @all\n```"],
    ["```echo @all\nls\n```", "```\necho @all\nls\n```"],
    ["```uptime\n  free @all```", "```\nuptime\n  free @all\n```"],
    ["```\n@all```", "```\n@all\n```"],
    [
      "run ```a b\n@all``` or\n```c\nd``` now",
      "run \n```\na b\n@all\n```\nor\n```\nc\nd\n```\nnow",
    ],
    ["[!urgent] ```sh\n@all\n```", "[!urgent] \n```sh\n@all\n```"],
    ["```a b\necho `date````", "```\na b\necho `date`\n```"],
  ]) {
    assert.equal(normalizeFences(typed), sent);
    assert.equal(normalizeFences(sent), sent);
    assert.deepEqual(allMentions(sent), [], sent);
    assert(!hasOpenFence(typed), typed);
  }
  for (const text of ["a\n\nb", "```x``` y\n```z```", "  ```sh\necho '```'\n  ```", "`` ``` ``"])
    assert.deepEqual([normalizeFences(text), hasOpenFence(text)], [text, false]);
  for (const text of ["```", "run ```a\nb", "```\na\n```\n```b"])
    assert.deepEqual([normalizeFences(text), hasOpenFence(text)], [text, true]);
});
