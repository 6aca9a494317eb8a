// Uploads the file of an unsent message, from where an earlier attempt on any server has ended.

import { LIMITS } from "../generated.js";
import { Code, hasCode } from "../protocol/codes.js";
import { readContent } from "./contents.js";
import * as storage from "./storage.js";
import { pause } from "./time.js";

/** @import { ServerFrame } from "../generated.js" */
/** @import { Request } from "../protocol/codec.js" */

/** Parts are small while one takes longer than this, since messages wait behind it. */
const QUICK_PART_MS = 500;
const RETRY_MS = 500;

/**
 * Ends early if the user discards the message.
 * @param {storage.Unsent} entry
 * @param {(frame: Request) => Promise<ServerFrame>} ask
 * @param {(fraction: number) => void} onProgress
 */
export async function upload({ key, to, file }, ask, onProgress) {
  if (!file) return;
  const { id, info } = file;
  const size = Number(info.size);
  let offset = 0;
  // A request without bytes asks how far the upload is.
  let length = 0;
  while (offset < size) {
    if (!(await storage.loadOutbox()).some((entry) => entry.key === key)) return;
    const data = await readContent(file, offset, length);
    const sentFrom = offset;
    const began = performance.now();
    try {
      const { uploaded } = await ask({ upload: { ...to, id, info, offset: BigInt(offset), data } });
      offset = Number(uploaded?.stored ?? 0n);
    } catch (error) {
      if (!hasCode(error, Code.OVERLOADED)) throw error;
      length = 0;
      await pause(RETRY_MS);
      continue;
    }
    if (length > 0 && offset <= sentFrom) await pause(RETRY_MS);
    const isQuick = performance.now() - began < QUICK_PART_MS;
    length = isQuick ? Math.min(length + LIMITS.fileChunk, LIMITS.filePart) : LIMITS.fileChunk;
    onProgress(offset / size);
  }
}
