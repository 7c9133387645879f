import { expect, test } from "vitest";
import { chooseAttributes, LabelSpace } from "../src/ring/peerLayer";
import { EMPTY_RING, type RingInput, styleOf } from "../src/ring/ringContent";
import { ringGeometry } from "../src/ring/ringSize";
import { layoutPointers, layoutShapes } from "../src/ring/ringShapes";
import { chooseCaption } from "../src/ring/ringTexts";
import type { PeerAppearance } from "../src/run/peers";
import { fault, operation, peer } from "./fixtures";

/** A live ring with `size` evenly spaced peers. `looks` changes the appearance of some peers, by peer number. */
function ringOf(
  size: number,
  over: Partial<RingInput> = {},
  looks: Record<number, Partial<PeerAppearance>> = {},
): RingInput {
  const peers = Array.from({ length: size }, (_, i) => peer(i + 1, { position: i / size }));
  return {
    ...EMPTY_RING,
    peers,
    appearances: peers.map(({ peer }) => ({ status: "alive", suspicion: 0, note: "", ...looks[peer] })),
    style: styleOf("live", null),
    selected: null,
    highlighted: [],
    differs: null,
    ...over,
  };
}

const shapesOf = (input: RingInput) =>
  layoutShapes(input, chooseAttributes(input), ringGeometry(900, 700, input.peers.length));

test("only a live ring has the circle of keys, and only a story has no mark labels", () => {
  expect(styleOf("live", null)).toMatchObject({ hasKeyCircle: true, hasMarkLabels: true, isPlain: false });
  expect(styleOf("still", null)).toMatchObject({ hasKeyCircle: false, hasMarkLabels: true, isPlain: false });
  expect(styleOf("story", null)).toMatchObject({ hasKeyCircle: false, hasMarkLabels: false, isPlain: true });
});

test("a small ring fades the healthy peers that are neither involved nor selected", () => {
  const input = ringOf(4, { highlighted: [1], selected: { type: "peer", peer: 2 } }, { 3: { status: "crashed" } });
  expect(shapesOf(input).appearances.map(({ isFaded }) => Boolean(isFaded))).toEqual([false, false, false, true]);
});

test("a crowded ring draws discs only for the peers that are involved, noted or marked", () => {
  const over = { highlighted: [5], faults: [fault("skews", { peers: [7] }), fault("slows", { peers: [8] })] };
  const looks = { 20: { status: "crashed", note: "crashed" }, 30: { status: "left", note: "left at 9" } } as const;
  const { nodes } = shapesOf(ringOf(200, over, looks));
  expect(nodes.filter(({ isDisc }) => isDisc).map(({ peer }) => peer)).toEqual([5, 7, 20]);
});

test("a lost reply is marked at its replica only if there is no line for it", () => {
  const read = operation(1, { replicas: [2], tallies: [{ tick: 11, states: ["lost"] }] });
  const path = [{ tick: 10, source: 1, target: 2 }];
  expect(shapesOf(ringOf(3, { operation: read })).marks.has(2)).toBe(false);
  expect(shapesOf(ringOf(3, { operation: read, path })).marks.get(2)).toMatchObject([{ legend: "lost-reply" }]);
});

test("among many peers, only the unusual ones and the selected one keep their attributes", () => {
  const tint = { word: "leader", color: "red", isUsual: false };
  const looks = {
    1: { attributes: ["follower"] },
    2: { attributes: ["follower"] },
    3: { attributes: ["leader"], tint },
  };
  const selected = { type: "peer", peer: 2 } as const;
  expect([...chooseAttributes(ringOf(16, { selected }, looks)).keys()]).toEqual([1, 2, 3]);
  expect([...chooseAttributes(ringOf(17, { selected }, looks)).keys()]).toEqual([3, 2]);
});

test("the space for a node's labels shrinks only after a very long label", () => {
  const space = new LabelSpace();
  const reserved = [3, 10, 3, 20, 3].map((length) => {
    const input = ringOf(1, {}, { 1: { hasLook: true, attributes: ["x".repeat(length)] } });
    return space.reserve(input, chooseAttributes(input));
  });
  expect(reserved).toEqual([9, 10, 10, 20, 11]);
});

test.each([
  ["plain", false],
  ["bad", true],
] as const)("whether a %s caption stays when pointers cross the ring: %s", (tone, stays) => {
  const caption = { subject: "a", main: "v", details: [], seats: [], tone };
  const input = ringOf(4, { caption }, { 1: { pointers: { 3: "successor" } } });
  const shapes = shapesOf(input);
  expect(chooseCaption(input, shapes, layoutPointers(input, shapes, 2))).toBe(caption);
  expect(chooseCaption(input, shapes, layoutPointers(input, shapes, 1)) !== null).toBe(stays);
});
