/**
 * The frame in which the engine's worker is started.
 *
 * The frame has no origin, so the worker reaches no storage, cache or cookie of the site. The worker inherits the frame's
 * policy, which allows no address. And unlike a frame, a worker can neither navigate nor open a peer connection.
 */
export const SANDBOX_SCRIPT = `onmessage = ({ source, data, ports }) => {
  if (source !== parent) return;
  const worker = new Worker("data:text/javascript," + encodeURIComponent(data.script), { type: "module" });
  worker.onerror = (error) => parent.postMessage(error.message ?? "Its worker did not start.", "*");
  worker.postMessage(data.start, [...ports, ...Object.values(data.start.files)]);
};`;

export const SANDBOX_PAGE = `<!doctype html>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; worker-src data: blob:">
<script>${SANDBOX_SCRIPT}</script>`;
