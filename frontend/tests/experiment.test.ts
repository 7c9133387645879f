import { expect, test } from "vitest";
import { conclusions } from "../src/experiment/conclusion";
import { estimate, hasNoEffect, meanCurves } from "../src/experiment/curves";
import { parseValues } from "../src/experiment/values";
import { csvFile } from "../src/ui/download";

test.each([
  ["10, 5;5.0  3,", "3 5 10"],
  ["[0,1,2]", "0 1 2"],
  ["1-3, 8", "1 2 3 8"],
  ["1..3", "1 2 3"],
  ["0 to 0.3 by 0.1", "0 0.1 0.2 0.3"],
  ["0,0.5", "0 0.5"],
  ["10%, 50 %, 5%", "5% 10% 50%"],
  ["0.2, 10%, 0.1, 7%, 0.07", "7% 10% 0.2"],
  ["0% to 50% by 10%", "0% 10% 20% 30% 40% 50%"],
  ["10-30 % by 10", "10% 20% 30%"],
  ["0 to 0.2 by 10%", "0% 10% 20%"],
  ["gossip, ALL_TO_ALL", "GOSSIP ALL_TO_ALL"],
])("the values %s are read", (text, values) => expect(parseValues(text, 6).join(" ")).toBe(values));

test.each(["", "5 to 1", "0 to 0.5", "1 to 5 by 0", "1 to 9999999999", "0,1; 0,2"])(
  "the values '%s' are refused",
  (text) => expect(() => parseValues(text, 6)).toThrow(RangeError),
);

test.each([
  [2, 12.706],
  [6, 2.571],
  [20, 2.093],
  [100, 1.984],
])("the confidence interval of %i runs uses the tabulated t value", (n, t) => {
  const { y, high } = estimate(Array.from({ length: n }, (_, i) => (i % 2 ? 21 : 19)));
  expect((high! - y) * Math.sqrt(n - 1)).toBeCloseTo(t, 2);
});

const FANOUT = { setting: "FANOUT", values: ["1", "4"] };
const runsOf = (value: string, ...all: (number | null)[]) =>
  all.map((latency, i) => ({ values: { FANOUT: value }, seed: i + 1, numbers: { latency } }));

test("a point is the mean of the measured values, and refers to the closest run", () => {
  const [many, single] = meanCurves([...runsOf("1", 1, null, 5, 12), ...runsOf("4", 3)], [FANOUT], "latency")[0]!
    .points;
  expect(many).toMatchObject({ x: 1, y: 6, run: { seed: 3 }, label: "mean of 3 of 4 runs" });
  expect([single!.x, single!.low]).toEqual([4, undefined]);
});

test("a setting has no effect if each seed gives the same numbers", () => {
  expect(hasNoEffect([...runsOf("1", 1, 2), ...runsOf("4", 1, 2)], FANOUT)).toBe(true);
  expect(hasNoEffect([...runsOf("1", 1, 2), ...runsOf("4", 2, 1)], FANOUT)).toBe(false);
});

const WITH = "With 4 instead of 1 for gossip targets per tick (FANOUT)";
test.each([
  [[9, 10, 11, 10, 10], [3, 4, 5, 4, 5], `${WITH}, ticks per successful operation fall from 10 to 4.2.`],
  [[1, 1, 1, 1, 1], [1.02, 1.02, 1.02, 1.02, 1.02], `${WITH}, ticks per successful operation rise from 1 to 1.02.`],
  [Array(5).fill(11_800), Array(5).fill(11_801), `${WITH}, these runs show no clear difference.`],
  [[0, 0, 0, 0, 50], [0, 0, 0, 0, 0], `${WITH}, these runs show no clear difference.`],
  [[9, 9, 9, 9, null], [3, 3, 3, 3, 3], `${WITH}, these runs show no clear difference.`],
  [[9, 9], [3, 3], "A conclusion needs at least 5 seeds for each point."],
])("the conclusion from %j and %j says only what the intervals support", (single, four, sentence) =>
  expect(conclusions([...runsOf("1", ...single), ...runsOf("4", ...four)], [FANOUT], ["latency"])).toEqual([sentence]),
);

test("the conclusion considers the values between the first and the last", () => {
  const factor = { setting: "FANOUT", values: ["1", "2", "4"] };
  const conclude = (...means: number[]) =>
    conclusions(
      factor.values.flatMap((value, i) => runsOf(value, ...Array<number>(5).fill(means[i]!))),
      [factor],
      ["latency"],
    )[0];
  expect(conclude(3, 9, 3)).toMatch(/^With 2 instead of 1 .* rise from 3 to 9\.$/);
  expect(conclude(3, 9, 1)).toMatch(/^With 4 instead of 2 .* fall from 9 to 1\.$/);
  expect(conclude(3, 9, 9)).toMatch(/^With 4 instead of 1 .* rise from 3 to 9\.$/);
  expect(conclude(3, 3, 3)).toMatch(/^With 1, 2 and 4 .* no clear difference\.$/);
});

test("exported text is not interpreted as a formula by a spreadsheet", async () => {
  expect(await csvFile([["=1+1", 'a, "b"', null, -1]]).text()).toBe(`'=1+1,"a, ""b""",,-1\n`);
});
