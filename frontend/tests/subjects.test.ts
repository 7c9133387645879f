import { expect, it } from "vitest";
import { decidingMoment, subjectsOf } from "../src/why/subjects";
import type { Explanation, ExplanationStep } from "../src/wire";
import { operation } from "./fixtures";

const step = (tick: number, fact: object = {}) => ({ tick, peers: [3], fact }) as unknown as ExplanationStep;
const steps = [step(100), step(144, { transaction: 1 }), step(152), step(152), step(160)];
const explanation: Explanation = { question: "", answer: "", steps, tick: 152, key: "a", transaction: 2 };
const OPERATIONS = [operation(1, { ended: 144 }), operation(2, { started: 150, ended: 152 })];

it("an explanation opens at the last step of its deciding tick, and shows the end of its operation", () => {
  expect(decidingMoment(explanation, OPERATIONS)).toEqual({ step: 3, tick: 152 });
  expect(decidingMoment({ ...explanation, tick: null }, [])).toEqual({ step: 4, tick: 160 });
  expect(decidingMoment({ ...explanation, tick: 150 }, OPERATIONS)).toEqual({ step: 1, tick: 152 });
});

it("a step shows its own operation, else the explained operation while it is running", () => {
  const shown = (step: ExplanationStep) => subjectsOf(explanation, step, OPERATIONS, step.tick).operation?.transaction;
  expect([steps[1]!, steps[2]!, steps[4]!].map(shown)).toEqual([1, 2, undefined]);
});
