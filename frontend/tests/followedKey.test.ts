import { describe, expect, it } from "vitest";
import { keyCaption, operationCaption } from "../src/ring/caption";
import type { Damage, DamageKind } from "../src/run/damage";
import { type FollowedKey, followKey, keyOfOperation, keyOnSide, defaultFollowedKey } from "../src/run/followedKey";
import { regroup, sidesOf } from "../src/run/split";
import type { OperationView } from "../src/wire";
import { fault, key, operation, peer, snapshot } from "./fixtures";

const answers = (...peers: number[]) => peers.map((peer) => ({ peer, tick: 1, ok: true }));
const done = (transaction: number, kind: string, over: Partial<OperationView> = {}) =>
  operation(transaction, {
    kind,
    key: "a",
    value: "v",
    started: transaction,
    ended: 20,
    outcome: "success",
    replicas: [1, 2, 3],
    quorum: 2,
    answers: answers(1, 2, 3),
    ...over,
  });
const CREATE = done(1, "create");
const states = ({ copies }: FollowedKey) => copies.map(({ peer, state, value }) => `${peer} ${state} ${value}`);
const words = ({ main, details, tone }: ReturnType<typeof keyCaption>) => [tone, main, ...details];

it("the ring follows the key that was used last, but neither a batch nor a key that never existed", () => {
  const batch = Array.from({ length: 9 }, (_, n) => done(n + 1, "create", { key: `k${n}`, started: 1 }));
  const read = (key: string) => done(30, "read", { key });
  expect([defaultFollowedKey([], "k0"), defaultFollowedKey(batch, "k0")]).toEqual(["k0", "k0"]);
  expect([
    defaultFollowedKey([...batch, read("k3")], "k0"),
    defaultFollowedKey([...batch, read("typo")], "k0"),
  ]).toEqual(["k3", "k0"]);
});

it("after a failure in a batch, the ring follows the key that the fewest replicas have", () => {
  const follow = (...changes: Partial<OperationView>[]) =>
    defaultFollowedKey(
      Array.from({ length: 9 }, (_, n) => done(n + 1, "create", { key: `k${n}`, started: 1, ...changes[n] })),
      "k0",
    );
  const partial = { answers: answers(1, 2) };
  expect(follow({}, partial)).toBe("k1");
  expect(follow({}, partial, { outcome: "timeout" })).toBe("k2");
  expect(follow({}, partial, { outcome: "timeout" }, { outcome: "lost", answers: [] })).toBe("k3");
});

describe("the followed key", () => {
  it("distinguishes newest, stale and missing copies", () => {
    const keys = [key("a", { holders: [1], stale: [2], stale_values: ["u"] })];
    const followed = followKey("a", snapshot(9, { keys }), [])!;
    expect(states(followed)).toEqual(["1 newest v", "2 stale u", "3 missing null"]);
    expect(words(keyCaption(followed))).toEqual(["doubtful", "2 values", "the newest is v"]);
    expect(states(keyOfOperation(followed, done(2, "read", { replicas: [1, 2, 4] })))).toHaveLength(2);
  });

  it("shows the last known copy of a crashed replica", () => {
    const peers = [peer(1), peer(2, { state: "failed" }), peer(3, { state: "failed" })];
    const looks = [{}, { row: { title: "", cells: [{ column: "a", text: "u" }] } }, {}];
    const shown = snapshot(9, { peers, looks, keys: [key("a", { holders: [1] })] });
    expect(states(followKey("a", shown, [])!)).toEqual(["1 newest v", "2 gone u", "3 gone null"]);
  });

  it("reports no missing copies in the replay of a log", () => {
    const shown = snapshot(9, { keys: [key("a", { holders: [1] })], unknown: ["keys"] });
    expect(states(followKey("a", shown, [])!)).toEqual(["1 newest v"]);
  });

  it("is lost only if it was confirmed, its holders have crashed, and all keys are listed", () => {
    const peers = [1, 2, 3].map((id) => peer(id, { state: "failed" }));
    const empty = snapshot(30, { peers, keys: [], key_count: 0 });
    expect(states(followKey("a", empty, [CREATE])!)).toEqual(["1 gone v", "2 gone v", "3 gone v"]);
    expect(followKey("a", empty, [CREATE])!.fate).toBe("missing");
    expect(followKey("a", empty, [CREATE, done(2, "delete")])!.fate).toBe("deleted");
    expect(followKey("a", empty, [done(1, "create", { outcome: "timeout" })])!.fate).toBe("unwritten");
    expect(followKey("a", { ...empty, key_count: 900 }, [CREATE])).toBeNull();
    expect(followKey("a", snapshot(30, { keys: [], key_count: 0 }), [CREATE])).toBeNull();
  });

  it("names the old and the new replica after a repair, until the next write", () => {
    const moved = { replicas: [1, 2, 4], answers: answers(1, 2, 4) };
    const shown = snapshot(30, { keys: [key("a", { holders: moved.replicas, replicas: moved.replicas })] });
    const details = (...operations: OperationView[]) => keyCaption(followKey("a", shown, operations)!).details;
    expect(details(CREATE)).toEqual(["3 copies", "copied to peer 4", "in place of peer 3"]);
    expect([details(), details(CREATE, done(2, "update", moved))]).toEqual([["3 copies"], ["3 copies"]]);
  });

  it("shows its own repairs only", () => {
    const repairs = ["a", "b"].map((key, i) => ({ key, source: 1, target: 3 - i }));
    const followed = followKey("a", snapshot(9, { keys: [key("a", { holders: [1, 2] })], repairs }), [])!;
    expect(words(keyCaption(followed))).toEqual(["doubtful", "repair", "v is copied", "to peer 3"]);
  });
});

