// Keeps a session with some server, in the one tab that has the connection.

import { Code, Refusal, explain, hasCode } from "../protocol/codes.js";
import { dropCopy } from "./database.js";
import { deviceName } from "./device-name.js";
import { deviceFor } from "./login.js";
import { NearerSearch } from "./nearer.js";
import { Servers, hasLeader, hasMajority } from "./servers.js";
import { Renewed, SentAway, Session } from "./session.js";
import * as storage from "./storage.js";
import { pause } from "./time.js";

/** @import { Cluster, Cursor } from "../generated.js" */
/** @import { ClientEvent, Status } from "./events.js" */
/** @import { Credentials } from "./login.js" */
/** @import { Greeted } from "./servers.js" */
/** @import { AskEarly } from "./session.js" */
/** @import { Device } from "./storage.js" */

const TICK_MS = 100;
/** While a majority is up, an election gets this long before the page reads without a leader. */
const ELECTION_MS = 3000;
/** A server without a leader is left for one that has one; they are asked at this interval. */
const LOOK_AROUND_MS = 1500;
/** A login with a password fails if no server has decided on it within this time. */
const LOGIN_MS = 8000;
/** For this long, that time begins anew when a busy server asks for a short wait. */
const BUSY_LOGIN_MS = 60_000;
/** The servers' addresses are requested at this interval, and sooner while some are missing. */
const URLS_MS = 60_000;
const MISSING_URLS_MS = 1000;
const STORAGE_RETRY_MS = 1000;

/**
 * Whether the cluster has lost a server between these two views.
 * @param {Cluster | undefined} before
 * @param {Cluster | undefined} after
 */
const showsFailure = (before, after) =>
  before && after && (after.live < before.live || after.term > before.term);

export class Driver {
  /** @type {Session | undefined} */
  #session;
  /** @type {Cursor | undefined} */
  #cursor;
  #servers = new Servers();
  #nearer = new NearerSearch(this.#servers);
  #stop = new AbortController();
  #emit;
  #askEarly;
  /** @type {Credentials | undefined} */
  #credentials;
  /** When the last session ended, or the login began. */
  #lostAt = performance.now();
  #loginEndsAt = this.#lostAt + LOGIN_MS;
  /** @type {Status["problem"]} */
  #problem;
  /** @type {Status["loginDelay"]} */
  #loginDelay;

  /**
   * @param {(event: ClientEvent) => void} emit
   * @param {Credentials | undefined} credentials
   * @param {AskEarly} askEarly
   */
  constructor(emit, credentials, askEarly) {
    this.#emit = (/** @type {ClientEvent} */ event) => {
      if (!this.#stop.signal.aborted) emit(event);
    };
    this.#credentials = credentials;
    this.#askEarly = askEarly;
  }

  /** The session, once it is ready. */
  get session() {
    return this.#session?.isReady ? this.#session : undefined;
  }

