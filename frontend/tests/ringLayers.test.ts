import { describe, expect, test } from "vitest";
import type { Caption } from "../src/ring/caption";
import type { Flight } from "../src/ring/flights";
import { type KeyCircle, listLacking, markDifferingKeys, ownersOf } from "../src/ring/keyCircle";
import { groupDamage } from "../src/ring/keyMarks";
import { listDrawnEntries } from "../src/ring/legend/drawnEntries";
import { chooseAttributes, LabelSpace } from "../src/ring/peerLayer";
import { EMPTY_RING, type RingInput, type RingKeys, styleOf } from "../src/ring/ringContent";
import { arc, curve } from "../src/ring/ringPaths";
import { ringGeometry } from "../src/ring/ringSize";
import { layoutPointers, layoutShapes } from "../src/ring/ringShapes";
import { findHovered, selectionOf } from "../src/ring/ringTarget";
import { chooseCaption, layoutMarkLabels, layoutTexts } from "../src/ring/ringTexts";
import type { Damage, DamagedKey } from "../src/run/damage";
import type { FollowedKey } from "../src/run/followedKey";
import { IN_FLIGHT } from "../src/run/messages";
import type { PeerAppearance, Status } from "../src/run/peers";
import type { KeyView } from "../src/wire";
import { fault, key, operation, peer } from "./fixtures";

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

/** The keys of a snapshot that lists all of them, unless `over` gives a larger count. */
function keysOf(listed: KeyView[], over: Partial<RingKeys> = {}): RingKeys {
  return { ...EMPTY_RING.keys, listed, count: listed.length, ...over };
}

const lostKey = (key: string, position: number | null): DamagedKey => ({ key, kind: "lost", position, since: 1 });

function damageOf(...damaged: DamagedKey[]): Damage {
  return { keys: new Map(damaged.map((entry) => [entry.key, entry])), total: 100, restored: [] };
}

/** Lay out the texts and the legend of a ring, in the same steps as `Ring.svelte`. */
function draw(input: RingInput, { hasFocalPeer = false } = {}) {
  const { listed, damage } = input.keys;
  const shapes = shapesOf(input);
  const keyCircle: KeyCircle = {
    hasKeys: listed.length > 0,
    lacking: listLacking(listed, damage),
    damageGroups: groupDamage(damage),
  };
  const texts = layoutTexts(input, shapes, keyCircle, chooseCaption(input, shapes, []));
  return {
    texts,
    labels: layoutMarkLabels(input, shapes, keyCircle, texts, []).map(({ lines }) => lines.join(" ")),
    legend: listDrawnEntries(input, shapes, keyCircle, texts, hasFocalPeer).map(({ name }) => name),
  };
}

const CAPTION: Caption = { subject: "a", main: "v", details: [], seats: [], tone: "plain" };
const FOLLOWED: FollowedKey = {
  key: "a",
  fate: "stored",
  value: "v",
  position: 0.125,
  replicas: [2, 3],
  copies: [],
  repairs: [],
  writtenTo: [],
};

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

