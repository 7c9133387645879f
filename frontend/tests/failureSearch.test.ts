import { expect, it, vi } from "vitest";
import { failureSearch } from "../src/hunt/failureSearch.svelte";

vi.mock("../src/run/api", () => ({
  ApiError: class extends Error {},
  endHunt: async () => {},
  startHunt: async () => ({ job: "job", state: "done", assumptions: [], findings: [] }),
}));

it.each([false, true])(
  "reuses the results of a search (strict: %s) only for the same kind of search",
  async (strict) => {
    await failureSearch.start("name", "MAX_NNB: 3", strict);
    failureSearch.open("name", "MAX_NNB: 3", strict);
    expect(failureSearch.latest).not.toBeNull();
    failureSearch.open("name", "MAX_NNB: 3", !strict);
    expect(failureSearch.latest).toBeNull();
  },
);

it.each(["running", "cancelled", "failed"] as const)("starts again if a %s search has found nothing", async (state) => {
  await failureSearch.start("name", "MAX_NNB: 3", true);
  failureSearch.latest = { ...failureSearch.latest!, state };
  failureSearch.open("name", "MAX_NNB: 3", true);
  expect(failureSearch.latest).toBeNull();
});
