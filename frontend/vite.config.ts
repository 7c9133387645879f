import { svelte } from "@sveltejs/vite-plugin-svelte";
import { build, defineConfig, type PluginOption } from "vite";
import { sitePage } from "./vite.site.ts";

/** Builds the page of saved runs after the main page, whose build empties the output folder. */
function offlineToo(): PluginOption {
  let logLevel: "info" | "warn" | "error" | "silent" | undefined;
  let folder = "";
  return {
    name: "offline-too",
    apply: "build",
    configResolved: (config) => {
      logLevel = config.logLevel;
      folder = config.build.outDir;
    },
    closeBundle: async () => {
      await build({ configFile: "vite.offline.config.ts", logLevel, build: { outDir: `${folder}/offline` } });
    },
  };
}

export default defineConfig(({ mode }) => ({
  plugins: [svelte(), mode === "site" ? sitePage() : offlineToo()],
  base: "./", // the server replaces it with its path
  build: {
    outDir: "../backend/ringscope/server/static",
    emptyOutDir: true,
    target: "es2022",
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    rolldownOptions: {
      input: mode === "site" ? "index.html" : { index: "index.html", join: "join.html" }, // phones in a lecture have a light page of their own
      checks: { bundlerTimings: false }, // no warnings about slow plugins
    },
  },
}));
