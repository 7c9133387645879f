import { describe, expect, it } from "vitest";
import { flightAt, createFlights, MAX_FLIGHTS, progress } from "../src/ring/flights";
import { placeLabels } from "../src/ring/peerLabels";
import { layoutNodes, markAt, shiftedLike, positionsAfter, positionsOf, spread, TURN } from "../src/ring/ringLayout";
import { along } from "../src/ring/ringPaths";
import { ringGeometry } from "../src/ring/ringSize";
import { boxAround, placeTags, sharedArea } from "../src/ring/tags";
import { textWidth } from "../src/ring/textWidth";
import { roleOf } from "../src/run/messages";
import { peer } from "./fixtures";

/** Irregular, reproducible positions. */
const scattered = (n: number) =>
  Array.from({ length: n }, (_, i) => peer(i + 1, { position: (i * 0.7548776662 + 0.3) % 1, copies: i % 9 }));

const gaps = (angles: readonly number[]): number[] => {
  const sorted = angles.map((a) => ((a % TURN) + TURN) % TURN).sort((a, b) => a - b);
  return sorted.map((a, i) => (i ? a - sorted[i - 1]! : a + TURN - sorted.at(-1)!));
};

describe("spreading angles", () => {
  it("does not move angles with enough room", () => {
    expect(spread([1, 2, 3], 0.5)).toEqual([1, 2, 3]);
  });

  it("centers a crowd on its mean, in order", () => {
    const [a, b] = spread([1, 1.1], 0.3);
    expect(a).toBeCloseTo(0.9);
    expect(b).toBeCloseTo(1.2);
  });

  it("works across the top of the circle", () => {
    const [a, b] = spread([TURN - 0.01, 0.01], 0.3);
    expect(Math.cos(a! - b!)).toBeCloseTo(Math.cos(0.3));
  });

  it.each([2, 10, 60, 140])("keeps %i peers apart", (n) => {
    const gap = (0.9 * TURN) / n;
    const angles = spread(
      scattered(n).map((p) => p.position * TURN),
      gap,
    );
    expect(Math.min(...gaps(angles))).toBeGreaterThan(gap - 1e-9);
  });

  it("shares the circle when there is no room", () => {
    const angles = spread(Array<number>(20).fill(1), 1);
    expect(Math.min(...gaps(angles))).toBeGreaterThan((0.95 * TURN) / 20);
  });
});

const NO_PEERS: ReadonlySet<number> = new Set();

describe("positions of peers", () => {
  const nodes = layoutNodes(
    [peer(1, { position: 0.5 }), peer(2, { position: 0.1 })],
    ringGeometry(760, 600, 2),
    NO_PEERS,
  );
  const order = (places: Parameters<typeof positionsOf>[1]) => positionsOf(nodes, places).map(({ peer }) => peer);

  it("are one per peer, all virtual nodes, or none if there are too many", () => {
    expect(order([])).toEqual([2, 1]);
    expect(
      order([
        [0.5, 0.2, 0.3],
        [0.1, 0.4],
      ]),
    ).toEqual([2, 1, 1, 2, 1]);
    expect(order(null)).toEqual([]);
  });

  it("lead from a key to its replicas, also across the top", () => {
    const clockwise = positionsOf(nodes, [
      [0.5, 0.2, 0.3],
      [0.1, 0.4],
    ]);
    const after = (share: number) => positionsAfter(share * TURN, [1, 2], clockwise).map(({ angle }) => angle / TURN);
    expect(after(0.25)).toEqual([0.3, 0.4]);
    expect(after(0.45)).toEqual([0.5, 0.1]);
  });
});

describe("the mark of a key", () => {
  const frame = ringGeometry(760, 600, 10, { scale: 1.6, isPlain: true });
  const half = 0.6 * frame.em;

  it("is at its position if there is room", () => {
    const nodes = layoutNodes([peer(1, { position: 0.5 }), peer(2, { position: 0.1 })], frame, NO_PEERS);
    expect(markAt(0.3, nodes, frame, half).angle).toBeCloseTo(0.3 * TURN);
  });

  it("is never under a disc", () => {
    const nodes = layoutNodes(scattered(10), frame, NO_PEERS);
    for (let position = 0; position < 1; position += 0.01) {
      const mark = markAt(position, nodes, frame, half);
      for (const node of nodes)
        expect(Math.hypot(mark.x - node.x, mark.y - node.y)).toBeGreaterThan(node.r + 0.9 * half);
    }
  });
});

it.each([
  ["only discs", 10, {}, 2.1],
  ["value tags", 10, { hasTags: true }, 3.6],
  ["numbers outside the discs", 100, {}, 3.6],
])("a ring without labels leaves a margin for %s", (_, peerCount, options, marginEm) => {
  const { hasLabels, cx, radius, em } = ringGeometry(360, 600, peerCount, options);
  expect(hasLabels).toBe(false);
  expect((cx - radius) / em).toBeCloseTo(marginEm);
});

