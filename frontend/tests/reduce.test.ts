import { describe, expect, it } from "vitest";
import { modelOfBranch } from "../src/run/branchStart";
import { emptyModel, type ModelUpdate, reduce, type RunModel } from "../src/run/runModel";
import { frame, info, key, mark, operation, series, snapshot } from "./fixtures";

const fold = (...updates: ModelUpdate[]): RunModel => updates.reduce(reduce, emptyModel("r"));
const partial = (number: number, over = {}): ModelUpdate => ({ type: "frame", frame: frame(number, over) });
const complete = (number: number, over = {}): ModelUpdate => partial(number, { complete: true, ...over });

describe("frames", () => {
  it("are applied in order", () => {
    const model = fold(complete(1), partial(2), partial(3));
    expect(model.live?.tick).toBe(3);
    expect(model.missed).toBe(false);
  });

  it("of another run are ignored", () => {
    const model = fold(complete(1));
    expect(reduce(model, complete(2, { run: "other" }))).toBe(model);
  });

  it("after a gap are ignored until a complete one arrives", () => {
    const model = fold(complete(1), partial(3));
    expect([model.missed, model.live?.tick]).toEqual([true, 1]);
    expect(reduce(model, partial(4)).live?.tick).toBe(1);
    const healed = reduce(model, complete(5));
    expect([healed.missed, healed.live?.tick]).toEqual([false, 5]);
  });

  it("keep their tick and state when outdated run info arrives late", () => {
    const late: ModelUpdate = { type: "info", info: info({ tick: 1, state: "running", speed: 80 }) };
    const model = fold({ type: "info", info: info() }, complete(1), partial(2, { state: "finished" }), late);
    expect(model.info).toMatchObject({ tick: 2, state: "finished", speed: 80 });
  });

  it("that are older are ignored", () => {
    const model = fold(complete(5));
    expect(reduce(model, partial(4))).toBe(model);
  });

  it("without keys or ages keep those of the frame before", () => {
    const model = fold(complete(1), partial(2, { snapshot: snapshot(2, { keys: null, ages: null }) }));
    expect(model.live?.keys).toEqual([key("a")]);
    expect(model.live?.ages).toBe(snapshot(1).ages);
  });

  it("without ages do not keep a matrix of another size", () => {
    const more = snapshot(2, { ages: null, peers: [...snapshot(2).peers, snapshot(2).peers[0]!] });
    expect(fold(complete(1), partial(2, { snapshot: more })).live?.ages).toBeNull();
  });

  it("update the run's tick and state", () => {
    const model = fold({ type: "info", info: info() }, complete(8, { state: "paused" }));
    expect([model.info?.tick, model.info?.state]).toEqual([8, "paused"]);
  });
});

describe("history", () => {
  const history = (over = {}) => ({
    operations: [],
    marks: [],
    series: series(0, []),
    properties: [],
    attributes: [],
    cut_off: {},
    output: [],
    damage: [],
    faults: [],
    ...over,
  });

  it("adds new operations and replaces changed ones", () => {
    const model = fold(
      complete(1, { history: history({ operations: [operation(1), operation(2)] }) }),
      partial(2, {
        history: history({ operations: [operation(1, { outcome: "success", ended: 12 }), operation(3)] }),
      }),
    );
    expect(model.operations.map((o) => [o.transaction, o.outcome])).toEqual([
      [1, "success"],
      [2, null],
      [3, null],
    ]);
  });

  it("replaces the period of a fault that has ended, and reopens it in a branch that forks before its end", () => {
    const active = { number: 0, began: 10, suspected: null, ended: null, ending: "" };
    const ended = { ...active, suspected: 21, ended: 32, ending: "removed" };
    const later = { ...active, number: 1, began: 32 };
    const model = fold(
      complete(1, { history: history({ faults: [active] }) }),
      partial(2, { history: history({ faults: [ended, later] }) }),
    );
    expect(model.faultPeriods).toEqual([ended, later]);
    expect(modelOfBranch(model, info({ forked_at: 20 }), null, null).faultPeriods).toEqual([active]);
  });

  it("is replaced by a complete frame", () => {
    const model = fold(
      complete(1, { history: history({ marks: [mark(1), mark(2)] }) }),
      complete(9, { history: history({ marks: [mark(3)] }) }),
    );
    expect(model.marks.map((m) => m.tick)).toEqual([3]);
  });

  it("merges series by tick, also if they overlap", () => {
    const model = fold(
      complete(1, { history: history({ series: series(0, [1, 2, 3]) }) }),
      partial(2, { history: history({ series: series(2, [30, 40]) }) }),
    );
    expect(model.series.sent).toEqual([1, 2, 30, 40]);
  });
});

describe("a past tick", () => {
  it("is shown while the run continues", () => {
    const model = fold(
      complete(50),
      { type: "seek", tick: 20 },
      { type: "past", grade: null, frame: frame(0, { complete: true, snapshot: snapshot(20) }) },
      partial(51),
    );
    expect([model.pastTick, model.past?.tick, model.live?.tick]).toEqual([20, 20, 51]);
  });

  it("stays until the next snapshot has arrived", () => {
    const model = fold(
      complete(50),
      { type: "seek", tick: 20 },
      { type: "past", grade: null, frame: frame(0, { snapshot: snapshot(20) }) },
      { type: "seek", tick: 21 },
    );
    expect([model.pastTick, model.past?.tick]).toEqual([21, 20]);
  });

  it("is left immediately, and later answers are ignored", () => {
    const model = fold(
      complete(50),
      { type: "seek", tick: 20 },
      { type: "live" },
      { type: "past", grade: null, frame: frame(0, { snapshot: snapshot(20) }) },
    );
    expect([model.pastTick, model.past]).toEqual([null, null]);
  });
});

describe("the connection", () => {
  it("keeps the last snapshot when it is lost", () => {
    const model = fold(complete(5), { type: "linked", link: "lost" });
    expect([model.link, model.live?.tick]).toEqual(["lost", 5]);
  });

  it("clears a problem when it is restored", () => {
    const problem = { type: "about:blank", title: "Too many", status: 429, detail: "" };
    const model = fold({ type: "problem", problem }, { type: "linked", link: "lost" });
    expect(model.problem).toBe(problem);
    expect(reduce(model, { type: "linked", link: "live" }).problem).toBeNull();
  });
});
