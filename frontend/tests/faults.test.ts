import { describe, expect, it } from "vitest";
import type { FaultView } from "../src/wire";
import { layoutFaults, MAX_CHORDS, pairsOf } from "../src/ring/faultShapes";
import { splitOf } from "../src/run/split";
import { layoutNodes } from "../src/ring/ringLayout";
import { ringGeometry } from "../src/ring/ringSize";
import { fault, peer } from "./fixtures";

const oneWay = (sources: readonly number[], targets: readonly number[]) => [{ sources, targets }];
const between = (some: readonly number[], others: readonly number[]) => [
  ...oneWay(some, others),
  ...oneWay(others, some),
];
const ALL = oneWay([], []);

it.each([
  [oneWay([3], [5]), 1],
  [between([3], [5]), 1],
  [oneWay([1, 2], [2, 3]), 3],
  [oneWay([3], []), 9],
  [[...oneWay([1], [5, 6]), ...oneWay([5, 6], [1, 2])], 4],
  [ALL, 45],
])("%j are %i pairs of ten peers", (links, count) => {
  expect(pairsOf(links, 10).count).toBe(count);
});

describe("a fault on the ring", () => {
  const drawn = (size: number, ...faults: readonly FaultView[]) => {
    const peers = Array.from({ length: size }, (_, i) => peer(i + 1, { position: i / size }));
    const frame = ringGeometry(760, 600, size);
    return layoutFaults(faults, layoutNodes(peers, frame, new Set()), frame);
  };

  it("is a chord per affected link, with an arrow if it affects one direction", () => {
    const { chords, badges } = drawn(10, fault("cuts", { links: oneWay([3], [5, 6]) }));
    expect(chords.map(({ key, arrow }) => [key, arrow !== null])).toEqual([
      ["0 3 5", true],
      ["0 3 6", true],
    ]);
    expect(badges).toEqual([]);
  });

  it("is one chord for both directions", () => {
    const { chords } = drawn(10, fault("cuts", { links: [...oneWay([3], [5]), ...oneWay([5], [3, 4])] }));
    expect(chords.map(({ key, arrow }) => [key, arrow !== null])).toEqual([
      ["0 3 5", false],
      ["0 5 4", true],
    ]);
  });

  it("is one line to the center if it affects all links of a peer", () => {
    const { chords, badges } = drawn(
      2000,
      fault("holds", { links: oneWay([3], []) }),
      fault("loses", { links: [...oneWay([3], []), ...oneWay([], [3])] }),
    );
    expect(chords.map(({ key, arrow }) => [key, arrow !== null])).toEqual([
      ["0 3", true],
      ["1 3", false],
    ]);
    expect(badges).toEqual([]);
  });

  it("is a badge with the number of links if there are too many", () => {
    const links = between([1, 2, 3, 4, 5], [6, 7, 8, 9, 10, 11, 12, 13, 14]);
    const { chords, badges } = drawn(20, fault("cuts", { links }), fault("loses", { links, label: "30 %" }));
    expect(chords).toEqual([]);
    expect(badges.map((badge) => badge.text)).toEqual(["cuts 45 links", "30 % on 45 links"]);
    expect(badges[0]!.sources).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]);
    expect(MAX_CHORDS).toBe(40);
    expect(drawn(2000, fault("cuts", { links })).badges[0]!.text).toBe("cuts very many links");
  });

  it("is a badge if it affects all messages, or no peer in particular", () => {
    const { badges } = drawn(
      10,
      fault("loses", { links: ALL, label: "30 %" }),
      fault("crashes", { label: "every 25" }),
    );
    expect(badges.map((badge) => badge.text)).toEqual(["30 %", "every 25"]);
  });

  it("is not drawn on links if it affects peers", () => {
    const pause = fault("stops", { peers: [3], links: between([3], [1]) });
    const reachable = fault("cuts", { peers: [4] });
    expect(drawn(10, pause, reachable)).toEqual({ chords: [], badges: [] });
  });

  it("is a partition if it cuts all links between groups", () => {
    const apart = [...oneWay([1, 2], [3, 4, 5, 6]), ...oneWay([3, 4, 5], [1, 2, 6]), ...oneWay([6], [1, 2, 3, 4, 5])];
    const cut = fault("cuts", { links: apart });
    expect(splitOf([cut], 6)?.sides).toEqual([[1, 2], [3, 4, 5], [6]]);
    expect(splitOf([cut], 7)).toBeNull();
    expect(splitOf([fault("loses", { links: apart })], 6)).toBeNull();
  });

  it("is a partition if it isolates a single peer", () => {
    expect(splitOf([fault("cuts", { links: [...oneWay([3], []), ...oneWay([], [3])] })], 4)?.sides).toEqual([
      [1, 2, 4],
      [3],
    ]);
  });
});
