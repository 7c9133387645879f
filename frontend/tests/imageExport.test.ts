import { expect, it } from "vitest";
import { imageName } from "../src/workbench/imageExport";

it("an image's name describes its content and is valid on every file system", () => {
  expect(imageName({ run: "my run/2", seed: 42, tick: 226, view: "ring" })).toBe(
    "ringscope-my-run-2-seed42-tick226-ring",
  );
});