describe("the caption of a ring", () => {
  /** Return whether the caption stays on a ring that is too small for both it and a node's own labels. */
  function staysOnSmallRing(over: Partial<RingInput>, { hasLook = true } = {}): boolean {
    const input = ringOf(4, { caption: CAPTION, ...over }, { 1: { hasLook } });
    const shapes = layoutShapes(input, chooseAttributes(input), ringGeometry(300, 300, 4));
    return chooseCaption(input, shapes, []) !== null;
  }

  test("gives way to a node's own labels, but only on a small ring", () => {
    expect(staysOnSmallRing({})).toBe(false);
    expect(staysOnSmallRing({}, { hasLook: false })).toBe(true);
    expect(draw(ringOf(4, { caption: CAPTION }, { 1: { hasLook: true } })).texts.caption).toBe(CAPTION);
  });

  test.each<[string, Partial<RingInput>]>([
    ["it reports a wrong answer", { caption: { ...CAPTION, tone: "wrong" } }],
    ["the followed key is damaged", { followed: { ...FOLLOWED, damage: "lost" } }],
    ["the user has selected something", { selected: { type: "peer", peer: 2 } }],
    ["the ring is a still picture", { style: styleOf("still", null) }],
  ])("stays on a small ring if %s", (_, over) => {
    expect(staysOnSmallRing(over)).toBe(true);
  });

  test("gives way to a cut link, unless it describes an operation", () => {
    const over = { caption: CAPTION, faults: [fault("cuts", { links: [{ sources: [1], targets: [3] }] })] };
    expect(draw(ringOf(4, over)).texts.caption).toBeNull();
    expect(draw(ringOf(4, { ...over, operation: operation(1) })).texts.caption).toBe(CAPTION);
  });

  test("comes with the lines of an operation's replies, unless a path is shown", () => {
    const read = operation(1, { replicas: [2], tallies: [{ tick: 11, states: ["lost"] }] });
    const linesWith = (over: Partial<RingInput>) => draw(ringOf(4, { operation: read, ...over })).texts.replyLines;
    expect(linesWith({ caption: CAPTION })).toMatchObject([{ vote: "lost" }]);
    expect(linesWith({ caption: null })).toEqual([]);
    expect(linesWith({ caption: CAPTION, path: [{ tick: 10, source: 1, target: 2 }] })).toEqual([]);
  });
});

describe("the circle of keys", () => {
  const healthy = key("healthy", { position: 0.125 });
  const missing = key("missing", { position: 0.375, holders: [1, 2] });
  const outdated = key("outdated", { position: 0.625, stale: [3] });
  const damage = damageOf(lostKey("missing", 0.375));

  const OWNS_RANGE: Record<Status, boolean> = {
    alive: true,
    suspected: true,
    self: true,
    waiting: false,
    joining: false,
    crashed: false,
    removed: false,
    leaving: false,
    left: false,
    unlisted: false,
  };

  test.each(Object.entries(OWNS_RANGE))("whether a peer with the status %s owns a range: %s", (status, owns) => {
    const owners = ownersOf(ringOf(3, {}, { 2: { status: status as Status } }));
    expect([...owners]).toEqual(owns ? [1, 2, 3] : [1, 3]);
  });

  test("a key lacks a copy if a replica has none or an old one, unless the key is marked as damaged", () => {
    const keys = [healthy, missing, outdated];
    expect(listLacking(keys, damageOf())).toEqual([missing, outdated]);
    expect(listLacking(keys, damage)).toEqual([outdated]);
  });

  test("only the keys that differ in another run get a stroke, inside the circle and at their shifted angle", () => {
    const frame = { ...ringGeometry(400, 400, 4), cx: 200, cy: 200, rim: 100, em: 10 };
    const keys = [key("same", { position: 0 }), key("other", { position: 0.25 })];
    const differs = { peers: new Set<number>(), keys: new Set(["other"]) };
    expect(markDifferingKeys(keys, differs, frame, (angle) => angle)).toBe("M295.0 200.0L288.0 200.0");
    expect(markDifferingKeys(keys, differs, frame, (angle) => angle + Math.PI)).toBe("M105.0 200.0L112.0 200.0");
    expect(markDifferingKeys(keys, null, frame, (angle) => angle)).toBe("");
  });

  test.each<[string, Partial<RingInput>, string[]]>([
    ["no keys", {}, []],
    ["healthy keys", { keys: keysOf([healthy]) }, ["keys"]],
    ["one key without a copy", { keys: keysOf([healthy, missing]) }, ["1 key lacks a copy"]],
    ["two keys without a copy", { keys: keysOf([healthy, missing, outdated]) }, ["2 keys lack a copy"]],
    ["a key that is not listed", { keys: keysOf([missing, outdated], { count: 3 }) }, ["keys that lack a copy"]],
    ["a damaged key", { keys: keysOf([healthy, missing], { damage }) }, ["1 key lost"]],
    ["both kinds of keys", { keys: keysOf([missing, outdated], { damage }) }, ["1 key lost", "1 key lacks a copy"]],
    ["an operation", { keys: keysOf([missing]), operation: operation(1, { replicas: [] }) }, []],
    ["a story", { keys: keysOf([missing], { damage }), style: styleOf("story", null) }, []],
  ])("its labels with %s", (_, over, expected) => {
    expect(draw(ringOf(4, over)).labels.filter((text) => text.includes("key"))).toEqual(expected);
  });
});

