// Finds a server that answers, among all that this page has heard of.

import { CLIENT_FEATURES, Feature, PURPOSE_CHAT, VERSION } from "../generated.js";
import { hex } from "../protocol/bytes.js";
import { Connection, socketAddress } from "../protocol/connection.js";
import { earlyUrl, setEarlySocket } from "../protocol/early-socket.js";
import * as storage from "./storage.js";
import { pause } from "./time.js";

/** @import { Cluster, WebUrls, Welcome } from "../generated.js" */
/** @import { Device } from "./storage.js" */
/** @typedef {{connection: Connection, welcome: Welcome}} Greeted */

/** The next server is dialled after this time, without waiting for the one before. */
const STAGGER_MS = 300;
/** Time for the welcome, on a slow phone too. */
const WELCOME_MS = 8000;
/** A server without a leader is chosen if no better one answers within this time. */
const BETTER_MS = 700;
/** Browsers delay all further WebSockets of a page whose attempts fail in quick succession. */
const FIRST_REST_MS = 250;
const LONGEST_REST_MS = 4000;
/** Half of the time that a server waits for a login. */
const SPARE_MS = 5000;

/** A connection for a login that is being typed. @type {Connection | undefined} */
let spare;
/** Dialled first, also after another tab has had the connection. */
let preferredUrl = earlyUrl;

/** @param {Cluster | undefined} state */
export const hasLeader = (state) => Boolean(state?.leaderSeat);

/** @param {Cluster | undefined} state */
export const hasMajority = (state) => state !== undefined && state.live > state.voters / 2;

/**
 * Whether this is the cluster that the device knows, with the same history.
 * @param {Device} device
 * @param {Welcome} welcome
 */
export const isUnchanged = ({ cluster }, welcome) =>
  !cluster ||
  (hex(cluster.id) === hex(welcome.cluster) && cluster.generation === welcome.generation);

/**
 * @param {Device} device
 * @param {Welcome} welcome
 * @returns {"usable" | "not now" | "other cluster"}
 */
function judge(device, welcome) {
  const { cluster } = device;
  if (!cluster || isUnchanged(device, welcome)) return "usable";
  const isSame = hex(cluster.id) === hex(welcome.cluster);
  const succeeds =
    welcome.features & Feature.SUCCEEDS && welcome.former.map(hex).includes(hex(cluster.id));
  if (!isSame && !succeeds) return "other cluster";
  const isOlder = isSame && welcome.generation < cluster.generation;
  return isOlder || !hasLeader(welcome.state) ? "not now" : "usable";
}

export class Servers {
  /** The name of another cluster that has answered since the last usable server. */
  otherCluster = "";
  urls = [location.origin];
  /** Only then can one of them be clearly nearer. */
  areFarApart = false;
  /** @type {Map<string, {failures: number, until: number}>} */
  #rests = new Map();

  async load() {
    const [urls = [], areFarApart = false] = await Promise.all([
      storage.load("urls"),
      storage.load("areFarApart"),
    ]);
    this.urls = [...new Set([location.origin, ...urls])];
    this.areFarApart = areFarApart;
  }

  /**
   * Stores the cluster's list, and dials the new addresses once. A browser may ask before it lets a
   * page into a private network, and should not do so first in an outage.
   * @param {WebUrls} answer
   * @param {Device} device
   */
  async learn({ urls, complete }, device) {
    const previous = this.urls;
    this.urls = [...new Set([location.origin, ...urls, ...(complete ? [] : previous)])];
    if (this.urls.join() === previous.join()) return;
    await storage.save("urls", this.urls);
    for (const url of this.urls) if (!previous.includes(url)) void isReachable(url, device);
  }

  /**
   * Leaves a server alone for a time that grows with its failures.
   * @param {string} url
   * @param {number} [atLeastMs]
   */
  rest(url, atLeastMs = 0) {
    const failures = this.#rests.get(url)?.failures ?? 0;
    const ms = Math.max(atLeastMs, Math.min(FIRST_REST_MS * 2 ** failures, LONGEST_REST_MS));
    this.#rests.set(url, { failures: failures + 1, until: performance.now() + ms });
  }

  /**
   * Decides where the next visit begins.
   * @param {Greeted & {device: Device}} session
   */
  hasServed({ connection: { url }, welcome: { features, state }, device }) {
    this.#rests.delete(url);
    // A server knows only the distances of those that are up.
    const mayStillBe = this.areFarApart && state?.live !== state?.voters;
    const areFarApart = Boolean(features & Feature.FAR_APART) || mayStillBe;
    if (areFarApart !== this.areFarApart) storage.save("areFarApart", areFarApart).catch(() => {});
    this.areFarApart = areFarApart;
    preferredUrl = areFarApart ? url : location.origin;
    setEarlySocket(socketAddress(preferredUrl, helloOf(device)));
  }

