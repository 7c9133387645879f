import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig } from "vite";

/** The page of a saved run: one script and one style sheet, which the server embeds in a single file. */
export default defineConfig({
  plugins: [svelte()],
  publicDir: false,
  build: {
    outDir: "../backend/ringscope/server/static/offline",
    emptyOutDir: false, // The folder contains the lock of make.py.
    reportCompressedSize: false,
    target: "es2022",
    modulePreload: false,
    cssCodeSplit: false,
    chunkSizeWarningLimit: 700, // in kB; this page cannot be split
    rolldownOptions: {
      checks: { bundlerTimings: false },
      input: "src/app/savedRunMain.ts",
      output: { codeSplitting: false, entryFileNames: "page.js", assetFileNames: "page[extname]" },
    },
  },
});
