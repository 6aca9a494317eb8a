// Keeps one whole version of the page, and answers from it first, so that the page opens while its
// server is down. The server fills in the placeholders.

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));

/** The number of the release, a hyphen, and the hash of all files. It also names their cache. */
const BUILD = "{{build}}";
const PATHS = "{{paths}}".split(" ").filter((path) => path !== "/service-worker.js");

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

/** @param {string} conversation */
async function open(conversation) {
  const [page] = await worker.clients.matchAll({ type: "window" });
  page?.postMessage(conversation);
  await (page ? page.focus() : worker.clients.openWindow(`/#open=${conversation}`));
}

worker.addEventListener("install", (event) => event.waitUntil(install()));
worker.addEventListener("activate", (event) => event.waitUntil(activate()));
worker.addEventListener("message", (event) => event.data === "activate" && worker.skipWaiting());
worker.addEventListener("fetch", (event) => {
  if (event.request.url.startsWith(`${worker.location.origin}/`))
    event.respondWith(answer(event.request));
});
worker.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(open(event.notification.tag));
});