  /**
   * The other servers that answer within this time and have a leader.
   * @param {Greeted & {device: Device}} session
   * @param {number} ms
   * @param {AbortSignal} signal
   */
  async greetOthers({ connection: own, device }, ms, signal) {
    const urls = this.urls.filter((url) => url !== own.url);
    const late = pause(ms, signal);
    const greet = async (/** @type {string} */ url) => {
      if (!this.#isRested(url)) return [];
      const connection = connect(url, device);
      const welcome = await Promise.race([welcomeOf(connection), late]);
      if (welcome && isUnchanged(device, welcome) && hasLeader(welcome.state))
        return [{ connection, welcome }];
      connection.close();
      return [];
    };
    return (await Promise.all(urls.map(greet))).flat();
  }

  /** @param {string} url */
  #isRested(url) {
    return (this.#rests.get(url)?.until ?? 0) <= performance.now();
  }

  /** Call this when the network may be back. */
  endRests() {
    for (const rest of this.#rests.values()) rest.until = 0;
  }

  /**
   * The first server with a leader, or else the one with the latest term.
   * @param {Device} device
   * @param {AbortSignal} signal
   * @param {string} [except]
   * @returns {Promise<Greeted | undefined>}
   */
  async dial(device, signal, except) {
    const failures = (/** @type {string} */ url) => this.#rests.get(url)?.failures ?? 0;
    const urls = this.urls.filter((url) => url !== except);
    urls.sort((a, b) => Number(b === preferredUrl) - Number(a === preferredUrl));
    urls.sort((a, b) => failures(a) - failures(b));
    const decided = new AbortController();
    const over = AbortSignal.any([signal, decided.signal]);
    /** @type {Connection[]} */
    const connections = [];
    /** @type {Greeted[]} */
    const usable = [];
    /** @type {Promise<void>[]} */
    const attempts = [];
    for (const url of urls.filter((url) => this.#isRested(url))) {
      if (over.aborted) break;
      const connection = connect(url, device);
      connections.push(connection);
      const attempt = welcomeOf(connection).then((welcome) => {
        if (over.aborted) return;
        const verdict = welcome ? judge(device, welcome) : "not now";
        if (verdict === "other cluster") this.otherCluster = welcome?.clusterName ?? "";
        if (!welcome || verdict !== "usable") return this.rest(url);
        this.otherCluster = "";
        usable.push({ connection, welcome });
        if (hasLeader(welcome.state)) decided.abort();
        else void pause(BETTER_MS + STAGGER_MS * urls.length, over).then(() => decided.abort());
      });
      attempts.push(attempt);
      await Promise.race([attempt, pause(STAGGER_MS, over)]);
    }
    await Promise.race([Promise.all(attempts), pause(WELCOME_MS, over)]);
    decided.abort();
    const term = (/** @type {Greeted} */ { welcome }) => Number(welcome.state?.term);
    usable.sort((a, b) => term(b) - term(a));
    const best = usable.find(({ welcome }) => hasLeader(welcome.state)) ?? usable.at(0);
    const chosen = signal.aborted ? undefined : best;
    for (const other of connections) if (other !== chosen?.connection) other.close();
    return chosen;
  }
}

/** @param {Pick<Device, "id">} device */
function helloOf(device) {
  const hello = { min: VERSION, max: VERSION, features: CLIENT_FEATURES, purpose: PURPOSE_CHAT };
  return { hello: { ...hello, device: device.id, placed: true } };
}

/**
 * @param {string} url
 * @param {Pick<Device, "id">} device
 */
function connect(url, device) {
  const hello = helloOf(device);
  if (spare?.address !== socketAddress(url, hello) || spare.isClosed)
    return new Connection(url, hello);
  const taken = spare;
  spare = undefined;
  return taken;
}

/**
 * Opens the connection that a login in the next seconds will use.
 * @param {Pick<Device, "id">} device
 */
export async function dialAhead(device) {
  if (spare) return;
  const connection = connect(preferredUrl ?? location.origin, device);
  spare = connection;
  await pause(SPARE_MS);
  if (spare !== connection) return;
  spare = undefined;
  connection.close();
}

/**
 * Any other answer, such as the redirect of a drained server, means "try the next".
 * @param {Connection} connection
 */
async function welcomeOf(connection) {
  const timer = setTimeout(() => connection.close(), WELCOME_MS);
  const frame = await connection.next().catch(() => undefined);
  clearTimeout(timer);
  return frame?.welcome;
}

/**
 * @param {string} url
 * @param {Pick<Device, "id">} device
 */
export async function isReachable(url, device) {
  const connection = connect(url, device);
  const welcome = await welcomeOf(connection);
  connection.close();
  return welcome !== undefined;
}
