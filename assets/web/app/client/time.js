// Waiting.

/**
 * Resolves after this time, or earlier if the signal is aborted.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export const pause = (ms, signal) =>
  new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  });

/**
 * The pause before another attempt. It grows, and is random so that pages do not retry together.
 * @param {number} failures Those before the last one.
 * @param {number} longestMs
 */
export const backoffMs = (failures, longestMs) =>
  (Math.min(1000 * 2 ** failures, longestMs) * (1 + Math.random())) / 2;
