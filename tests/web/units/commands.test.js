// Commands and completion. The terminal client is checked against the same cases.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { parseNewRoom } from "../../../assets/web/app/commands/new-room.js";
import { offersFor } from "../../../assets/web/app/commands/offers.js";
import { UnknownCommand, commandIn, parse, usage } from "../../../assets/web/app/commands/parse.js";
import { splitRecipient } from "../../../assets/web/app/commands/recipient.js";
import { COMMANDS } from "../../../assets/web/app/commands/table.js";

const CASES = JSON.parse(fs.readFileSync(new URL("../../shared/commands.json", import.meta.url)));

function outcome(text) {
  try {
    const call = parse(text);
    return typeof call === "string" ? "text" : [call.command.names[0], ...call.values];
  } catch (error) {
    assert(!(error instanceof TypeError), error);
    return error instanceof UnknownCommand ? "unknown" : "refused";
  }
}

test("every word of a command is an argument, or the command is refused", () => {
  for (const [text, expected] of CASES.parse) assert.deepEqual(outcome(text), expected, text);
  for (const [name, expected] of CASES.usage) assert.equal(usage(commandIn(`/${name}`)), expected);
  for (const blank of [" ", "\n", "\u00a0", "\u200b"])
    assert.equal(outcome(`${blank}/msg ben a secret`), "refused");
});

test("each handler takes all arguments, and each name has one command", () => {
  for (const command of COMMANDS) {
    assert.equal(command.run.length, 1 + command.parameters.length, usage(command));
    for (const name of command.names) assert.equal(commandIn(`/${name}`), command);
  }
});

test("no slip makes a public room", () => {
  for (const [text, expected] of CASES.newRooms) {
    if (expected) assert.deepEqual(Object.values(parseNewRoom(text)), expected, text);
    else assert.throws(() => parseNewRoom(text), /not created/, text);
  }
});

test("an exact name comes first, and Enter completes only a word that means nothing", () => {
  const names = {
    people: () => [
      { name: "dan", isOutside: true },
      { name: "daniela", fullName: "Daniela Müller" },
      { name: "allan" },
      { name: "erin@east" },
    ],
    rooms: () => [{ name: "#db-prod" }],
  };
  for (const [before, texts, byEnter] of [
    ["ask @Dan", ["@dan", "@daniela"], false],
    ["ask (@da", ["@daniela", "@dan"], true],
    ["ask @dan.", [], false],
    ["@mull", ["@daniela"], true],
    ["@erin@e", ["@erin@east"], true],
    ["@all", [], false],
    ["mail@da", [], false],
    ["/who", ["/who", "/whois"], false],
    ["/par", ["/part"], true],
    ["/msg dan", ["dan", "daniela"], false],
    ["/msg dan da", [], false],
    ["/msg dan hi @al", ["@allan", "@all"], true],
    ["/msg dan hi ＠al", ["@allan", "@all"], true],
    ["/join #db", ["#db-prod"], false],
    ["/invite dan,al", ["allan"], false],
    ["/invite dan #d", ["#db-prod"], false],
    ["/role #db-prod dan m", ["moderator", "member"], false],
    ["/help to", ["topic"], false],
  ]) {
    const { all, isUnfinished = false } = offersFor(before, false, names);
    assert.deepEqual([all.map(({ text }) => text), isUnfinished], [texts, byEnter], before);
  }
});

test("a full name cannot divert /msg from a remote or disabled user", () => {
  const people = [
    { name: "eve", fullName: "ann@east" },
    { name: "mallory", fullName: "bob" },
    { name: "bob", fullName: "Bob Lee", disabled: true },
    { name: "oldkim", fullName: "Kim Berg", disabled: true },
    { name: "kim2", fullName: "Kim Berg" },
  ];
  assert.deepEqual(splitRecipient(people, "ann@east", "hi"), { name: "ann@east", text: "hi" });
  assert.throws(() => splitRecipient(people, "bob", "hi"), /ambiguous/);
  assert.deepEqual(splitRecipient(people, "Kim", "Berg hi"), { name: "kim2", text: "hi" });
});

test("/msg takes a full name, and sends nothing if several users may be meant", () => {
  const people = Object.entries({
    max: "Max Brandt",
    mli: "Max Li",
    jw: "Jürgen Weiß",
    al: "Ana Lima",
    als: "Ana Lima Souza",
    kb1: "Kim Berg",
    kb2: "Kim Berg",
    bot: "",
  }).map(([name, fullName]) => ({ name, fullName }));
  const recipient = (typed) => splitRecipient(people, ...parse(`/msg ${typed}`).values);
  for (const [typed, name, text] of [
    ["max hello", "max", "hello"],
    ["Max Brandt hello", "max", "hello"],
    ["Max Lives here", "Max", "Lives here"],
    ["@max Li is out", "@max", "Li is out"],
    ["jurgen  WEISS two\n lines", "jw", "two\n lines"],
    ["Jürgen hi", "jw", "hi"],
    ["@Jürgen Weiß hi", "jw", "hi"],
    ["Ana Lima Souza hi", "als", "hi"],
    ["Ana Lima", "al", ""],
    ["#ops hi", "#ops", "hi"],
  ])
    assert.deepEqual(recipient(typed), { name, text }, typed);
  assert.throws(
    () => recipient("Max Li your review"),
    /@mli for Max Li, or \/msg @max for Max Brandt/,
  );
  assert.throws(() => recipient("kim berg hi"), /@kb1 .*@kb2 /);
});