describe("the element under the mouse", () => {
  /** Return a stand-in for an SVG element that lies within elements with these `data-` attributes. */
  function elementWithin(dataset: { peer?: string; faultNumber?: string; legend?: string }): Element {
    const ancestors: Record<string, unknown> = {
      "[data-peer]": dataset.peer && { dataset },
      "[data-fault-number]": dataset.faultNumber && { dataset },
      "[data-legend]": dataset.legend && { dataset },
    };
    return { closest: (selector: string) => ancestors[selector] ?? null } as Element;
  }

  interface Mouse {
    readonly circle: "peers" | "keys";
    /** The pixels from the rightmost point of the circle, which is at the ring position 0.25. */
    readonly outwards?: number;
    readonly down?: number;
    readonly within?: Parameters<typeof elementWithin>[0];
    /** The number of messages that pass through the point. */
    readonly messages?: number;
  }

  function hover(input: RingInput, { circle, outwards = 0, down = 0, within = {}, messages = 0 }: Mouse) {
    const shapes = shapesOf(input);
    const { cx, cy, radius, rim } = shapes.frame;
    const point = { x: cx + (circle === "peers" ? radius : rim) + outwards, y: cy + down };
    const message = { role: "query", kind: "read", source: 1, target: 2, fate: IN_FLIGHT } as const;
    const flight: Flight = { ...message, from: point, by: point, to: point, start: 0, duration: 1 };
    return findHovered(elementWithin(within), point, input, shapes, Array(messages).fill(flight));
  }

  const stored = key("a", { position: 0.25 });
  const listed = [key("b", { position: 0.75 }), stored];
  const ring = ringOf(4, { keys: keysOf(listed) });

  test("a key is found on the inner circle, and not on the circle of peers", () => {
    expect(hover(ring, { circle: "keys" })).toEqual({ key: stored });
    expect(hover(ring, { circle: "peers" })).toBeNull();
  });

  // The font of this ring has about 15 pixels.
  test.each([
    [{ down: 9 }, true],
    [{ down: 11 }, false],
    [{ outwards: 11 }, true],
    [{ outwards: -11 }, true],
    [{ outwards: 13 }, false],
    [{ outwards: -13 }, false],
  ])("whether a key is found from %o pixels away: %s", (offset, isFound) => {
    expect(hover(ring, { circle: "keys", ...offset })).toEqual(isFound ? { key: stored } : null);
  });

  test("no key is found on a ring that does not draw the keys", () => {
    expect(hover({ ...ring, style: styleOf("still", null) }, { circle: "keys" })).toBeNull();
  });

  test("the mark of a damaged key hides the strokes below it, but not those beside it", () => {
    const damaged = lostKey("c", 0.25);
    const input = ringOf(4, { keys: keysOf(listed, { damage: damageOf(damaged) }) });
    expect(hover(input, { circle: "keys" })).toEqual({ damaged });
    expect(hover(input, { circle: "keys", down: 8 })).toEqual({ key: stored });
  });

  test("a peer is found from nearby only on a crowded ring", () => {
    expect(hover(ringOf(200), { circle: "peers", outwards: 20 })).toEqual({ peer: 51 });
    expect(hover(ringOf(200), { circle: "peers", outwards: 23 })).toBeNull();
    expect(hover(ringOf(4), { circle: "peers" })).toBeNull();
  });

  test("a peer comes before a fault, a symbol, a key and a message, in this order", () => {
    const faults = [fault("cuts"), fault("loses")];
    const input = { ...ring, faults };
    const hoverWithin = (within: NonNullable<Mouse["within"]>) => hover(input, { circle: "keys", within, messages: 1 });
    expect(hoverWithin({ peer: "3", faultNumber: "0", legend: "tear" })).toEqual({ peer: 3 });
    expect(hoverWithin({ faultNumber: "0", legend: "tear" })).toEqual({ fault: faults[0] });
    expect(hoverWithin({ faultNumber: "1" })).toEqual({ fault: faults[1] });
    expect(hoverWithin({ legend: "tear" })).toEqual({ legend: "tear" });
    expect(hoverWithin({})).toEqual({ key: stored });
  });

  test("a message is found among at most 1,500", () => {
    expect(hover(ringOf(4), { circle: "keys", messages: 1500 })).toMatchObject({ flight: { kind: "read" } });
    expect(hover(ringOf(4), { circle: "keys", messages: 1501 })).toBeNull();
  });

  test("a click selects only peers and keys", () => {
    expect(selectionOf({ peer: 3 })).toEqual({ type: "peer", peer: 3 });
    expect(selectionOf({ key: stored })).toEqual({ type: "key", key: "a" });
    expect(selectionOf({ damaged: lostKey("c", null) })).toEqual({ type: "key", key: "c" });
    expect(selectionOf({ fault: fault("cuts") })).toBeNull();
    expect(selectionOf({ legend: "tear" })).toBeNull();
  });
});

