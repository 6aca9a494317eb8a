// Notices that a server has gone silent without closing its connection.

/** @import { Connection } from "../protocol/connection.js" */
/** @import { FileParts } from "./file-parts.js" */

/** A page that somebody looks at pings after this silence. Hidden ones answer the server. */
const IDLE_MS = 600;
/** The least time for the pong, before other servers are tried as well. */
const PATIENCE_MS = 400;
/** The same while files or handshakes are ahead of the ping or its pong. */
const LOADED_PATIENCE_MS = 1500;
/** Files can explain a silence of this length: a whole chunk at 64 kbit/s, or lost packets. */
const THIN_LINE_MS = 12_000;
/** The connection is closed after this time, even if no other server answers. */
const DEAD_MS = 30_000;

export class Keepalive {
  /** Handshakes with other servers share the line. */
  isDialling = false;
  #connection;
  #fileParts;
  /** @type {number | undefined} */
  #pingedAt;
  #roundTripMs = 0;

  /**
   * @param {Connection} connection
   * @param {FileParts} fileParts
   */
  constructor(connection, fileParts) {
    this.#fileParts = fileParts;
    this.#connection = connection;
  }

  get #waitedMs() {
    const pingedAt = this.#pingedAt;
    if (pingedAt === undefined || this.#connection.heardAt >= pingedAt) return 0;
    return performance.now() - pingedAt;
  }

  /** The silence alone is no reason to leave the server. */
  get mayBeCongested() {
    return (this.#fileParts.isBusy || this.isDialling) && this.#waitedMs < THIN_LINE_MS;
  }

  get isSilent() {
    if (this.#fileParts.isSendingChunks) return !this.mayBeCongested;
    const patience = this.mayBeCongested ? LOADED_PATIENCE_MS : PATIENCE_MS;
    return this.#waitedMs > Math.max(patience, Math.min(3 * this.#roundTripMs, DEAD_MS / 10));
  }

  tick() {
    if (this.#waitedMs > DEAD_MS) this.#connection.close();
    if (this.#waitedMs > 0) return;
    if (this.#pingedAt !== undefined) this.#roundTripMs = this.#connection.heardAt - this.#pingedAt;
    this.#pingedAt = undefined;
    const idleMs = document.hidden ? DEAD_MS : IDLE_MS;
    if (performance.now() - this.#connection.heardAt < idleMs) return;
    this.#pingedAt = performance.now();
    void this.#connection.ping();
  }
}
