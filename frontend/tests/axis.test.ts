import { expect, it } from "vitest";
import { timeAxis } from "../src/workbench/timeline/axis";

const READ = timeAxis([0, 700], [100, 150, 175, 200, 225, 250, 275, 296]);

it("the ticks in which something happens get most of the timeline", () => {
  expect(READ.quiet).toEqual([
    [0, 90],
    [310, 700],
  ]);
  expect(READ.shareOf(300) - READ.shareOf(100)).toBeGreaterThan(0.7);
  expect([READ.shareOf(0), READ.shareOf(700)]).toEqual([0, 1]);
});

it("converting a tick to a timeline position and back gives the same tick", () => {
  for (let tick = 0; tick <= 700; tick++) expect(READ.tickAt(READ.shareOf(tick))).toBeCloseTo(tick);
});

it("the timeline does not compress ticks with scheduled events, or a run without events", () => {
  expect(timeAxis([0, 700], [], [50, 300]).quiet).toEqual([
    [0, 40],
    [320, 700],
  ]);
  expect(timeAxis([0, 700], []).quiet).toEqual([]);
});

it("positions grow with the tick across many compressed ranges, and beyond the zoomed range", () => {
  const axis = timeAxis([105.5, 2000], [0, 300, 600, 900, 1500, 2500]);
  expect(axis.quiet).toHaveLength(5);
  for (let tick = 0; tick < 2500; tick++) expect(axis.shareOf(tick + 1)).toBeGreaterThan(axis.shareOf(tick));
  for (let tick = 106; tick <= 2000; tick++) expect(axis.tickAt(axis.shareOf(tick))).toBeCloseTo(tick);
});
