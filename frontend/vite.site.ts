import type { PluginOption } from "vite";
import { SANDBOX_SCRIPT } from "./src/site/sandboxPage.ts";

const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(SANDBOX_SCRIPT)));
/** The sandbox inherits this policy, and narrows it. */
const POLICY = [
  "default-src 'self'",
  `script-src 'self' 'wasm-unsafe-eval' blob: 'sha256-${btoa(String.fromCharCode(...digest))}'`,
  "worker-src 'self' data: blob:",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data: blob:",
  "object-src 'none'",
  "base-uri 'none'",
  "form-action 'none'",
].join("; ");

/** Makes index.html the page of the static site. `ringscope.site.build` fills in the manifest. */
export const sitePage = (): PluginOption => ({
  name: "site-page",
  transformIndexHtml: {
    order: "pre",
    handler: (html) => ({
      html: html.replace("/src/app/main.ts", "/src/site/main.ts"),
      tags: [
        { tag: "meta", attrs: { "http-equiv": "Content-Security-Policy", content: POLICY }, injectTo: "head" },
        { tag: "script", attrs: { id: "manifest", type: "application/json" }, children: "MANIFEST", injectTo: "head" },
      ],
    }),
  },
});
