import { describe, expect, it } from "vitest";
import { withoutBackground } from "../src/ring/flights";
import { damageLabels, groupDamage, keyLocator, lackingLabel } from "../src/ring/keyMarks";
import { placeMarkLabels } from "../src/ring/labelPlacement";
import { roundMarkLabels, statusLabels } from "../src/ring/markLabels";
import { CLIENT_MARK, voteMark } from "../src/ring/peerMarks";
import { placeLabels } from "../src/ring/peerLabels";
import { layoutNodes } from "../src/ring/ringLayout";
import { ringGeometry } from "../src/ring/ringSize";
import { boxAround, sharedArea } from "../src/ring/tags";
import type { Damage, DamagedKey, DamageKind } from "../src/run/damage";
import { actualAppearance } from "../src/run/peers";
import { peer } from "./fixtures";

function damaged(kind: DamageKind, count: number, start = 0.7): DamagedKey[] {
  return Array.from({ length: count }, (_, i) => ({ key: `${kind}${i}`, kind, position: start + i / 1e4, since: 9 }));
}

function damageOf(keys: DamagedKey[], restored: DamagedKey[] = []): Damage {
  return { keys: new Map(keys.map((key) => [key.key, key])), total: 3000, restored };
}

/** Return a ring whose first `crashes` peers have crashed. All members have removed peer 1. */
function ringOf(size: number, width: number, height: number, crashes = 3) {
  const peers = Array.from({ length: size }, (_, i) =>
    peer(i + 1, { position: (i * 0.7548776662) % 1, state: i < crashes ? "failed" : "member", known_by: i }),
  );
  const frame = ringGeometry(width, height, size, { hasTags: true });
  const nodes = layoutNodes(peers, frame, new Set([1, 2, 3, 4]));
  const appearances = peers.map((view) => actualAppearance(view, peers));
  return { frame, nodes, appearances, locate: keyLocator(frame, (angle) => angle) };
}

const MARKS = new Map([
  [2, [voteMark("waiting")]],
  [4, [CLIENT_MARK, voteMark("yes")]],
]);

describe("damaged keys", () => {
  it("have one shape and one counted label for each kind of damage", () => {
    const keys = [...damaged("unheld", 13), ...damaged("wrong", 1), ...damaged("returned", 2)];
    const groups = groupDamage(damageOf(keys, damaged("lost", 4)));
    expect(groups.map(({ shape, text }) => [shape, text])).toEqual([
      ["key-missing", "13 keys on no running peer"],
      ["key-wrong", "1 key with a wrong value"],
      ["key-returned", "2 keys back after a delete"],
      ["key-restored", "4 keys are back"],
    ]);
  });

  it("are all counted, even if they share a mark or have no position", () => {
    const unplaced: DamagedKey = { key: "x", kind: "unheld", position: null, since: 9 };
    const [group] = groupDamage(damageOf([...damaged("unheld", 900), unplaced]));
    expect(group!.text).toBe("901 keys on no running peer");
    expect(group!.positions.length).toBeLessThan(100);
  });
});

describe("the labels of marks", () => {
  it("do not count the keys that lack a copy if the snapshot lists only some keys", () => {
    const { frame, locate } = ringOf(10, 760, 480);
    expect(lackingLabel([0.1, 0.2], true, locate, frame).text).toBe("2 keys lack a copy");
    expect(lackingLabel([0.1, 0.2], false, locate, frame).text).toBe("keys that lack a copy");
  });

  it.each([
    [true, "no answer yet"],
    [false, "no answer"],
  ])("say who asks and who is silent (waiting: %s)", (isWaiting, silence) => {
    const { frame, nodes } = ringOf(10, 760, 480);
    const labels = roundMarkLabels(MARKS, [], isWaiting, nodes, frame).filter(({ anchors }) => anchors.length);
    expect(labels.map(({ text }) => text)).toEqual(["asks", silence]);
  });

  it("name a status once if many peers have it, and not at all if a note already does", () => {
    const { frame, nodes, appearances } = ringOf(50, 760, 480, 20);
    const texts = (notes: [number, string][]) =>
      statusLabels(appearances, placeLabels(nodes, new Map(notes), frame), nodes, frame).map(({ text }) => text);
    expect(texts([])).toEqual(["crashed", "removed"]);
    expect(texts([[2, "crashed at 9"]])).toEqual(["removed"]);
  });

  describe.each([10, 50, 500])("with %i peers", (size) => {
    it.each([
      [352, 340],
      [760, 440],
      [2400, 1700],
    ])("stay inside %i × %i pixels, cover nothing, and include the damage", (width, height) => {
      const { frame, nodes, appearances, locate } = ringOf(size, width, height);
      const discs = nodes.filter(({ isDisc }) => isDisc);
      const obstacles = discs.map((disc) => boxAround(disc, disc.r));
      const caption = [{ x: frame.cx, y: frame.cy, width: 9 * frame.em, height: 6 * frame.em }];
      for (let start = 0; start < 0.99; start += 0.1) {
        const wanted = [
          ...damageLabels(groupDamage(damageOf(damaged("unheld", 13, start))), locate, frame),
          ...roundMarkLabels(MARKS, [], false, nodes, frame),
          ...statusLabels(appearances, [], nodes, frame),
        ];
        const placed = placeMarkLabels(wanted, obstacles, caption, discs, frame);
        expect(placed[0]!.lines.join(" ")).toBe("13 keys on no running peer");
        for (const label of placed) {
          const others = [...obstacles, ...caption, ...placed.filter((other) => other !== label)];
          expect(others.filter((other) => sharedArea(label, other) > 0)).toEqual([]);
          expect(Math.abs(label.x - width / 2) + label.width / 2).toBeLessThanOrEqual(width / 2);
          expect(Math.abs(label.y - height / 2) + label.height / 2).toBeLessThanOrEqual(height / 2);
        }
      }
    });
  });
});

it("during an operation, the ring draws neither gossip, nor repairs, nor the messages of other peers", () => {
  const messages = {
    kinds: ["gossip", "read", "digest", "reply", "read"],
    sources: [1, 1, 1, 2, 5],
    targets: [2, 2, 2, 1, 2],
    fates: [0, 0, 0, 1, 0],
    every: 4,
    membership: 1,
  };
  expect(withoutBackground(messages, new Set([1, 2]), null)).toEqual({
    kinds: ["read", "reply"],
    sources: [1, 2],
    targets: [2, 1],
    fates: [0, 1],
    every: 1,
    membership: 0,
  });
  expect(withoutBackground(messages, new Set(), null).kinds).toEqual(["read", "reply", "read"]);
});