it("a narrow ring makes space for attributes only if it is plain", () => {
  const hasLabels = (isPlain: boolean) => ringGeometry(360, 600, 5, { isPlain, attributeCharacters: 9 }).hasLabels;
  expect([hasLabels(true), hasLabels(false)]).toEqual([true, false]);
});

describe("discs and labels", () => {
  it.each([1, 3, 10, 30, 60, 120])("of %i peers never overlap", (n) => {
    const frame = ringGeometry(760, 600, n);
    const nodes = layoutNodes(scattered(n), frame, NO_PEERS);
    for (const a of nodes)
      for (const b of nodes) if (a.peer < b.peer) expect(Math.hypot(a.x - b.x, a.y - b.y)).toBeGreaterThan(a.r + b.r);
    const notes = new Map(
      nodes.filter(({ peer }) => n <= 30 && peer % 5 === 0).map(({ peer }) => [peer, "suspected by 3/9"]),
    );
    const labels = placeLabels(nodes, notes, frame);
    const rows = labels.flatMap(({ x, y, anchor, number, lines }) =>
      [...(number ? [number] : []), ...lines].map((_, i) => ({ x, y: y + i * 1.15 * frame.em, anchor })),
    );
    for (const a of rows)
      for (const b of rows)
        if (a !== b && a.anchor === b.anchor && Math.abs(a.x - b.x) < 16)
          expect(Math.abs(a.y - b.y)).toBeGreaterThanOrEqual(frame.em);
  });

  it.each([
    [360, 384],
    [780, 600],
    [2000, 1300],
  ])("fit into %i by %i pixels", (width, height) => {
    for (const n of [1, 10, 50, 1000]) {
      const frame = ringGeometry(width, height, n);
      for (const { x, y, r } of layoutNodes(scattered(n), frame, NO_PEERS)) {
        expect(Math.min(x - r, width - x - r)).toBeGreaterThan(0);
        expect(Math.min(y - r, height - y - r)).toBeGreaterThan(0);
      }
    }
  });

  it.each([
    [360, 384, 1],
    [480, 420, 1],
    [560, 480, 1],
    [912, 780, 1.6],
    [1700, 1300, 1.6],
  ])("of any length stay inside %i by %i pixels", (width, height, scale) => {
    for (const n of [3, 10, 50, 1000])
      for (const note of ["coordinator", "suspected by 998/999", "a_word_that_is_longer_than_any_margin"]) {
        const frame = ringGeometry(width, height, n, { scale, isPlain: scale > 1 });
        const notes = new Map(Array.from({ length: Math.min(n, 50) }, (_, i) => [n - i, note]));
        for (const { x, y, size, anchor, number, lines } of placeLabels(
          layoutNodes(scattered(n), frame, new Set(notes.keys())),
          notes,
          frame,
        )) {
          const widest = size * Math.max(...[number, ...lines].map((line) => textWidth(line)));
          expect(anchor === "end" ? x - widest : width - x - widest).toBeGreaterThan(0);
          expect(y).toBeGreaterThan(size / 2);
        }
      }
  });

  it.each([480, 560])("are whole in a column of %i pixels", (width) => {
    const frame = ringGeometry(width, 480, 10);
    const notes = new Map(scattered(10).map(({ peer }) => [peer, "suspected by 3/7"]));
    const labels = placeLabels(layoutNodes(scattered(10), frame, NO_PEERS), notes, frame);
    expect(labels.map(({ lines, size }) => [lines.join(" "), size])).toEqual(Array(10).fill(["suspected by 3/7", 13]));
  });

  it("are omitted if they would shrink the ring too much", () => {
    const [wide, high] = [
      ringGeometry(900, 800, 10, { scale: 1.6, isPlain: true }),
      ringGeometry(600, 800, 10, { scale: 1.6, isPlain: true }),
    ];
    expect([wide.hasLabels, high.hasLabels]).toEqual([true, false]);
    expect(high.radius).toBeGreaterThan(0.35 * 600);
  });

  it("stay off a disc at the top edge", () => {
    const frame = ringGeometry(900, 500, 1);
    const nodes = layoutNodes([peer(1, { position: 0.005 })], frame, NO_PEERS);
    const [label] = placeLabels(nodes, new Map([[1, "suspected by 7/7"]]), frame);
    expect(label!.x - nodes[0]!.x).toBeGreaterThan(nodes[0]!.r);
  });

  it("get a leader only if they are far from their disc", () => {
    const frame = ringGeometry(760, 600, 10);
    const leaders = (peers: ReturnType<typeof scattered>) => {
      const notes = new Map(peers.map(({ peer }) => [peer, "suspected by 3/7"]));
      return placeLabels(layoutNodes(peers, frame, NO_PEERS), notes, frame).filter(({ leader }) => leader);
    };
    expect(leaders([peer(1, { position: 0.25 })])).toEqual([]);
    expect(leaders(Array.from({ length: 5 }, (_, i) => peer(i + 1, { position: 0.08 })))).not.toEqual([]);
  });

  it("are dropped if they still overlap, unless they show attributes", () => {
    // So many peers at the bottom push one label onto another.
    const peers = scattered(19).map((view) => ({ ...view, position: 0.5 }));
    const frame = ringGeometry(760, 600, peers.length);
    const nodes = layoutNodes(peers, frame, NO_PEERS);
    const notes = new Map(peers.map(({ peer }) => [peer, "failed"]));
    const attributes = new Map(peers.map(({ peer }) => [peer, ["failed"]]));
    expect(placeLabels(nodes, notes, frame)).toHaveLength(18);
    expect(placeLabels(nodes, new Map(), frame, attributes)).toHaveLength(19);
  });

  it("are thinned out in large clusters, except highlighted ones", () => {
    const frame = ringGeometry(760, 600, 120);
    const labels = placeLabels(layoutNodes(scattered(120), frame, NO_PEERS), new Map([[7, "failed at 9"]]), frame);
    expect(labels.length).toBeLessThan(40);
    expect(labels.find(({ peer }) => peer === 7)).toMatchObject({ number: "7", lines: ["failed at 9"] });
  });

  it("are limited to highlighted peers in very large clusters", () => {
    const frame = ringGeometry(760, 600, 1000);
    const nodes = layoutNodes(scattered(1000), frame, new Set([7, 8]));
    expect(nodes.filter(({ isDisc }) => isDisc).map(({ peer }) => peer)).toEqual([7, 8]);
    expect(placeLabels(nodes, new Map([[7, "failed"]]), frame).map(({ peer }) => peer)).toEqual([7]);
  });
});