  /** Ends when it is stopped, or when the user must log in. */
  async run() {
    /** @type {Greeted | undefined} */
    let next;
    while (!this.#stop.signal.aborted) {
      const shortestRound = pause(TICK_MS, this.#stop.signal);
      try {
        const [device] = await Promise.all([deviceFor(this.#credentials), this.#servers.load()]);
        if (!device.token && !this.#credentials) return this.#report("logged-out");
        this.#report(this.#credentials ? "logging-in" : "connecting");
        const greeted = next ?? (await this.#find(device));
        next = greeted && (await this.#serve(greeted, device));
        await shortestRound;
      } catch (error) {
        next = undefined;
        this.#problem = { text: explain(error) };
        this.#report("connecting");
        await pause(STORAGE_RETRY_MS, this.#stop.signal);
      }
    }
    next?.connection.close();
  }

  stop() {
    this.#stop.abort();
    this.#session?.close();
  }

  wake() {
    this.#servers.endRests();
  }

  /** @param {Status["phase"]} phase */
  #report(phase) {
    const session = this.session;
    const server = session && {
      url: session.connection.url,
      seat: session.welcome.seat,
      cluster: session.cluster,
    };
    const loginDelay = phase === "logging-in" ? this.#loginDelay : undefined;
    this.#emit({ type: "status", status: { phase, problem: this.#problem, loginDelay, server } });
  }

  /**
   * Restarts the time limit of a login while the cluster has no majority, and tells the user.
   * @param {Cluster | undefined} state
   */
  #delayLogin(state) {
    if (!this.#credentials || !state?.voters) return;
    const before = this.#loginDelay;
    if (hasMajority(state)) this.#loginDelay = undefined;
    else {
      this.#loginDelay = `No majority (${state.live} of ${state.voters} servers up).`;
      this.#lostAt = performance.now();
      this.#loginEndsAt = this.#lostAt + LOGIN_MS;
    }
    if (this.#loginDelay !== before) this.#report("logging-in");
  }

  /**
   * Gives up if a login takes too long, unless it waits for a majority.
   * @param {Device} device
   */
  async #find(device) {
    for (; !this.#stop.signal.aborted; await pause(TICK_MS, this.#stop.signal)) {
      const found = await this.#servers.dial(device, this.#stop.signal);
      const state = found?.welcome.state;
      this.#delayLogin(state);
      const waitedMs = performance.now() - this.#lostAt;
      const mayRead = !this.#credentials && (!hasMajority(state) || waitedMs > ELECTION_MS);
      if (found && (hasLeader(state) || mayRead)) return found;
      found?.connection.close();
      const other = this.#servers.otherCluster;
      if (other && !this.#problem) {
        this.#problem = {
          text: `This address now leads to another cluster, ${other}. Log out to join it.`,
        };
        if (!this.#credentials) this.#report("connecting");
      }
      if (this.#credentials && performance.now() > this.#loginEndsAt) {
        const why = state ? "The servers are electing a leader." : "No server answers.";
        this.#problem ??= { text: `${why} Try again in a moment.` };
        this.#credentials = undefined;
        return undefined;
      }
      if (this.#credentials && this.#loginDelay) await pause(LOOK_AROUND_MS, this.#stop.signal);
    }
    return undefined;
  }

  /**
   * Runs a session until it ends, or until a better server is found, which it returns.
   * @param {Greeted} greeted
   * @param {Device} device
   */
  async #serve(greeted, device) {
    const session = new Session(greeted, device, this.#emit);
    session.cursor = this.#cursor;
    session.askEarly = this.#askEarly;
    const over = new AbortController();
    const ticks = setInterval(() => {
      session.keepalive.tick();
      session.sender?.tick();
    }, TICK_MS);
    this.#session = session;
    if (this.#stop.signal.aborted) session.close();
    const searches = [
      this.#findBetter(session, over.signal),
      this.#nearer.run(session, over.signal),
    ];
    const error = await this.#runSession(session, over.signal).catch(
      (/** @type {unknown} */ why) => why,
    );
    over.abort();
    clearInterval(ticks);
    session.close();
    this.#session = undefined;
    this.#cursor = session.cursor ?? this.#cursor;
    if (session.isReady) this.#lostAt = performance.now();
    const [next, surplus] = (await Promise.all(searches)).filter(Boolean);
    surplus?.connection.close();
    await this.#onEnd(session, error);
    return next;
  }

  /**
   * @param {Session} session
   * @param {AbortSignal} over
   */
  async #runSession(session, over) {
    await session.logIn(this.#credentials);
    // The password is kept until the session is ready, since the device may have to be renewed.
    if (this.#credentials?.kind === "link") this.#credentials = undefined;
    if (this.#credentials?.kind === "register") {
      const { name, password, factor, keepsCopy } = this.#credentials;
      this.#credentials = { kind: "password", name, password, factor, keepsCopy };
    }
    let hasBegun = false;
    session.onChange = () => {
      if (!session.isReady) return;
      if (!hasBegun) this.#onReady(session, over);
      hasBegun = true;
      this.#report(session.isReadOnly ? "read-only" : "live");
    };
    await session.run();
  }

  /**
   * @param {Session} session
   * @param {AbortSignal} over
   */
  #onReady(session, over) {
    this.#credentials = undefined;
    this.#problem = undefined;
    this.#servers.hasServed(session);
    session.connection.send({ setPresence: { visible: true, others: true } });
    session.connection.send({ watchPeople: {} });
    session.connection.send({ suggestDeviceName: { name: deviceName(navigator.userAgent) } });
    void this.#followUrls(session, over);
  }

  /**
   * @param {Session} session
   * @param {AbortSignal} over
   */
  async #followUrls(session, over) {
    for (let waitMs = MISSING_URLS_MS; !over.aborted; waitMs = Math.min(2 * waitMs, URLS_MS)) {
      const { webUrls } = await session.requests
        .ask({ askWebUrls: {} })
        .catch(() => ({ webUrls: undefined }));
      if (webUrls) await this.#servers.learn(webUrls, session.device).catch(() => {});
      await pause(webUrls?.complete ? URLS_MS : waitMs, over);
    }
  }

  /**
   * While the server is silent or has no leader, asks the others. Ends the session only for one
   * that is better, so a slow network causes no change.
   * @param {Session} session
   * @param {AbortSignal} over
   */
  async #findBetter(session, over) {
    for (let askedAt = 0; !over.aborted; await pause(TICK_MS, over)) {
      const since = Math.max(askedAt, session.leaderlessSince ?? Infinity);
      if (!session.keepalive.isSilent && performance.now() < since + LOOK_AROUND_MS) continue;
      const found = await this.#servers.dial(session.device, over, session.connection.url);
      askedAt = performance.now();
      if (!found) continue;
      const state = found.welcome.state;
      const isStuck =
        session.leaderlessSince !== undefined && !session.isReady && !session.isReadOnly;
      const isBetter = hasLeader(state) ? session.leaderlessSince !== undefined : isStuck;
      const isUsable = hasLeader(state) || (!hasMajority(state) && !this.#credentials);
      const { isSilent, mayBeCongested } = session.keepalive;
      const isDead = isSilent && (!mayBeCongested || showsFailure(session.cluster, state));
      if (isUsable && (isDead || isBetter)) {
        session.close();
        return found;
      }
      found.connection.close();
      // Handshakes would take the rest of a thin line.
      if (mayBeCongested) await pause(LOOK_AROUND_MS, over);
    }
    return undefined;
  }

  /**
   * @param {Session} session
   * @param {unknown} error
   */
  async #onEnd(session, error) {
    if (this.#stop.signal.aborted || (error instanceof Renewed && this.#credentials)) return;
    const retryAfterMs = error instanceof SentAway ? error.retryAfterMs : 0;
    const isLoggedOut = hasCode(error, Code.UNKNOWN_DEVICE, Code.BAD_CREDENTIALS);
    // A server without a leader rejects a device that it knows as revoked. It may have missed a
    // later login, so that is final only for the offline cache of a device that has logged in once.
    const mayBeOutdated = session.isReadOnly && session.device.hasEarlierLogin;
    if (isLoggedOut && !mayBeOutdated && (await dropCopy())) this.#emit({ type: "copy" });
    const isTemporary = session.isReadOnly || hasCode(error, Code.DISCONNECTED, Code.OVERLOADED);
    if (!(error instanceof Refusal) || isTemporary) {
      // This is how a read-only session ends when a leader is back.
      const mayReturn = session.isReadOnly && error instanceof SentAway && retryAfterMs === 0;
      if (!mayReturn) this.#servers.rest(session.connection.url, retryAfterMs);
      if (isLoggedOut) this.#problem = { text: "No majority, and a server rejects this device." };
      else if (!session.isReady && !hasCode(error, Code.DISCONNECTED))
        this.#problem = { text: explain(error) };
      this.#delayLogin(session.cluster);
      const retryAt = performance.now() + retryAfterMs;
      const isShortWait = retryAfterMs > 0 && retryAfterMs < LOGIN_MS;
      if (isShortWait && retryAt < this.#lostAt + BUSY_LOGIN_MS)
        this.#loginEndsAt = retryAt + LOGIN_MS;
      if (retryAt > this.#loginEndsAt) this.#credentials = undefined;
      return;
    }
    if (!this.#credentials && !isLoggedOut && session.isReady) {
      this.#emit({ type: "warning", text: error.message });
      return this.#servers.rest(session.connection.url, LOGIN_MS);
    }
    const isRevoked = !this.#credentials && isLoggedOut && !(error instanceof Renewed);
    const text = isRevoked ? "This device was logged out. Log in again." : explain(error);
    this.#problem = { code: error.code, text };
    this.#credentials = undefined;
    await storage.change((stored) => {
      stored.device &&= { ...stored.device, token: undefined };
    });
    await storage.save("conversations", []);
  }
}
