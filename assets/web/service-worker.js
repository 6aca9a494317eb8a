// Keeps one whole version of the page, and answers from it first, so that the page opens while its
// server is down. It also shows pushes. The server fills in the placeholders.

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));

/** The number of the release, a hyphen, and the hash of all files. It also names their cache. */
const BUILD = "{{build}}";
const PATHS = "{{paths}}".split(" ").filter((path) => path !== "/service-worker.js");
/** The page's notification of the same message within this time is a twin of the push. */
const TWIN_MS = 45_000;
/** If `isSilent` takes longer than this, the push rings. */
const LOOKUP_MS = 1000;
const RECEIPT_ATTEMPTS = 3;
const RECEIPT_MS = 5000;
const RECEIPT_PAUSE_MS = 2000;

/** @typedef {NotificationOptions & {title: string, navigate?: string}} Pushed */

/** @type {(ms: number) => Promise<void>} */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @param {string} path */
async function fetched(path) {
  const response = await fetch(path);
  // One name may lead to servers of two versions. Only the document has the same path in both.
  const isThisVersion = path !== "/" || (await response.clone().text()).includes(BUILD);
  if (!response.ok || !isThisVersion) throw new Error(`${path} is not of the version ${BUILD}`);
  // Reading it frees the connection for the next file.
  return { path, response: new Response(await response.blob(), response) };
}

/** If this fails, the browser keeps the present version, and the page tries again. */
async function install() {
  const releases = (await caches.keys()).map((name) => parseInt(name));
  if (releases.some((release) => release > parseInt(BUILD)))
    throw new Error("a newer version is installed");
  // One at a time, to leave room for texts. Scripts that the page has loaded are in the HTTP cache.
  const files = [];
  for (const path of PATHS) files.push(await fetched(path));
  const cache = await caches.open(BUILD);
  await Promise.all(files.map(({ path, response }) => cache.put(path, response)));
}

async function activate() {
  const isOld = (/** @type {string} */ name) => name !== BUILD && parseInt(name) <= parseInt(BUILD);
  await Promise.all((await caches.keys()).filter(isOld).map((name) => caches.delete(name)));
  await worker.clients.claim();
}

/** @param {Request} request */
async function answer(request) {
  return (
    (await caches.match(request, { cacheName: BUILD, ignoreSearch: true, ignoreVary: true })) ??
    fetch(request)
  );
}

/**
 * Safari ends a subscription whose pushes show nothing, so an unreadable one is shown, too.
 * @param {PushEvent} event
 * @returns {Pushed}
 */
function readPush(event) {
  try {
    const pushed = Reflect.get(event, "notification") ?? event.data?.json().notification;
    if (pushed.title) return pushed;
  } catch {
    // The words below fit any push.
  }
  return { title: "rustchat", body: "You have a new message." };
}

/**
 * Whether the conversation is muted in this browser only. See model/mutes.js.
 * @param {string} conversation
 */
async function isMuted(conversation) {
  /** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
  const resultOf = (request) =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  const opening = indexedDB.open("rustchat");
  // Only the page may create the database.
  opening.onupgradeneeded = () => opening.transaction?.abort();
  const database = await resultOf(opening);
  const reading = database.transaction("values").objectStore("values").get("bookmarks");
  database.close();
  return (await resultOf(reading))?.mutes?.get(conversation) > Date.now();
}

/** @type {(tag: string, fragment: string) => Promise<boolean>} */
async function isSilent(tag, fragment) {
  const last = (await worker.registration.getNotifications({ tag })).at(-1)?.data;
  const isTwin = last?.fragment === fragment && Math.abs(Date.now() - last.pageMs) < TWIN_MS;
  return isTwin || isMuted(tag);
}

/** A further attempt may reach another server of the shared name. @param {string} body */
async function sendReceipt(body) {
  for (let attempt = 0; attempt < RECEIPT_ATTEMPTS; attempt++) {
    if (attempt > 0) await pause(RECEIPT_PAUSE_MS);
    const request = { method: "POST", body, signal: AbortSignal.timeout(RECEIPT_MS) };
    if ((await fetch("/push/receipt", request).catch(() => undefined))?.ok) return;
  }
}

/**
 * Closes all notifications of a deleted message. Not every browser replaces one by its tag.
 * @param {string} tag
 */
async function withdraw(tag) {
  const all = await worker.registration.getNotifications();
  const fragment = all.find((shown) => shown.tag === tag)?.data?.fragment;
  for (const shown of all)
    if (shown.tag === tag || (fragment && shown.data?.fragment === fragment)) shown.close();
}

/** An icon would make the browser wait for a dead server. @param {PushEvent} event */
async function onPush(event) {
  const {
    title,
    body,
    tag = "",
    navigate,
    requireInteraction,
    data,
    silent: isWithdrawal,
  } = readPush(event);
  const fragment = /#.*/.exec(navigate ?? "")?.[0] ?? "";
  const lookup = (isWithdrawal ? withdraw(tag) : isSilent(tag, fragment)).catch(() => false);
  const silent = Boolean((await Promise.race([lookup, pause(LOOKUP_MS)])) || isWithdrawal);
  const options = {
    body,
    tag,
    requireInteraction,
    silent,
    renotify: tag !== "" && !silent,
    // A browser that has parsed the push itself also handles the tap, and needs the address.
    navigate: event.data ? undefined : navigate,
    data: { fragment, pushMs: silent ? undefined : Date.now(), confirm: data?.confirm },
  };
  await worker.registration.showNotification(title, options);
  if (data?.receipt) await sendReceipt(data.receipt);
}

/** Only the page can log in and give the servers a new endpoint. */
async function onSubscriptionEnd() {
  new BroadcastChannel("rustchat push").postMessage("changed");
  if ((await worker.clients.matchAll({ type: "window" })).length > 0) return;
  const options = { body: "Push has stopped. Open the chat to renew it.", tag: "stopped" };
  await worker.registration.showNotification("rustchat", options);
}

/** A push whose message could not be read still names its conversation. @param {Notification} tapped */
async function open({ data, tag }) {
  const conversation = /^(room|user)-/.test(tag) ? tag : "";
  const target = data?.fragment || conversation;
  const [page] = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  if (target) page?.postMessage(target);
  // A phone may list a page that it has discarded.
  if (await page?.focus().catch(() => undefined)) return;
  const fragment = data?.fragment || (conversation && `#open=${conversation}`);
  const opened = await worker.clients.openWindow(`/${fragment}`);
  // iOS may open the app at its start instead.
  if (opened && !opened.url.endsWith(fragment)) opened.postMessage(target);
}

worker.addEventListener("install", (event) => event.waitUntil(install()));
worker.addEventListener("activate", (event) => event.waitUntil(activate()));
worker.addEventListener("message", (event) => event.data === "activate" && worker.skipWaiting());
worker.addEventListener("fetch", (event) => {
  if (event.request.url.startsWith(`${worker.location.origin}/`))
    event.respondWith(answer(event.request));
});
worker.addEventListener("push", (event) => event.waitUntil(onPush(event)));
worker.addEventListener("pushsubscriptionchange", (event) => event.waitUntil(onSubscriptionEnd()));
worker.addEventListener("notificationclick", (event) => {
  event.notification.close();
  const token = event.notification.data?.confirm;
  event.waitUntil(Promise.allSettled([open(event.notification), token && sendReceipt(token)]));
});
