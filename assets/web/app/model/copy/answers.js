// Answers from the saved copy what a server would answer.

import { messageKey, toUtf8 } from "../../protocol/bytes.js";
import { Kind } from "../../protocol/codes.js";
import { editedText } from "../../text/file-line.js";
import { fold } from "../../text/names.js";
import { foldWords, hasWord } from "../../text/words.js";
import { messagesOf } from "../message.js";
import { messageOf, subjectOf } from "./excerpt.js";

/** @import { Run } from "../../generated.js" */
/** @import { CopyRecord, Kept } from "../../client/copy-store.js" */
/** @import { Request } from "../../protocol/codec.js" */
/** @import { Page } from "../history.js" */
/** @import { Model } from "../model.js" */

/**
 * The messages from one seq on, as far as they are saved without a gap, then their later changes.
 * @param {Kept} kept
 * @param {bigint} from
 * @param {bigint} to
 */
function rangeOf(kept, from, to) {
  const end = from < kept.from ? from : kept.to;
  if (to > end) to = end;
  const runs = kept.runs.filter(({ firstSeq }) => from <= firstSeq && firstSeq <= to);
  if (runs.length === 0) return undefined;
  const keys = new Set(runs.map((run) => messageOf(run).key));
  runs.push(...kept.runs.filter((run) => run.firstSeq > to && keys.has(subjectOf(run))));
  return { from, to, runs };
}

/**
 * @param {Kept} kept
 * @param {Request} frame
 */
export function historyOf(kept, { fetch, fetchMessage }) {
  if (fetch) return rangeOf(kept, fetch.from ?? 0n, fetch.to ?? 0n);
  const id = /** @type {import("../../generated.js").MessageId} */ (fetchMessage?.message);
  const key = messageKey(id);
  const run = kept.runs.find((one) => messageOf(one).key === key);
  return run && rangeOf(kept, run.firstSeq, run.firstSeq);
}

/**
 * The old pin with this seq alone, or else the whole range.
 * @param {Kept} kept
 * @param {bigint} [seq]
 * @returns {Page & {isEnd: boolean} | undefined}
 */
export function pageOf(kept, seq) {
  const pin = kept.runs.find(
    (run) => run.firstSeq === seq && seq < kept.from && !messageOf(run).isChange,
  );
  const range = rangeOf(kept, pin?.firstSeq ?? kept.from, kept.to);
  return range && { ...range, messages: messagesOf(range.runs), isEnd: !pin };
}

/** An edited message keeps its metadata, but has the edit's labels. @param {import("../message.js").Message} message */
function currentBody({ kind, refersTo, written, metadata, mustPage, lastEdit }) {
  const data = toUtf8(lastEdit ? editedText(written, lastEdit.written) : written);
  const labels = (lastEdit ? lastEdit.metadata : metadata)?.labels ?? [];
  return {
    kind,
    refersTo,
    data,
    mustPage,
    metadata: metadata ? { ...metadata, labels } : lastEdit?.metadata,
  };
}

/**
 * Returns a test of whether a name is the only wanted one, if there is one, and is not excluded.
 * @param {string} [only]
 * @param {string[]} [excluded]
 */
function nameFilter(only = "", excluded = []) {
  const wanted = fold(only);
  const unwanted = new Set(excluded.map(fold));
  return (/** @type {string} */ name) =>
    (wanted === "" || wanted === fold(name)) && !unwanted.has(fold(name));
}

/**
 * All matches, the newest first, each with its last text.
 * @param {Model} model
 * @param {Iterable<CopyRecord>} records
 * @param {NonNullable<Request["search"]>} search
 */
export function matchesOf(model, records, search) {
  const { afterMs = 0n, beforeMs, hideBots } = search;
  const words = foldWords(search.words ?? [], search.wholeWords ?? []);
  const isAuthorWanted = nameFilter(search.author, search.excludedAuthors);
  const isPlaceWanted = nameFilter(search.place, search.excludedPlaces);
  /** @type {Run[]} */
  const found = [];
  for (const { description, kept } of records) {
    const conversation = model.byId(description.info.id);
    if (!conversation || !isPlaceWanted(conversation.name)) continue;
    const messages = messagesOf(kept.runs);
    const byKey = new Map(messages.map((message) => [message.key, message]));
    for (const edit of messages) {
      if (edit.kind === Kind.EDIT && edit.refersTo)
        byKey.get(messageKey(edit.refersTo))?.apply(edit, conversation.isRoom);
    }
    for (const [index, message] of messages.entries()) {
      const { kind, text, senderKey, senderName } = message;
      const run = kept.runs[index];
      if (kind !== Kind.TEXT || run.atMs < afterMs || (beforeMs && run.atMs >= beforeMs)) continue;
      if (!isAuthorWanted(model.nameOf(conversation, senderKey, senderName))) continue;
      if (hideBots && model.people.byKey.get(senderKey)?.bot) continue;
      const plain = fold(text);
      if (words.every((word) => hasWord(plain, word)))
        found.push({ ...run, bodies: [currentBody(message)] });
    }
  }
  return found.sort((a, b) => Number(b.atMs - a.atMs || b.firstSeq - a.firstSeq));
}
