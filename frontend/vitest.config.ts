import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig } from "vitest/config";

export default defineConfig({
  plugins: [svelte()],
  // Svelte's client runtime, not the one for server-side rendering.
  resolve: { conditions: ["browser"] },
  // A thread for each file starts faster than a process.
  test: { include: ["tests/**/*.test.ts"], pool: "threads" },
});
