import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig } from "vite";
import { sitePage } from "./vite.site.ts";

export default defineConfig(({ mode }) => ({
  plugins: [svelte(), mode === "site" && sitePage()],
  base: "./", // the server replaces it with its path
  build: {
    outDir: "../backend/ringscope/server/static",
    emptyOutDir: true,
    reportCompressedSize: false,
    target: "es2022",
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    rolldownOptions: {
      input: mode === "site" ? "index.html" : { index: "index.html", join: "join.html" }, // phones in a lecture have a light page of their own
      checks: { bundlerTimings: false }, // no warnings about slow plugins
    },
  },
}));
