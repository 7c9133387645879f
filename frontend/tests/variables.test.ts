import { describe, expect, it } from "vitest";
import { variablesToShow } from "../src/cpp/looks";

describe("the variables in the panel of peer 8, in snapshot 201", () => {
  it.each([
    { peer: 8, after: 201, isMoving: false, isShown: true },
    { peer: 7, after: 201, isMoving: false, isShown: false },
    { peer: 8, after: 204, isMoving: false, isShown: false },
    { peer: 8, after: 200, isMoving: false, isShown: false },
    { peer: 8, after: 200, isMoving: true, isShown: true },
    { peer: 8, after: 202, isMoving: true, isShown: false },
  ])(
    "of peer $peer after $after ticks, moving: $isMoving, are shown: $isShown",
    ({ peer, after, isMoving, isShown }) => {
      const answer = { peer, after, variables: null };
      expect(variablesToShow(answer, 8, 201, isMoving)).toBe(isShown ? answer : null);
    },
  );
});
