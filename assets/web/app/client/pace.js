// Lets long work take turns with the user's input and with drawing.

const TURN_MS = 8;

/** Unlike a timer, this is not slowed down in a hidden tab. */
export const nextTask = () =>
  new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => resolve(port1.close());
    port2.postMessage(0);
  });

/**
 * Returns a function to await between small steps. It throws once the signal is aborted.
 * @param {AbortSignal} signal
 */
export function pacer(signal) {
  let began = performance.now();
  return async () => {
    if (performance.now() - began > TURN_MS) {
      await nextTask();
      began = performance.now();
    }
    signal.throwIfAborted();
  };
}
