import { expect, it } from "vitest";
import { timeAxis } from "../src/workbench/timeline/axis";

const READ = timeAxis([0, 700], [100, 150, 175, 200, 225, 250, 275, 296]);

it("the ticks in which something happens get most of the timeline", () => {
  expect(READ.quiet).toEqual([
    [0, 92],
    [312, 700],
  ]);
  expect(READ.shareOf(300) - READ.shareOf(100)).toBeGreaterThan(0.7);
  expect([READ.shareOf(0), READ.shareOf(700)]).toEqual([0, 1]);
});

it("converting a tick to a timeline position and back gives the same tick", () => {
  for (let tick = 0; tick <= 700; tick++) expect(READ.tickAt(READ.shareOf(tick))).toBeCloseTo(tick);
});

it("the timeline does not compress ticks with scheduled events, or a run without events", () => {
  expect(timeAxis([0, 700], [], [50, 300]).quiet).toEqual([
    [0, 42],
    [316, 700],
  ]);
  expect(timeAxis([0, 700], []).quiet).toEqual([]);
});
