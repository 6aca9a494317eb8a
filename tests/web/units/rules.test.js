// Names, notes, passwords, searches, edits and what is read. The terminal reads the same cases.

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { Conversation } from "../../../assets/web/app/model/conversation.js";
import { Message } from "../../../assets/web/app/model/message.js";
import { firstUnread, isSeen } from "../../../assets/web/app/model/unread.js";
import { toUtf8, userKey } from "../../../assets/web/app/protocol/bytes.js";
import { Kind } from "../../../assets/web/app/protocol/codes.js";
import { editedText } from "../../../assets/web/app/text/file-line.js";
import { messageFragment, parseMessageLink } from "../../../assets/web/app/text/message-link.js";
import { fold, isExact, isPrefix, rank } from "../../../assets/web/app/text/names.js";
import { noteInWords, notesInWords } from "../../../assets/web/app/text/notes.js";
import { parseSearch } from "../../../assets/web/app/text/search.js";
import { SEQUENCES, WORDS, weakness } from "../../../assets/web/app/text/weak-password.js";

process.env.TZ = "Europe/Berlin";
const NOW_MS = Date.parse("2026-12-24T13:00+01:00");
const ZEROS = new Uint8Array(16);
const [ALICE, BOB] = [1n, 2n].map((number) => ({ cluster: ZEROS, number }));
const KINDS = { ...Kind, OWN: Kind.TEXT, TOMBSTONE: Kind.DELETED, UNKNOWN: 99 };

function matches(names) {
  const found = rank(...names);
  if (found === 0) return null;
  if (isExact(found)) return "exact";
  return isPrefix(found) ? "prefix" : "other";
}

function order([search, all]) {
  return all
    .map((one) => one.split(" "))
    .map(([name, ...full]) => ({ name, rank: rank(search, name, full.join(" ")) }))
    .filter(({ rank }) => rank > 0)
    .sort((a, b) => b.rank - a.rank)
    .map(({ name }) => name);
}

/** The words of a search with the conditions that it sets, or its error. */
function search(typed) {
  const time = (ms) => (ms ? new Date(Number(ms)).toISOString() : "");
  try {
    const { afterMs, beforeMs, ...others } = parseSearch(typed, NOW_MS);
    const all = Object.entries({ ...others, after: time(afterMs), before: time(beforeMs) });
    return Object.fromEntries(all.filter(([key, value]) => key === "words" || value.length > 0));
  } catch (error) {
    return error.message;
  }
}

/** An entry is a kind, and the seq that it refers to. */
function unread({ entries, read, mentions }) {
  const me = userKey(ALICE);
  const conversation = new Conversation({ key: "room-1", title: "#ops", id: 1n });
  conversation.details = { mentions: mentions.map(BigInt) };
  conversation.markRead(BigInt(read));
  const messages = [];
  for (const [word, about] of entries.map((entry) => entry.split(" "))) {
    const target = messages[about - 1];
    const seq = BigInt(messages.length + 1);
    const bodies = [{ kind: KINDS[word.toUpperCase()], data: ZEROS, refersTo: target?.id }];
    const run = { origin: ZEROS, device: ZEROS, group: 0, firstSeq: seq, firstNumber: seq, bodies };
    const message = new Message({ ...run, sender: word === "own" ? ALICE : BOB }, 0);
    target?.apply(message, true);
    messages.push(message);
    conversation.onMessage(message, me);
  }
  const first = firstUnread(messages, conversation.read + 1n, me)?.seq;
  assert.equal(conversation.unreadFrom, first, entries.join());
  return {
    unread: conversation.unread,
    mentions: conversation.mentions,
    first: first ? Number(first) : null,
  };
}

/** Returns the first message as it is shown. An entry is `SENDER KIND TARGET_SEQ TEXT`. */
function changed(entries, isInRoom) {
  const messages = [];
  for (const [by, kind, about, ...words] of entries.map((entry) => entry.split(" "))) {
    const seq = BigInt(messages.length + 1);
    const data = toUtf8(words.join(" "));
    const bodies = [{ kind: Kind[kind.toUpperCase()], data, refersTo: messages[about - 1]?.id }];
    const run = { origin: ZEROS, device: ZEROS, group: 0, firstSeq: seq, firstNumber: seq, bodies };
    messages.push(new Message({ ...run, sender: by === "alice" ? ALICE : BOB }, 0));
  }
  const [first, ...changes] = messages;
  for (const change of changes) first.apply(change, isInRoom);
  const reactions = [...first.reactions.values()].map(
    (same) => `${same[0].written} ${new Set(same.map((one) => one.senderKey)).size}`,
  );
  const shown = [first.text, first.lastEdit && "edited", ...reactions.sort()].filter(Boolean);
  return first.isDeleted && shown.length === 0 ? null : shown;
}

const RULES = {
  edits: {
    captions: ([original, edit]) => editedText(original, edit),
    direct: (entries) => changed(entries, false),
    room: (entries) => changed(entries, true),
  },
  "message-links": {
    fragments(url) {
      const link = parseMessageLink(url);
      return link ? messageFragment(link) : null;
    },
  },
  names: { folded: fold, matches, order },
  notes: {
    notes: (text) => noteInWords(text, "ann"),
    runs: (notes) => notesInWords(notes.map(([by, text]) => ({ by, text }))),
  },
  passwords: {
    weaknesses: ([password, names]) => weakness(password, names) ?? null,
    lists: (name) => (name === "words" ? WORDS : SEQUENCES).join(" "),
  },
  search: {
    searches: search,
    times: (time) => search(`after:${time}`).after ?? null,
    longWords: ([letter, count]) => typeof search(letter.repeat(count)) === "object",
  },
  read: { unread, seen: isSeen },
};

for (const [file, rules] of Object.entries(RULES)) {
  const all = JSON.parse(fs.readFileSync(new URL(`../../shared/${file}.json`, import.meta.url)));
  for (const [key, cases] of Object.entries(all)) {
    test(`the shared cases of ${file}: ${key}`, () => {
      const found = cases.map(([input]) => [input, rules[key](input)]);
      assert.deepEqual(found, cases);
    });
  }
}
