import { describe, expect, it } from "vitest";
import { type Banner, composeBanner, describeDeed, describePlan, type NewestFault } from "../src/run/banner";
import type { Headline } from "../src/run/headline";
import type { RunResult } from "../src/run/runResult";
import type { ActionInfo } from "../src/wire";

const TEST: Headline = { text: "Test 1.", detail: "Waiting.", tone: "plain", isTest: true };
const PROGRESS: Headline = { text: "Noticed.", tone: "plain", isProgress: true };
const FAILED_CHECK: Headline = { text: "A check has failed.", tone: "bad", why: "check=read.1" };
const DAMAGE: Headline = { text: "Keys are lost.", tone: "doubtful" };
const ERROR: Headline = { text: "KeyError. In line 3.", tone: "bad", covers: ["code"] };

const fault = (tone: Headline["tone"], isRecovering = false): NewestFault => ({
  ...{ deed: "You did it.", isRecovering, isAfterHarm: false },
  answer: { text: "Answer.", detail: "Evidence.", tone },
});
const textsOf = ({ sentences }: Banner) => sentences.map(({ text }) => text);
const requiredOf = ({ sentences }: Banner) => sentences.filter(({ rank }) => rank === 0).map(({ text }) => text);

describe("while a run plays", () => {
  it("the leading line comes first, and the test follows it", () => {
    expect(textsOf(composeBanner([TEST], null, null))).toEqual(["Test 1.", "Waiting."]);
    expect(textsOf(composeBanner([DAMAGE, TEST], null, null))).toEqual([DAMAGE.text, "Test 1.", "Waiting."]);
  });

  it("a fault without an answer is followed by the progress of the recovery", () => {
    const banner = composeBanner([TEST, PROGRESS], null, fault("plain", true));
    expect(textsOf(banner)).toEqual(["You did it.", "Noticed.", "Evidence.", "Test 1."]);
    expect(banner.tone).toBe("plain");
  });

  it.each(["good", "doubtful", "bad"] as const)("an answer in the tone %s leads, and gives the colour", (tone) => {
    const banner = composeBanner([TEST], null, fault(tone));
    expect([banner.tone, ...textsOf(banner)]).toEqual([tone, "Answer.", "Evidence.", "Test 1."]);
  });

  it("a test that has ended is left to the Grade panel", () => {
    expect(textsOf(composeBanner([{ ...TEST, isOver: true }], null, fault("good")))).toEqual(["Answer.", "Evidence."]);
  });

  it("a fault after the harm comes before the answer, which does not name it", () => {
    const banner = composeBanner([TEST], null, { ...fault("doubtful"), isAfterHarm: true });
    expect(textsOf(banner).slice(0, 2)).toEqual(["You did it.", "Answer."]);
  });

  it("a good answer does not hide damaged keys", () => {
    const banner = composeBanner([DAMAGE, TEST], null, fault("good"));
    expect(banner).toMatchObject({ tone: "doubtful", linked: DAMAGE });
    expect(textsOf(banner)).toContain(DAMAGE.text);
  });

  it("a red banner does not begin with a good answer, which moves into the details", () => {
    const survived = fault("good");
    const banner = composeBanner([FAILED_CHECK, TEST], null, survived);
    expect([banner.tone, ...textsOf(banner)]).toEqual(["bad", "You did it.", FAILED_CHECK.text, "Test 1."]);
    expect(banner.told).not.toContain(survived.answer);
  });

  it("an error in the code is never shortened", () => {
    expect(requiredOf(composeBanner([ERROR], null, null))).toEqual([ERROR.text]);
    expect(requiredOf(composeBanner([ERROR], null, fault("bad")))).toEqual(["You did it.", ERROR.text]);
  });

  it("waiting actions come first", () => {
    expect(textsOf(composeBanner([TEST], null, fault("good"), "Planned"))[0]).toBe("Planned");
  });
});

it("a result keeps its word and the first sentence of its cause, whatever the answer for a fault is", () => {
  const words = { text: "Failed.", detail: "Cause in a.py. More.", advice: "Fix it.", tested: "Tested." };
  const result: RunResult = { ...words, outcome: "failed", tone: "bad", parts: [], isError: false };
  const banner = composeBanner([result, DAMAGE], result, fault("good"));
  expect([banner.tone, textsOf(banner).join(" ")]).toEqual(["bad", Object.values(words).join(" ")]);
  expect(requiredOf(banner)).toEqual(["Failed.", "Cause in a.py."]);
});

describe("what the user did", () => {
  const crash = (peer: number) => ({
    text: `FAIL ${peer}`,
    words: `crashed peer ${peer}`,
    deed: "crashed",
    peers: [peer],
  });
  const other = (text: string, words: string) => ({ text, words, deed: "", peers: [] });
  const deedOf = (...actions: object[]) => {
    const all = actions.map((action, tick) => ({ tick, ...action }) as ActionInfo);
    const lines = all.map(({ tick, text }) => `AT ${tick} ${text}`);
    return describeDeed(lines, [...all, { tick: 99, ...crash(9) } as unknown as ActionInfo]);
  };
  const SPLIT = other("PARTITION HALVES", "split the network");

  it("names each kind of fault once", () => {
    expect(deedOf(SPLIT, crash(5), crash(3))).toBe("You split the network and crashed peers 3 and 5.");
  });

  it("names only the last action if all names are too long", () => {
    expect(deedOf(SPLIT, crash(5), other("DROP 0.3", "let messages get lost"), other("HEAL", "ended the faults"))).toBe(
      "You ended the faults, after 3 other actions.",
    );
  });
});

it("a long list of planned actions shows only the last five", () => {
  const actions = Array.from({ length: 1000 }, (_, key) => `READ k${key}`);
  expect(describePlan(actions, 50)).toBe(
    "1,000 actions planned for tick 50: …, READ k995, READ k996, READ k997, READ k998, READ k999",
  );
  expect(describePlan(["FAIL 3"], 50)).toBe("1 action planned for tick 50: FAIL 3");
});
