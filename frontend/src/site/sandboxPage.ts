/**
 * The script of the sandboxed frame that starts the engine's worker.
 *
 * The frame has no origin, so the worker cannot reach the site's storage, cache or cookies. The worker inherits the
 * frame's Content Security Policy, which blocks all network requests. Unlike a frame, a worker also cannot navigate or
 * open a WebRTC connection.
 */
export const SANDBOX_SCRIPT = `onmessage = ({ source, data, ports }) => {
  if (source !== parent) return;
  const worker = new Worker("data:text/javascript," + encodeURIComponent(data.script), { type: "module" });
  worker.onerror = (error) => parent.postMessage(error.message ?? "The web worker did not start.", "*");
  worker.postMessage(data.start, [...ports, ...Object.values(data.start.files)]);
};`;

export const SANDBOX_PAGE = `<!doctype html>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; worker-src data: blob:">
<script>${SANDBOX_SCRIPT}</script>`;