describe("the caption of an operation", () => {
  const followed = followKey("a", snapshot(9), []);
  const caption = (op: OperationView, wrong: number[] = [], now = op.ended!) =>
    operationCaption(op, { expected: new Set(), wrong: new Set(wrong) }, followed, now);

  it("has an empty slot for each answer that the quorum lacks", () => {
    const timedOut = caption(
      done(2, "read", { outcome: "timeout", tallies: [{ tick: 4, states: ["lost", "late", "arrived"] }] }),
    );
    expect([timedOut.seats, ...words(timedOut)]).toEqual([
      [3, null],
      "doubtful",
      "✕ timed out",
      "1 answered, 2 needed",
    ]);
  });

  it("has no slots for a write whose replies are unknown", () => {
    expect(caption(done(2, "update", { outcome: "timeout", answers: [] })).seats).toEqual([]);
  });

  it("has a slot for each peer that answered, and gives the end tick of a past operation", () => {
    const read = done(2, "read", { tallies: [{ tick: 4, states: ["arrived", "arrived", "arrived"] }] });
    expect(caption(read).seats).toEqual([1, 2, 3]);
    expect(caption(read, [], read.ended! + 6).details).toEqual([`through peer ${read.coordinator}`]);
    expect(caption(read, [], read.ended! + 7).details).toEqual([`at tick ${read.ended}`]);
  });

  it("shows the newest value next to a stale answer", () => {
    const read = done(2, "read", { value: "u" });
    expect(words(caption(read, [2]))).toEqual(["wrong", "✕ u", "wrong answer", "the newest is v"]);
    expect(caption(read).tone).toBe("good");
  });

  it("says why a create was refused", () => {
    expect(caption(done(2, "create", { outcome: "failure" })).details).toEqual(["the key already exists"]);
  });
});

describe("a network partition", () => {
  const split = { fault: fault("cuts"), sides: [[1, 2], [3]] };

  it("gives each side the replicas that its own lists imply", () => {
    // Peers 1 and 2 still list peer 3, which has removed them.
    const ages = btoa("\x00\x01\x09\x01\x00\x09\xff\xff\x00");
    const shown = snapshot(9, { ages, keys: [key("a", { position: 0.05, replicas: [2, 3], holders: [2] })] });
    const [left, right] = sidesOf(split, shown, true).map((side) =>
      keyOnSide(followKey("a", shown, [])!, side, shown, 2),
    );
    expect([left!.replicas, states(left!)]).toEqual([[2, 3], ["2 newest v"]]);
    expect([right!.replicas, states(right!)]).toEqual([[3], ["3 missing null"]]);
  });

  it("of peers without a ring draws a gap between the sides", () => {
    const { peers, tears } = regroup(snapshot(9).peers, split);
    expect([peers.map(({ position }) => position), tears]).toEqual([
      [0.6, 0.8, 0.2],
      [0, 0.4],
    ]);
  });
});

describe("a damaged key", () => {
  const damage = (kind: DamageKind): Damage => ({
    keys: new Map([["a", { key: "a", kind, position: 0.25, since: 5, holders: [1, 2, 3] }]]),
    total: 1,
    restored: [],
  });
  const stored = snapshot(30, { keys: [key("a", { holders: [1, 2, 3] })] });

  it("keeps its position without any copy, and names the crashed peers that had it", () => {
    const peers = [1, 2, 3].map((number) => peer(number, { state: "failed", known_by: 0 }));
    // The snapshot lists only some keys, so only the damage shows that this one is missing.
    const followed = followKey("a", snapshot(30, { peers, keys: [], key_count: 900 }), [CREATE], damage("unheld"))!;
    expect(followed.position).toBe(0.25);
    expect(words(keyCaption(followed))).toEqual([
      "bad",
      "missing",
      "on no running peer",
      "it was on",
      "peers 1, 2 and 3 (crashed)",
    ]);
    const read = done(2, "read", { outcome: null, ended: null });
    const judged = { expected: new Set<number>(), wrong: new Set<number>() };
    expect(operationCaption(read, judged, followed, 3).warning).toBe("key on no running peer");
    expect(operationCaption({ ...read, key: "b" }, judged, followed, 3).warning).toBe("");
  });

  it.each([
    ["wrong", done(2, "update", { value: "w" }), ["bad", "v", "old value", "the last write was w"]],
    ["returned", done(2, "delete", { value: null }), ["bad", "v", "back after a delete"]],
  ] as const)("has only old copies if it is %s, although all replicas agree", (kind, write, caption) => {
    const followed = followKey("a", stored, [CREATE, write], damage(kind))!;
    expect(states(followed)).toEqual(["1 stale v", "2 stale v", "3 stale v"]);
    expect(words(keyCaption(followed))).toEqual(caption);
  });

  it.each([
    ["wrong", ["bad", "wrong value", "a read gets a wrong answer"]],
    ["lost", ["bad", "lost", "a read does not find it"]],
  ] as const)("does not blame its copies if only a read shows that it is %s", (kind, caption) => {
    const followed = followKey("a", stored, [CREATE], damage(kind))!;
    expect(states(followed)).toEqual(["1 newest v", "2 newest v", "3 newest v"]);
    expect(words(keyCaption(followed))).toEqual(caption);
  });
});
