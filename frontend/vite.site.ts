import type { PluginOption } from "vite";
import { SANDBOX_SCRIPT } from "./src/site/sandboxPage.ts";

/** Says why the page stays empty. It is no module, since browsers refuse those in just these cases. */
const EXCUSE_SCRIPT = `
function excuse() {
  const app = document.getElementById("app");
  if (app.firstChild) return;
  app.innerHTML = '<p role="alert" style="font: 18px/1.5 system-ui; max-width: 36em; margin: 4em auto; padding: 0 1em"></p>';
  app.firstChild.textContent = location.protocol === "file:"
    ? "Ringscope cannot start from a disk: run “python3 -m http.server” in its folder, and open the address that it prints."
    : "Ringscope could not load its scripts: reload the page, or ask whoever runs this site to send all files of its folder assets, and those that end in .js as text/javascript.";
}
addEventListener("error", ({ target }) => target instanceof HTMLScriptElement && excuse(), true);
addEventListener("vite:preloadError", excuse);
`;

async function allowed(script: string): Promise<string> {
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(script)));
  return `'sha256-${btoa(String.fromCharCode(...digest))}'`;
}

/** The sandbox inherits this policy, and narrows it. */
const POLICY = [
  "default-src 'self'",
  `script-src 'self' 'wasm-unsafe-eval' blob: ${await allowed(SANDBOX_SCRIPT)} ${await allowed(EXCUSE_SCRIPT)}`,
  "worker-src 'self' data: blob:",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data: blob:",
  "object-src 'none'",
  "base-uri 'none'",
  "form-action 'none'",
].join("; ");

/** Makes index.html the page of the static site. `ringscope.server.static_site.build` fills in the manifest. */
export const sitePage = (): PluginOption => ({
  name: "site-page",
  transformIndexHtml: {
    order: "pre",
    handler: (html) => ({
      html: html.replace("/src/app/main.ts", "/src/site/main.ts"),
      tags: [
        { tag: "meta", attrs: { "http-equiv": "Content-Security-Policy", content: POLICY }, injectTo: "head" },
        { tag: "script", children: EXCUSE_SCRIPT, injectTo: "head" },
        { tag: "script", attrs: { id: "manifest", type: "application/json" }, children: "MANIFEST", injectTo: "head" },
      ],
    }),
  },
});
