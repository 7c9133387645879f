import { expect, test } from "vitest";
import * as rt from "../src/site/kernelRuntime";

const EDGES = [0, 1, 7, 2 ** 24, 2 ** 31, 2 ** 32 - 1, 3 * 2 ** 48 + 5, 2 ** 53 - 1].flatMap((value) => [
  value,
  -value,
]);

test("the kernel runtime computes integers exactly, also in arrays", () => {
  const cell = rt.zeros(1, rt.int64);
  for (const a of EDGES) {
    cell.set(0, a);
    for (const b of EDGES) {
      const [x, y] = [BigInt(a), BigInt(b)];
      const found = [
        cell.at(-1),
        rt.and(a, b),
        rt.or(a, b),
        rt.xor(a, b),
        rt.shiftRight(rt.multiply(a, b), 32),
        rt.shiftLeft(a, 24),
      ];
      expect(found.map((value) => BigInt(value as number))).toEqual([x, x & y, x | y, x ^ y, (x * y) >> 32n, x << 24n]);
    }
  }
  expect(rt.divmod(-7, 5)).toEqual([-2, 3]);
});

test("the kernel runtime throws on a bad index, an array used as a number, and an overflow", () => {
  const row = rt.zeros([2, 3], rt.int16).at(0) as rt.NdArray;
  expect(() => row.set(3, 1)).toThrow("out of bounds");
  expect(() => Number(row)).toThrow("whole arrays");
  expect(() => rt.arange(1).set(0, 2 ** 53)).toThrow("53 bits");
});
