import { describe, expect, test } from "vitest";
import { NO_SCENE } from "../src/learn/scene";
import { findFigure, groupFigure } from "../src/learn/sceneFigure";
import { composeRing } from "../src/learn/sceneRing";
import { readScene, type Scene, type SceneSetting } from "../src/learn/sceneSubject";
import { filterMessages } from "../src/run/messageRows";
import { conceptsOf } from "../src/run/node";
import type { Run } from "../src/run/run.svelte";
import type { Highlight, MessageView, OperationTrace, OperationView, Snapshot } from "../src/wire";
import { fault, info, key, operation, peer, snapshot } from "./fixtures";

interface Given extends Partial<Pick<SceneSetting, "side" | "isLesson">> {
  readonly shown?: Partial<Snapshot>;
  readonly operations?: OperationView[];
  readonly asked?: OperationTrace[];
}

/**
 * Read a scene at snapshot 50 with highlights such as "peer 3".
 *
 * Of the three peers, peer 1 suspects peer 3, and peer 3 does not list peer 1.
 */
function sceneWith(highlights: string[], { shown: over, operations = [], asked = [], ...setting }: Given = {}): Scene {
  const shown = snapshot(50, over);
  const run: Partial<Run> = {
    shown,
    operations,
    info: info(),
    node: null,
    has: conceptsOf(null),
    size: shown.peers.length,
    keys: shown.keys!,
    faults: shown.faults,
    unknown: new Set(shown.unknown),
    withNode: (states) => states,
  };
  const named = highlights.map((text) => text.split(" ")).map(([kind, what]) => ({ kind, what }) as Highlight);
  const step = { ...NO_SCENE, asked, highlights: named };
  return readScene({ run: run as Run, step, side: null, isLesson: true, isNarrow: false, ...setting });
}

const withPeer3 = (over: Parameters<typeof peer>[1]): Given => ({
  shown: { peers: [peer(1), peer(2), peer(3, over)] },
});
const CRASHED = withPeer3({ state: "failed" });
const STARTED = withPeer3({ since: 45 });
const operationsInOneTick = (length: number): Given => ({
  operations: Array.from({ length }, (_, i) => operation(i + 1)),
});
const MESSAGES: MessageView = {
  kinds: ["gossip", "join-request", "read"],
  sources: [1, 3, 3],
  targets: [2, 1, 2],
  fates: [1, 0, 0],
  every: 4,
  membership: 2,
};
const notesOf = (scene: Scene) => composeRing(scene).content.appearances.map(({ note }) => note);

describe("the subject of a scene", () => {
  test.each<[string, string[], Given, string, string | undefined]>([
    ["no highlights", [], {}, "group", undefined],
    ["a key", ["key a"], {}, "key", undefined],
    ["a key in a log", ["key a"], { shown: { unknown: ["keys"] } }, "group", undefined],
    [
      "an operation and a crash",
      ["operation 1", "peer 3"],
      { ...CRASHED, ...operationsInOneTick(1) },
      "operation",
      undefined,
    ],
    ["an operation of another side", ["operation 1"], { ...operationsInOneTick(1), side: [2, 3] }, "group", undefined],
    ["nine operations", ["panel operations"], operationsInOneTick(9), "batch", "9"],
    ["eight operations", ["panel operations"], operationsInOneTick(8), "group", undefined],
    ["a crash", ["peer 3"], CRASHED, "detection", "1 of 2"],
    ["a key and a suspected crash", ["key a", "peer 3"], CRASHED, "detection", "1 of 2"],
    [
      "a key and an unnoticed crash",
      ["key a", "peer 3"],
      { shown: { ...CRASHED.shown, ages: btoa("\0".repeat(9)) } },
      "key",
      undefined,
    ],
    ["a new peer", ["peer 3"], STARTED, "newcomer", "2 of 2"],
    ["a new peer in a story", ["peer 3"], { ...STARTED, isLesson: false }, "group", undefined],
    ["a suspected peer", ["peer 3"], withPeer3({ suspected_by: 1 }), "suspicion", "1 of 2"],
    ["the member lists", ["view members"], withPeer3({ suspected_by: 1 }), "memberLists", "1 of 3"],
  ])("with %s", (_, highlights, given, kind, figure) => {
    const scene = sceneWith(highlights, given);
    expect(scene.subject.kind).toBe(kind);
    expect(findFigure(scene)?.figure).toBe(figure);
  });

  test("the group is counted as alive once a peer has crashed", () => {
    expect(groupFigure(sceneWith([]))).toMatchObject({ figure: "3", words: "peers" });
    expect(groupFigure(sceneWith([], CRASHED))).toMatchObject({ figure: "2", words: "alive" });
  });
});

describe("the ring of a scene", () => {
  test("a crash fades no peer, and names who suspects it", () => {
    const scene = sceneWith(["peer 3"], CRASHED);
    expect(composeRing(scene)).toMatchObject({ highlighted: [], selected: null });
    expect(notesOf(scene)).toEqual(["suspects 3", "", "crashed"]);
  });

  test("a replica is silent only after the time of a round trip", () => {
    const notesSince = (since: number) => {
      const answers = [{ tick: 49, peer: 2, ok: true }];
      const asked = [{ transaction: 1, replicas: [1, 2, 3], answers, since, writes: false, messages: [] }];
      return notesOf(sceneWith(["operation 1"], { operations: [operation(1)], asked }));
    };
    expect(notesSince(49)).toEqual(["coordinator", "answered", ""]);
    expect(notesSince(48)).toEqual(["coordinator", "answered", "silent"]);
  });

  test("a replica without a copy is drawn only if the step names it", () => {
    const shown = { keys: [key("a", { holders: [1, 2] })] };
    const drawnCopies = (...highlights: string[]) =>
      composeRing(sceneWith(highlights, { shown })).content.followed!.copies.map(({ peer }) => peer);
    expect(drawnCopies("key a")).toEqual([1, 2]);
    expect(drawnCopies("key a", "peer 3")).toEqual([1, 2, 3]);
  });

  test("a fault takes the centre only if the scene has no other subject", () => {
    const shown = { faults: [fault("loses")] };
    expect(composeRing(sceneWith([], { shown }))).toMatchObject({
      faults: { central: shown.faults[0] },
      content: { faults: [] },
    });
    for (const highlight of ["key a", "operation 7"])
      expect(composeRing(sceneWith([highlight], { shown }))).toMatchObject({
        faults: { central: null },
        content: { faults: shown.faults, messages: null },
      });
  });

  test("the only peer that a cut does not affect is selected", () => {
    const shown = { faults: [fault("cuts", { links: [{ sources: [1], targets: [3] }] })] };
    expect(composeRing(sceneWith([], { shown })).selected).toBe(2);
  });

  test("only the gossip of a named peer is drawn, and its request to join has a label", () => {
    const { messages, labelled } = composeRing(sceneWith(["peer 3"], { shown: { messages: MESSAGES } })).content;
    expect(messages!.kinds).toEqual(["join-request"]);
    expect(labelled).toEqual([{ source: 3, target: 1, text: "join-request" }]);
  });
});

test("filtering messages keeps their columns aligned, and counts the membership messages again", () => {
  expect(filterMessages(MESSAGES, ({ source }) => source === 3)).toEqual({
    kinds: ["join-request", "read"],
    sources: [3, 3],
    targets: [1, 2],
    fates: [0, 0],
    every: 4,
    membership: 1,
  });
});
