// Uploads the file of an unsent message, from where an earlier attempt on any server has ended.

import { concat } from "../protocol/bytes.js";
import { Code, hasCode } from "../protocol/codes.js";
import { PART_BYTES, readContent } from "./contents.js";
import * as storage from "./storage.js";
import { pause } from "./time.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Connection } from "../protocol/connection.js" */
/** @import { FileParts } from "./file-parts.js" */
/** @import { Requests } from "./requests.js" */
/** @typedef {{connection: Connection, requests: Requests, fileParts: FileParts}} Line */

const RETRY_MS = 500;

/** @param {storage.Unsent} entry */
const isWanted = async ({ key }) => (await storage.loadOutbox()).some((one) => one.key === key);

/**
 * Ends early if the user discards the message.
 * @param {storage.Unsent} entry
 * @param {Line} line
 * @param {(fraction: number) => void} onProgress
 */
export async function upload(entry, line, onProgress) {
  const { file } = entry;
  if (!file) return;
  for (; await isWanted(entry); await pause(RETRY_MS)) {
    try {
      if (await attempt({ ...entry, file }, line, onProgress)) return;
    } catch (error) {
      if (!hasCode(error, Code.OVERLOADED)) throw error;
    }
  }
  // A part that followed the user's cancellation may have begun the upload again.
  line.connection.send({ cancelUpload: { id: file.id } });
}

/**
 * Sends the bytes that the servers lack, until a part fails. Returns whether they have all.
 * @param {storage.Unsent & {file: storage.Attachment}} entry
 * @param {Line} line
 * @param {(fraction: number) => void} onProgress
 */
async function attempt(entry, { requests, fileParts }, onProgress) {
  const { to, file } = entry;
  const header = { ...to, id: file.id, info: file.info };
  const size = Number(file.info.size);
  const pipelined = fileParts.hasPieces;
  let stored = 0;
  const onAnswer = (/** @type {ServerFrame} */ { uploaded }) => {
    stored = Math.max(stored, Number(uploaded?.stored ?? 0n));
    onProgress(stored / size);
  };
  let unsent = concat([]);
  // A request without bytes asks how far the upload is.
  onAnswer(await requests.ask({ upload: { ...header, offset: 0n, data: unsent } }));

  const failed = new AbortController();
  let allAnswered = Promise.resolve();
  let offset = stored;
  while (offset < size && !failed.signal.aborted && (await isWanted(entry))) {
    if (unsent.length === 0)
      unsent = await readContent(file, offset, PART_BYTES - (offset % PART_BYTES));
    const { length, ask } = await fileParts.turnToUpload(offset, unsent.length);
    const part = { ...header, offset: BigInt(offset), data: unsent.subarray(0, length), pipelined };
    const answered = ask({ upload: part }).then(onAnswer, (error) => failed.abort(error));
    allAnswered = allAnswered.then(() => answered);
    unsent = unsent.subarray(length);
    offset += length;
    if (pipelined) continue;
    await answered;
    if (stored !== offset) break;
  }
  await allAnswered;
  failed.signal.throwIfAborted();
  return stored === size;
}
