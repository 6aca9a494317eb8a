// Decides what an excerpt lacks, and fetches that in small steps.

import { Code, hasCode } from "../../protocol/codes.js";
import { fetchPage } from "../history.js";
import { MOST_MESSAGES, bytesOf, emptyAt, messageOf } from "./excerpt.js";

/** @import { Run } from "../../generated.js" */
/** @import { Kept } from "../../client/copy-store.js" */
/** @import { Conversation } from "../conversation.js" */
/** @import { Source } from "../history.js" */
/** @typedef {{conversation: Conversation, kept: Kept}} State */
/**
 * @typedef {object} Result
 * @property {Run[]} runs
 * @property {Kept} [fresh] Replaces the excerpt before the runs are added.
 * @property {bigint[]} [pins] The seqs of those that were requested.
 * @property {boolean} [isRetained] The servers still have the oldest saved message.
 */
/**
 * @typedef {object} Step
 * @property {(state: State, isRetentionDue: boolean) => boolean} isDue
 * @property {(state: State, request: Source["request"]) => Promise<Result>} fetch
 */

/** An answer is ahead of new texts on the line, so it should have at most this size as stored. */
const PAGE_BYTES = 10_000;
/** The size of a conversation's messages is unknown at first. */
const FIRST_PAGE = 2;
const PAGE_GROWTH = 4;

/** @param {Kept} kept */
function pageLength({ runs }) {
  if (runs.length === 0) return BigInt(FIRST_PAGE);
  const fitting = Math.ceil((PAGE_BYTES * runs.length) / bytesOf(runs));
  return BigInt(Math.min(fitting, PAGE_GROWTH * runs.length));
}

/**
 * @param {Conversation} conversation
 * @param {Kept} kept
 */
const missingPins = ({ details, firstSeq }, { runs, from, fetchedPins }) =>
  (details?.pins ?? []).filter(
    ({ seq }) =>
      firstSeq <= seq &&
      seq < from &&
      !fetchedPins.includes(seq) &&
      !runs.some((run) => run.firstSeq === seq),
  );

/** @type {Step["fetch"]} */
async function fetchPins({ conversation, kept }, request) {
  const pins = missingPins(conversation, kept);
  const runs = [];
  for (const { message } of pins) {
    const fetchMessage = { conversation: conversation.id, message, withChanges: true };
    try {
      runs.push(...((await request({ fetchMessage })).history?.runs ?? []));
    } catch (error) {
      if (!hasCode(error, Code.NO_SUCH_MESSAGE)) throw error;
    }
  }
  return { runs, pins: pins.map(({ seq }) => seq) };
}

/** @type {Step["fetch"]} */
async function fetchNewer(state, request) {
  const { conversation, kept } = state;
  const { lastSeq } = conversation;
  const length = pageLength(kept);
  if (lastSeq - kept.to <= MOST_MESSAGES)
    return fetchPage(request, conversation, kept.to + 1n, kept.to + length);
  // The gap may hide deletions, so all is replaced, but only once the pins are here again.
  const fresh = emptyAt(lastSeq);
  const { runs, pins } = await fetchPins({ ...state, kept: fresh }, request);
  const page = await fetchPage(request, conversation, lastSeq - length + 1n, lastSeq);
  return { runs: [...runs, ...page.runs], pins, fresh };
}

/** @type {Step["fetch"]} */
const fetchOlder = ({ conversation, kept }, request) =>
  fetchPage(request, conversation, kept.from - pageLength(kept), kept.from - 1n);

/**
 * Servers do not report what retention removes. An answer that begins with placeholders ends with
 * the last of them.
 * @type {Step["fetch"]}
 */
async function checkRetention({ conversation: { id: conversation }, kept }, request) {
  const from = kept.runs[0].firstSeq;
  const read = async (/** @type {bigint} */ to) =>
    (await request({ fetch: { conversation, from, to } })).history?.runs ?? [];
  const [oldest] = await read(from);
  if (!oldest || !messageOf(oldest).isPlaceholder) return { runs: [], isRetained: true };
  const more = await read(kept.to);
  return { runs: [oldest, ...more.filter((run) => messageOf(run).isPlaceholder)] };
}

/** The most urgent first: texts that must go, then those that matter most. @type {Step[]} */
export const STEPS = [
  { isDue: ({ conversation, kept }) => kept.to < conversation.lastSeq, fetch: fetchNewer },
  {
    isDue: ({ kept }, isRetentionDue) => isRetentionDue && kept.runs.length > 0,
    fetch: checkRetention,
  },
  {
    isDue: ({ conversation, kept }) => missingPins(conversation, kept).length > 0,
    fetch: fetchPins,
  },
  {
    isDue: ({ conversation, kept }) => kept.from > kept.floor && kept.to <= conversation.lastSeq,
    fetch: fetchOlder,
  },
];
