import { expect, test } from "vitest";
import { chooseLabels } from "../src/views/members/matrixLabels";

const ONE_TO_TEN = [14, 14, 14, 14, 14, 14, 14, 14, 14, 22];

test.each([
  [18, [], [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]],
  [15, [], [1, 2, 4, 6, 8, 10]],
  [10, [], [2, 4, 6, 8, 10]],
  [5, [], [1, 5, 10]],
  [10, [2], [1, 3, 6, 8, 10]],
])("matrix labels keep apart with cells of %i px and highlights %j", (size, highlighted, peers) => {
  expect(chooseLabels(ONE_TO_TEN, size, highlighted).map((index) => index + 1)).toEqual(peers);
});
