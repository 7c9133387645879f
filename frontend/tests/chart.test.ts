import { expect, it } from "vitest";
import { roundNumbers } from "../src/ui/axis";
import { countPoints, pointsWithin, stairsPath } from "../src/ui/chartShapes";

it("a long run is drawn with a stroke per pixel, and keeps its peaks", () => {
  const counts = Array.from({ length: 20_000 }, (_, i) => (i === 7_777 ? 99 : i % 3));
  const path = stairsPath(
    countPoints(0, counts),
    (tick) => tick / 200,
    (count) => count,
  );
  expect(path.match(/H/g)).toHaveLength(101);
  expect(path).toContain("V99.0");
});

it("a zoomed line reaches both edges", () => {
  expect(pointsWithin(countPoints(10, [1, 2, 2, 2, 2, 3, 4]), 12, 13).map(({ x }) => x)).toEqual([11, 15]);
});

it("an axis of fractions has round tick values", () => {
  expect(roundNumbers(0, 0.35, 0.08, 0)).toEqual([0, 0.1, 0.2, 0.3]);
});
