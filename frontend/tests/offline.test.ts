import { describe, expect, it } from "vitest";
import {
  gradeAt,
  restoreSnapshots,
  SavedSource,
  type SavedRun,
  selectMessages,
  decodeSavedRun,
} from "../src/run/savedSource";
import { emptyModel, reduce, type RunModel } from "../src/run/runModel";
import { info, key, mark, peer, section, series, snapshot } from "./fixtures";

const grade = (tick: number, total: number) => {
  const own = { ...section([]), total };
  return {
    run: "r",
    tick,
    final: false,
    lacking_evidence: [],
    verdict: null,
    tolerance: null,
    audit_progress: null,
    note: "",
    mp1: own,
    mp2: own,
    expectations: { total: 0, max: 0, checks: [] },
  };
};
const saved: SavedRun = {
  info: info({ tick: 3, state: "finished" }),
  history: {
    operations: [],
    marks: [mark(1)],
    series: series(0, [1, 2, 3]),
    properties: [],
    attributes: [],
    cut_off: {},
    output: [],
    damage: [],
    faults: [],
  },
  other_runs: {},
  pictures: [
    snapshot(0),
    { tick: 1, peers: { at: [2], to: [peer(3, { state: "failed" })] } },
    { tick: 2, keys: { all: [] }, ages: null },
    { tick: 3, peers: { all: [peer(1)] } },
  ],
  grades: [grade(0, 0), grade(2, 5)],
  consistency: { tick: 3, keys: [], more_keys: 0, disturbances: [] },
  story: { name: "r", title: "r", summary: "", minutes: 1, conf: "", steps: [], form: "story" },
  messages: {
    ...{ first: 0, until: 3, total: 4, every: 1, counts: [1, 2, 1] },
    ...{ ids: ["0m0", "1s0", "1s1", "2s0"], kinds: ["gossip", "read", "read", "transfer"] },
    ...{ sources: [1, 1, 1, 2], targets: [2, 2, 3, 3], fates: [0, 0, 1, 0], arrivals: [1, 2, null, 3] },
    ...{ keys: [[], ["a"], ["a"], ["b"]], more_keys: [0, 0, 0, 9], transactions: [0, 7, 7, 0] },
    ...{ moments: [{ tick: 2, observer: 1, member: 3, how: "suspects" }], more_moments: 0 },
  },
  why: { "operation=7": { question: "Why?", answer: "Because.", steps: [] } },
};

describe("a saved run", () => {
  it("is decoded from compressed text", async () => {
    const stream = new Blob([JSON.stringify(saved)]).stream().pipeThrough(new CompressionStream("deflate"));
    const text = btoa(String.fromCharCode(...new Uint8Array(await new Response(stream).arrayBuffer())));
    expect(await decodeSavedRun(`\n${text}\n`)).toEqual(saved);
  });

  it("has a snapshot per tick, restored from the one before", () => {
    const [first, failed, empty, alone] = restoreSnapshots(saved.pictures);
    expect(first!.peers.map((peer) => peer.state)).toEqual(["member", "member", "member"]);
    expect(failed!.peers.map((peer) => peer.state)).toEqual(["member", "member", "failed"]);
    expect(failed!.keys).toEqual([key("a")]);
    expect([empty!.keys, empty!.ages, empty!.peers]).toEqual([[], null, failed!.peers]);
    expect(alone!.peers).toEqual([peer(1)]);
  });

  it("has the grade of each tick", () => {
    expect([0, 1, 2, 3].map((tick) => gradeAt(saved.grades, tick).mp1.total)).toEqual([0, 0, 5, 5]);
    expect(gradeAt(saved.grades, 3).tick).toBe(3);
  });

  it("is a read-only source", async () => {
    let model: RunModel = emptyModel("r");
    const source = new SavedSource(saved, (update) => (model = reduce(model, update)));
    await source.watch();
    expect([model.link, model.live?.tick, model.marks.length]).toEqual(["live", 3, 1]);
    expect((await source.seek(1)).snapshot.tick).toBe(1);
    expect((await source.fetch("grade", "tick=1")).mp1.total).toBe(0);
    expect((await source.fetch("info")).state).toBe("finished");
    expect((await source.fetch("why", "operation=7")).answer).toBe("Because.");
    expect([source.canAnswer("why"), source.canAnswer("why", "operation=8"), source.canAnswer("consistency")]).toEqual([
      true,
      false,
      true,
    ]);
    await expect(source.fetch("why", "operation=8")).rejects.toThrow("does not contain");
    expect(await source.act()).toMatchObject({ status: 409 });
    expect(await source.control()).toMatchObject({ status: 409 });
    await expect(source.branch()).rejects.toThrow("read-only");
  });

  it("selects messages like the server", () => {
    const ask = (query: string) => selectMessages(saved.messages!, new URLSearchParams(query));
    expect(ask("from=1&to=2&limit=9")).toMatchObject({
      ids: ["1s0", "1s1"],
      counts: [2],
      total: 2,
      every: 1,
      moments: [],
    });
    expect(ask("layer=membership").ids).toEqual(["0m0"]);
    expect(ask("kind=read&peer=3").ids).toEqual(["1s1"]);
    expect(ask("transaction=7&limit=1")).toMatchObject({ ids: ["1s0"], total: 2, every: 2 });
    expect(ask("key=a").ids).toEqual(["1s0", "1s1", "2s0"]); // the last has 10 keys, of which one is listed
    expect(ask("peer=1").moments).toHaveLength(1);
  });
});
