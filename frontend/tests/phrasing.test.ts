import { readOnlyReason } from "../src/run/peerActions";
import { describe, expect, it } from "vitest";
import { ageOf, observedAppearance, blockSizeOf, peerAppearances, peersOf, actualAppearance } from "../src/run/peers";
import { describeAbsence, describeKey, describePeer, explainAge, explainBlock, announce } from "../src/run/phrasing";
import { NOT_LISTED } from "../src/wire";
import { info, key, mark, operation, peer, snapshot } from "./fixtures";

const limits = info();

describe("the actual state of a peer", () => {
  const around = (view: ReturnType<typeof peer>) => [view, peer(8), peer(9)];

  it.each([
    [{ state: "waiting" as const }, "waiting", ""],
    [{}, "alive", ""],
    [{ suspected_by: 1 }, "suspected", "suspected by 1/2"],
    [{ state: "failed" as const, since: 9 }, "crashed", "crashed at 9"],
    [{ state: "failed" as const, suspected_by: 2 }, "crashed", "suspected by 2/2"],
    [{ state: "failed" as const, known_by: 0 }, "removed", "removed by all"],
    [{ state: "left" as const, since: 9 }, "left", "left at 9"],
  ])("%o", (over, status, note) => {
    const view = peer(1, over);
    expect(actualAppearance(view, around(view))).toMatchObject({ status, note });
  });

  it("contains the share of live members that suspect it", () => {
    const view = peer(1, { suspected_by: 1 });
    expect(actualAppearance(view, around(view)).suspicion).toBe(0.5);
  });

  it("is described in a sentence", () => {
    const view = peer(3, { state: "failed", since: 100, known_by: 2, suspected_by: 1 });
    expect(describePeer(view, around(view))).toBe("Crashed at tick 100. 2 of 2 live peers list it, 1 suspect it.");
  });
});

describe("the local view of an observer", () => {
  it.each([
    [0, "alive"],
    [10, "alive"],
    [11, "suspected"],
    [NOT_LISTED, "unlisted"],
  ])("age %i: %s", (age, status) => {
    expect(observedAppearance(1, 2, age, limits).status).toBe(status);
  });

  it("is a row of the matrix", () => {
    const now = snapshot(5);
    expect([ageOf(now, 1, 3), ageOf(now, 2, 3), ageOf(now, 3, 1)]).toEqual([15, 2, NOT_LISTED]);
    expect(peerAppearances(now, 1, limits).map((appearance) => appearance.status)).toEqual([
      "self",
      "alive",
      "suspected",
    ]);
  });

  it("of a large cluster is the oldest heartbeat of a block", () => {
    const peers = [1, 2, 3, 4, 5].map((number) => peer(number));
    const now = snapshot(5, { peers, ages: btoa("\x00\x01\xff\x0f\x02\x03\x04\x05\x06"), ages_side: 3 });
    expect(blockSizeOf(now)).toBe(2);
    expect([ageOf(now, 1, 4), ageOf(now, 2, 5), ageOf(now, 4, 1), ageOf(now, 5, 5)]).toEqual([1, NOT_LISTED, 15, 6]);
    expect([peersOf(now, 1), peersOf(now, 2)]).toEqual([
      [3, 4],
      [5, 5],
    ]);
    expect(explainBlock([1, 2], [5, 5], NOT_LISTED, limits)).toBe(
      "Peers 1 to 2 about peer 5: at least one of these members is missing from an observer's member list.",
    );
    expect(explainBlock([3, 4], [1, 2], 15, limits)).toContain("15 ticks old, over T_fail = 10");
    expect(explainBlock([3, 4], [1, 2], 25, limits)).toContain("over T_cleanup = 20");
    expect(explainBlock([3, 4], [3, 4], 2, limits)).toContain("2 ticks old, within T_fail = 10");
  });

  it("is explained with the limits", () => {
    expect(explainAge(1, 3, 11, limits)).toBe(
      "The last heartbeat was 11 ticks ago. That is more than T_fail = 10, so peer 1 suspects peer 3.",
    );
    expect(explainAge(1, 3, 1, limits)).toContain("1 tick ago. That is within T_fail = 10");
    expect(explainAge(1, 3, 21, limits)).toContain("more than T_cleanup = 20");
  });
});

describe("a key", () => {
  it("is described with its missing copies", () => {
    expect(describeKey(key("a", { holders: [1, 2] }), new Set(), [3])).toBe(
      "2 of 3 replicas have the newest version. Peer 3 has crashed.",
    );
    expect(describeKey(key("a", { holders: [1, 9] }))).toBe(
      "1 of 3 replicas have the newest version. It is missing on peer 2, peer 3.",
    );
  });
});

describe("announcements", () => {
  it("contain up to three marks, else their numbers", () => {
    expect(announce([mark(9)])).toBe("Tick 9: Peer 3 crashes.");
    const many = [1, 2, 3, 4].map((tick) => mark(tick, { lane: "detection" }));
    expect(announce([mark(0), ...many])).toBe("Up to tick 4: 1 crash, 4 detections.");
  });

  it("count unserved operations and violations", () => {
    const unserved = [1, 2, 3].map((tick) => mark(tick, { lane: "unserved" }));
    expect(announce([...unserved, mark(4, { lane: "property" })])).toBe(
      "Up to tick 4: 3 failed operations, 1 violation.",
    );
  });

  it("are empty without new marks", () => {
    expect(announce([])).toBe("");
    expect(announce([mark(1, { lane: "peer" })])).toBe("");
  });
});

describe("the replay of a log", () => {
  const unknown = new Set(["ages", "keys"] as const);

  it("has no suspicions and ages", () => {
    expect(describePeer(peer(1, { known_by: 2 }), [peer(1), peer(2), peer(3)], unknown)).not.toContain("suspect");
    expect(explainAge(1, 2, 0, info(), unknown)).toContain("The log does not contain");
    expect(explainAge(1, 2, NOT_LISTED, info(), unknown)).toBe("Peer 1 does not list peer 2.");
  });

  it("does not report missing copies", () => {
    expect(describeKey(key("a", { holders: [1] }), unknown)).toBe("In the log, 1 peer confirmed the newest value.");
  });

  it("is read-only", () => {
    expect(readOnlyReason(info({ origin: "log", state: "finished" }))).toContain("read-only");
  });
});

it("explains why a key has no copy", () => {
  const none = snapshot(42, { keys: [], key_count: 0 });
  const [created, deleted] = (["create", "delete"] as const).map((kind, i) =>
    operation(i + 1, { kind, key: "milk", outcome: "success" }),
  );
  expect(describeAbsence("milk", none, [])).toBe("Not stored at tick 41.");
  expect(describeAbsence("milk", none, [created!])).toMatch("Missing: no running peer has a copy at tick 41");
  expect(describeAbsence("milk", none, [created!, deleted!])).toMatch("Deleted");
  expect(describeAbsence("milk", snapshot(42, { key_count: 900 }), [created!]), "not all are shown").toBe(
    "This key is not shown at tick 41. The page shows only 1 of 900 keys.",
  );
});

it("all counts in a sentence have separators, but ticks have none", () => {
  const keys = Array(1200).fill(snapshot(1).keys![0]);
  expect(describeAbsence("milk", snapshot(1042, { keys, key_count: 5000 }), [])).toBe(
    "This key is not shown at tick 1041. The page shows only 1,200 of 5,000 keys.",
  );
});
