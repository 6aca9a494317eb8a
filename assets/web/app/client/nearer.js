// Looks for a server that is clearly nearer than that of a session. Cases: tests/shared/near.json.

import { LIMITS } from "../generated.js";
import { pause } from "./time.js";

/** @import { Connection } from "../protocol/connection.js" */
/** @import { Greeted, Servers } from "./servers.js" */
/** @import { Session } from "./session.js" */

/** The pause between measurements doubles. One is not enough: on a busy line, all seem as far. */
const FIRST_PAUSE_MS = 2000;
const LONGEST_PAUSE_MS = 5 * 60_000;
/** A server that welcomes the page, but then sends it away, is tried again after this time. */
const AFTER_MOVE_MS = 60_000;
/** The quickest counts, since queues and a busy page only add time. */
const PINGS = 3;
/** A server has this time for its handshakes, and again for the pings. */
const ANSWER_MS = 3000;

/**
 * The indexes of the servers that are about as near as the nearest.
 * @param {number[]} roundTripsMs Infinite for a server that has not answered.
 */
export function near(roundTripsMs) {
  const least = Math.min(...roundTripsMs);
  const most = least + Math.max(LIMITS.nearMarginMs, least / 4);
  return roundTripsMs.flatMap((ms, index) => (Number.isFinite(ms) && ms <= most ? index : []));
}

/**
 * @param {Connection} connection
 * @param {AbortSignal} over
 */
async function measure(connection, over) {
  const late = pause(ANSWER_MS, over).then(() => Infinity);
  let least = Infinity;
  for (let count = 0; count < PINGS; count++)
    least = Math.min(least, await Promise.race([connection.ping(), late]));
  return least;
}

/**
 * A follower if there is one. It is random, so that the pages of a site spread.
 * @param {Greeted[]} servers
 */
function choose(servers) {
  const followers = servers.filter(({ welcome }) => welcome.seat !== welcome.state?.leaderSeat);
  return followers.at(Math.floor(Math.random() * followers.length)) ?? servers.at(0);
}

export class NearerSearch {
  #servers;
  #movedAt = -Infinity;

  /** @param {Servers} servers */
  constructor(servers) {
    this.#servers = servers;
  }

  /**
   * Ends the session for a server that was nearer twice in a row, and returns that.
   * @param {Session} session
   * @param {AbortSignal} over
   */
  async run(session, over) {
    let { cluster } = session;
    let pauseMs = FIRST_PAUSE_MS;
    let dueAt = Math.max(performance.now() + pauseMs, this.#movedAt + AFTER_MOVE_MS);
    let wasFar = false;
    for (; !over.aborted; await pause(FIRST_PAUSE_MS, over)) {
      // A server may have come back.
      if (session.cluster !== cluster) {
        cluster = session.cluster;
        pauseMs = FIRST_PAUSE_MS;
        dueAt = 0;
      }
      if (!this.#servers.areFarApart || !session.isIdle || performance.now() < dueAt) continue;

      session.keepalive.isDialling = true;
      const others = await this.#servers.greetOthers(session, ANSWER_MS, over);
      session.keepalive.isDialling = false;
      const all = [session, ...others];
      const times = await Promise.all(all.map(({ connection }) => measure(connection, over)));
      const nearest = near(times).map((index) => all[index]);
      const isFar = nearest.length > 0 && !nearest.includes(session);
      const mayMove = isFar && wasFar && session.isIdle && !over.aborted;
      const chosen = mayMove ? choose(nearest) : undefined;
      for (const other of others) if (other !== chosen) other.connection.close();
      if (chosen) {
        this.#movedAt = performance.now();
        session.close();
        return chosen;
      }
      wasFar = isFar;
      pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
      if (!isFar) dueAt = performance.now() + pauseMs;
    }
    return undefined;
  }
}
