import { expect, test } from "vitest";
import { describePath, numbered } from "../src/ring/connectors";
import { MAX_PATH } from "../src/wire";

const hop = (tick: number, source: number, target: number) => ({ tick, source, target });

test("messages of one tick share a number, and only a chain is called hops", () => {
  const [chain, fan] = [
    [hop(5, 1, 2), hop(9, 2, 3)],
    [hop(5, 1, 2), hop(5, 1, 3), hop(6, 3, 1)],
  ];
  expect(numbered(chain).map(({ text }) => text)).toEqual(["1", "2"]);
  expect(numbered(fan).map(({ text }) => text)).toEqual(["1", "1", "2"]);
  expect([chain, fan].map(describePath)).toEqual(["2 hops", "3 messages"]);
});

test("a truncated path is labelled with 'or more'", () => {
  expect(describePath(Array.from({ length: MAX_PATH }, (_, i) => hop(i, i, i + 1)))).toBe("200 hops or more");
});
