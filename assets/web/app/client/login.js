// Proves to a server who the user is, and stores the device that results.

import { concat, hex, randomId, toUtf8, userKey } from "../protocol/bytes.js";
import { Code, Feature, Refusal, hasCode } from "../protocol/codes.js";
import { preparedPassword } from "../text/password.js";
import { held } from "./outbox.js";
import { isUnchanged } from "./servers.js";
import * as storage from "./storage.js";

/** @import { Authenticated, FactorOffer, Welcome } from "../generated.js" */
/** @import { Bytes } from "../protocol/bytes.js" */
/** @import { Request } from "../protocol/codec.js" */
/** @import { Device } from "./storage.js" */
/**
 * A code of the second factor. With the seed of an offer, the login also enrols that factor. A known
 * device's signature takes the place of the code.
 * @typedef {{code?: string, seed?: Bytes, signature?: Bytes}} Factor
 */
/**
 * @typedef {{kind: "password", name: string, password: string, factor?: Factor}
 *   | {kind: "register", name: string, password: string, invite: string, factor?: Factor}
 *   | {kind: "link", device: Bytes, secret: Bytes}} Proof
 */
/** @typedef {{drafts: number, unsent: number}} Unfinished */
/**
 * Asks whether the texts of the browser's previous user may be removed for the next one.
 * @typedef {(previous: string, next: string, texts: Unfinished) => Promise<boolean>} MayReplace
 */
/**
 * Tells only the tab with the login form, since other tabs must not get an offer's secret.
 * @typedef {object} FactorListener
 * @property {(offer?: FactorOffer) => void} onNeeded With an offer, the user must enrol first.
 * @property {() => void} onAccepted
 */
/**
 * @typedef {Proof & {mayReplace?: MayReplace, keepsCopy?: boolean, listener?: FactorListener}}
 *   Credentials
 */
/** @typedef {(attempt: Request) => Promise<Authenticated>} Ask */

/** @returns {Promise<Device>} */
export async function newDevice() {
  const generated = crypto.subtle.generateKey("Ed25519", false, ["sign"]);
  const keys = /** @type {CryptoKeyPair | undefined} */ (await generated.catch(() => undefined));
  return { id: randomId(), nextNumber: 1n, keys };
}

/**
 * The device that logs in with these credentials. It is stored first: a registration whose answer
 * is lost can be repeated only by the same device. A link brings the ID of its own.
 * @param {Credentials | undefined} credentials
 * @returns {Promise<Device>}
 */
export async function deviceFor(credentials) {
  const storedDevice = await storage.load("device");
  if (storedDevice && credentials?.kind !== "link") return storedDevice;
  const fresh = await newDevice();
  if (credentials?.kind === "link") return { ...fresh, id: credentials.device };
  return storage.change((stored) => (stored.device ??= fresh));
}

/**
 * Proves that this connection holds the device's key, if it has one.
 * @param {Device} device
 * @param {Welcome} welcome
 */
async function sign({ id, keys }, { cluster, challenge }) {
  const signed = concat([toUtf8("rustchat device login 1"), cluster, id, challenge]);
  return keys && new Uint8Array(await crypto.subtle.sign("Ed25519", keys.privateKey, signed));
}

/**
 * @param {Device} device
 * @param {Credentials | undefined} credentials Without them, the token is used.
 * @param {Welcome} welcome
 * @param {Ask} ask
 */
export async function logIn(device, credentials, welcome, ask) {
  if (!credentials) {
    const signature = await sign(device, welcome);
    await ask({ token: { name: device.account?.name, token: device.token, signature } });
    return device;
  }
  const key = device.keys?.publicKey;
  const deviceKey = key && new Uint8Array(await crypto.subtle.exportKey("raw", key));
  const { mayReplace, keepsCopy = false, listener, ...proof } = credentials;
  if (proof.kind === "password" && welcome.features & Feature.SECOND_FACTOR)
    proof.factor = { ...proof.factor, signature: await sign(device, welcome) };
  const { user, name, token } = await prove(proof, deviceKey, ask).catch((error) => {
    if (hasCode(error, Code.CODE_NEEDED)) listener?.onNeeded();
    throw error;
  });
  if (!user) throw new Refusal(Code.BAD_CREDENTIALS);
  listener?.onAccepted();
  await storage.chooseCopy(keepsCopy);
  const hasEarlierLogin = device.account !== undefined;
  const loggedIn = { ...device, token, hasEarlierLogin, account: { user, name } };
  const previous = await storage.load("device");
  if (!previous?.account || isSameUser(previous, loggedIn, welcome)) {
    await replaceDevice(loggedIn);
    return loggedIn;
  }
  const { account, cluster } = previous;
  // The servers have given this ID to the next user, so the previous one needs another.
  if (hex(previous.id) === hex(device.id))
    await replaceDevice({ ...(await newDevice()), account, cluster });
  const texts = await countUnfinished();
  if (texts.drafts + texts.unsent > 0 && !(await mayReplace?.(account.name, name, texts)))
    throw new Refusal(Code.DEVICE_TAKEN);
  await storage.forgetUser(loggedIn);
  return loggedIn;
}

/** @returns {Promise<Unfinished>} */
export const countUnfinished = async () => ({
  drafts: await storage.countDrafts(),
  unsent: (await storage.loadOutbox()).length,
});

/**
 * Users can be renamed, and a cluster that has lost a user can give their ID to another.
 * @param {Device} previous
 * @param {Device} next
 * @param {Welcome} welcome
 */
const isSameUser = (previous, next, welcome) =>
  userKey(previous.account?.user) === userKey(next.account?.user) &&
  (previous.account?.name === next.account?.name || isUnchanged(previous, welcome));

/**
 * Stores a device of the same user. Send numbers are valid only for the device that gave them.
 * @param {Device} device
 */
const replaceDevice = (device) =>
  storage.change((stored) => {
    if (stored.device && hex(stored.device.id) !== hex(device.id)) {
      const why = "it is from an earlier login";
      stored.outbox = stored.outbox.map((entry) =>
        held(
          entry,
          entry.number ? `${why}, and may have arrived: check before you send it again` : why,
        ),
      );
    }
    stored.device = device;
  });

/**
 * @param {Proof} credentials
 * @param {Bytes | undefined} deviceKey
 * @param {Ask} ask
 */
async function prove(credentials, deviceKey, ask) {
  if (credentials.kind === "link") return ask({ pair: { secret: credentials.secret, deviceKey } });
  const prepared = { ...credentials, password: preparedPassword(credentials.password), deviceKey };
  if (credentials.kind === "register") return ask({ register: prepared });
  try {
    return await ask({ login: prepared });
  } catch (error) {
    // The first release hashed passwords as they were typed.
    const hasOtherForm = prepared.password !== credentials.password;
    if (!hasOtherForm || !hasCode(error, Code.BAD_CREDENTIALS)) throw error;
    return ask({ login: { ...credentials, deviceKey } });
  }
}