it("a key is drawn between the same two peers, however far their discs are shifted", () => {
  const nodes = layoutNodes(scattered(30), ringGeometry(760, 600, 30), NO_PEERS);
  const order = nodes.toSorted((a, b) => a.angle - b.angle);
  const clockwise = (from: number, to: number) => (to - from + 2 * TURN) % TURN;
  order.forEach((after, i) => {
    const before = order.at(i - 1)!;
    const drawn = shiftedLike(nodes)((before.angle + clockwise(before.angle, after.angle) / 2) % TURN);
    expect(clockwise(before.shown, drawn)).toBeCloseTo(clockwise(before.shown, after.shown) / 2);
  });
});

it.each([
  [760, 480],
  [340, 440],
])("the values of three neighbours hide no disc and not each other, in %i by %i pixels", (width, height) => {
  const frame = ringGeometry(width, height, 10, { hasTags: true });
  const order = layoutNodes(scattered(10), frame, NO_PEERS).sort((a, b) => a.angle - b.angle);
  const discs = order.map((node) => boxAround(node, node.r));
  for (let first = 0; first < 10; first++) {
    const three = [0, 1, 2].map((i) => order[(first + i) % 10]!);
    const wanted = three.map(({ x, y, r, shown }) => ({ x, y, r: r + 2, angle: shown, width: 62, height: 20 }));
    const tags = placeTags(wanted, discs, frame);
    for (const tag of tags) {
      const others = [...discs, ...tags.filter((other) => other !== tag)];
      expect(Math.max(...others.map((other) => sharedArea(tag, other)))).toBeLessThan(0.05 * 62 * 20);
      expect(Math.abs(tag.x - width / 2) + tag.width / 2).toBeLessThanOrEqual(width / 2);
    }
  }
});

describe("messages", () => {
  const frame = ringGeometry(760, 600, 3);
  const nodes = layoutNodes([peer(1), peer(2), peer(3)], frame, NO_PEERS);
  const sent = {
    kinds: ["gossip", "create"],
    sources: [1, 2],
    targets: [2, 3],
    fates: [0, 1],
    every: 1,
    membership: 0,
  };
  const flights = createFlights(sent, nodes, frame, 1000, 500);

  it("move from the sender to the receiver", () => {
    expect(along(flights[0]!, 0)).toEqual({ x: nodes[0]!.x, y: nodes[0]!.y });
    expect(along(flights[0]!, 1)).toEqual({ x: nodes[1]!.x, y: nodes[1]!.y });
    expect([progress(flights[0]!, 900), progress(flights[0]!, 1500)]).toEqual([0, 1]);
  });

  it("stop halfway if they are lost", () => {
    expect(progress(flights[1]!, 9999)).toBeLessThan(0.7);
  });

  it("are found near their curve", () => {
    const p = along(flights[1]!, 0.5);
    expect(flightAt(flights, { x: p.x + 1, y: p.y })?.kind).toBe("create");
    expect(flightAt(flights, { x: frame.cx, y: 5 })).toBeNull();
  });

  it("have roles", () => {
    expect(["gossip", "delete", "write", "reply", "transfer", "digest"].map((kind) => roleOf(kind))).toEqual([
      "gossip",
      "query",
      "write",
      "reply",
      "repair",
      "repair",
    ]);
  });

  it("are thinned when there are too many to draw", () => {
    const n = MAX_FLIGHTS * 3;
    const many = {
      kinds: Array<string>(n).fill("gossip"),
      sources: Array<number>(n).fill(1),
      targets: Array<number>(n).fill(2),
      fates: Array<number>(n).fill(0),
      every: 1,
      membership: 0,
    };
    expect(createFlights(many, nodes, frame, 0, 1)).toHaveLength(MAX_FLIGHTS);
  });
});
