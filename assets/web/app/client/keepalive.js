// Notices that a server has gone silent without closing its connection.

/** @import { Connection } from "../protocol/connection.js" */

/** A page that somebody looks at pings after this silence. Hidden ones answer the server. */
const IDLE_MS = 600;
/** The least time for the pong, before other servers are tried as well. */
const PATIENCE_MS = 400;
/** The same while a part of a file is ahead of the ping. */
const UPLOAD_PATIENCE_MS = 10_000;
/** The connection is closed after this time, even if no other server answers. */
const DEAD_MS = 30_000;

export class Keepalive {
  isUploading = false;
  #connection;
  /** @type {number | undefined} */
  #pingedAt;
  #roundTripMs = 0;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  get #waitedMs() {
    const pingedAt = this.#pingedAt;
    if (pingedAt === undefined || this.#connection.heardAt >= pingedAt) return 0;
    return performance.now() - pingedAt;
  }

  get isSilent() {
    const patience = this.isUploading ? UPLOAD_PATIENCE_MS : PATIENCE_MS;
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
    this.#connection.send({ ping: {} });
  }
}
