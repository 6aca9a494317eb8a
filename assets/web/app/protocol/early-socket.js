// The WebSocket that index.html opens while the modules load. Its address is in localStorage, since
// only that can be read without waiting.

/** @typedef {{address: string, socket: WebSocket, events: MessageEvent[]}} EarlySocket */

/** @type {EarlySocket | undefined} */
let early = Reflect.get(globalThis, "earlySocket");

/** The origin of its server. */
export const earlyUrl = early && new URL(early.address.replace(/^ws/, "http")).origin;

/**
 * Returns it once, with the messages that have arrived, if it has this address and is not closed.
 * @param {string} address
 */
export function takeEarlySocket(address) {
  const taken = early;
  early = undefined;
  if (taken?.address === address && taken.socket.readyState <= WebSocket.OPEN) return taken;
  taken?.socket.close();
  return undefined;
}

/** @param {string | undefined} address For the next visit. */
export function setEarlySocket(address) {
  try {
    if (address) localStorage.setItem("socket", address);
    else localStorage.removeItem("socket");
  } catch {
    // The next visit dials later.
  }
}