describe("the legend of a ring", () => {
  test.each<[string, Partial<RingInput>, string[]]>([
    ["healthy peers", {}, []],
    ["healthy keys", { keys: keysOf([key("a")]) }, ["keys"]],
    ["a key without a copy", { keys: keysOf([key("a", { holders: [1] })]) }, ["keys", "lacking"]],
    ["a lost key", { keys: keysOf([], { damage: damageOf(lostKey("a", 0.5)) }) }, ["key-missing"]],
    ["a followed key", { followed: FOLLOWED }, ["place", "way"]],
    ["a path", { path: [{ tick: 10, source: 1, target: 2 }] }, ["path"]],
    ["a partition", { tears: [0.125, 0.625] }, ["tear"]],
    ["two faults with the same effect", { faults: [fault("loses"), fault("loses")] }, ["loses"]],
    ["a slow peer's fault, which its disc shows", { faults: [fault("slows", { peers: [2] })] }, []],
  ])("with %s", (_, over, expected) => {
    const symbols = draw(ringOf(4, over)).legend.filter((name) => !["peer alive", "faded"].includes(name));
    expect(symbols).toEqual(expected);
  });

  test("explains a reply that has a line but no mark at its replica", () => {
    const read = operation(1, { replicas: [2], tallies: [{ tick: 11, states: ["lost"] }] });
    expect(draw(ringOf(4, { operation: read, caption: CAPTION })).legend).toContain("lost-reply");
  });

  test("explains virtual nodes only while a peer or a key is in focus", () => {
    const keys = keysOf([key("a")], { virtualNodes: [[0], [0.25], [0.5], [0.75]] });
    expect(draw(ringOf(4, { keys })).legend).not.toContain("positions");
    expect(draw(ringOf(4, { keys }), { hasFocalPeer: true }).legend).toContain("positions");
    expect(draw(ringOf(4, { keys, followed: FOLLOWED })).legend).toContain("positions");
  });
});

describe("the paths of a ring", () => {
  const center = { cx: 200, cy: 200 };
  const [top, right, left] = [0, Math.PI / 2, (3 * Math.PI) / 2];

  test("an arc goes clockwise, even if that is the long way or passes the top", () => {
    expect(arc(center, top, right, 100)).toBe("M200.0 100.0A100.0 100.0 0 0 1 300.0 200.0");
    expect(arc(center, top, left, 100)).toBe("M200.0 100.0A100.0 100.0 0 1 1 100.0 200.0");
    expect(arc(center, right, top, 100)).toBe("M300.0 200.0A100.0 100.0 0 1 1 200.0 100.0");
  });

  test("an arc between equal angles is a full circle", () => {
    expect(arc(center, right, right, 100)).toBe("M200.0 100.0a100.0 100.0 0 1 1 -.01 0z");
  });

  test("a curve bends towards the center", () => {
    expect(curve(center, { x: 100, y: 100 }, { x: 300, y: 100 })).toBe("M100.0 100.0Q200.0 145.0 300.0 100.0");
  });
});
