/** Keeps the static site for visits without a network. `make site` puts VERSION and FILES in front. */
const PREFIX = `ringscope ${registration.scope} `;
const CACHE = PREFIX + VERSION;
/** Milliseconds that a visit waits for a newer page. All other files have their hash in their name. */
const PATIENCE = 700;

oninstall = (event) => {
  const requests = FILES.map(
    (file) => new Request(file, { cache: file.startsWith("assets/") ? "force-cache" : "no-cache" }),
  );
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(requests)));
};

onactivate = (event) => event.waitUntil(dropOldVersions());

async function dropOldVersions() {
  for (const name of await caches.keys()) if (name.startsWith(PREFIX) && name !== CACHE) await caches.delete(name);
}

onfetch = (event) => event.respondWith(answer(event.request));

async function answer(request) {
  const kept = await caches.match(request.url.replace(/(index\.html)?([?#].*)?$/, ""));
  if (!kept || request.mode !== "navigate") return kept ?? fetch(request);
  const newest = fetch(request).then(
    (response) => (response.ok ? response : kept),
    () => kept,
  );
  return Promise.race([newest, new Promise((resolve) => setTimeout(resolve, PATIENCE, kept))]);
}
