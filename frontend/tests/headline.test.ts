import { describe, expect, it } from "vitest";
import { headlines, type HeadlineInput } from "../src/run/headline";
import { PROPERTIES, type PropertyChange } from "../src/wire";
import { fault, key, operation, peer, snapshot, NO_SUBJECTS } from "./fixtures";

const change = (name: string, over: Partial<PropertyChange> = {}): PropertyChange => ({
  tick: 1,
  name,
  standing: "holds",
  text: "",
  key: null,
  ...NO_SUBJECTS,
  ...over,
});
const ALL_HOLD = PROPERTIES.map(([name]) => change(name));

/** Headlines at the end of tick 50, by default of three healthy members and a key. */
const texts = ({
  shown = snapshot(51),
  keys = shown.keys ?? [],
  operations = [],
  properties = ALL_HOLD,
}: Partial<HeadlineInput>): string[] =>
  headlines({ shown, keys, operations, properties, marks: [], node: null, role: undefined }).map(({ text }) => text);

describe("the headline", () => {
  it("counts the peers and keys only if there is no problem", () => {
    expect(texts({})).toEqual(["3 members are running, with 1 key."]);
    const late = change("completeness", { tick: 40, standing: "violated", text: "Peer 1 does not list peer 3." });
    expect(texts({ properties: [...ALL_HOLD, late] })).toEqual(["Peer 1 does not list peer 3."]);
    expect(texts({ properties: [] }), "a log has no properties").toEqual(["3 members are running, with 1 key."]);
  });

  it("puts a wrong answer before an older removal, which is in the past tense", () => {
    const removal = change("accuracy", { tick: 11, standing: "violated", kind: "removed-alive", peers: [1, 3] });
    const wrong = change("consistency", { tick: 21, standing: "violated", key: "a" });
    expect(texts({ properties: [...ALL_HOLD, removal, wrong] })).toEqual([
      "Clients got answers about a that contradict each other.",
      "Peer 1 removed peer 3 at tick 10, although peer 3 was alive.",
    ]);
  });

  it("shows the worst first: lost keys, waiting clients, partitions, crashes, faults, missing copies", () => {
    const lost = change("durability", { tick: 45, standing: "violated", text: "No copy is left.", key: "b" });
    const shown = snapshot(51, {
      peers: [peer(1), peer(2), peer(3, { state: "failed", since: 48, suspected_by: 0 })],
      faults: [fault("loses", { says: "30 % of the messages are lost" })],
      keys: [key("a", { holders: [1, 2] })],
    });
    const written = operation(1, { kind: "create", key: "b", started: 10, ended: 12, outcome: "success" });
    expect(
      texts({ shown, properties: [...ALL_HOLD, lost], operations: [written, operation(2, { started: 44 })] }),
    ).toEqual([
      "No copy is left.",
      "A client has waited 6 ticks to read a.",
      "Peer 3 is down, but still listed by 2 peers.",
      "30 % of the messages are lost.",
      "The newest value of 1 key is on fewer than 3 peers.",
    ]);
  });

  it("offers the restart that brings back a write which only a disk has", () => {
    const cures = [{ title: "Restart peer 3", line: "RESTART 3 KEEP", risk: "", lines: ["RESTART 3 KEEP"] }];
    const open = change("durability", { tick: 45, standing: "open", brief: "Only a disk has it.", cures });
    const nothing = { keys: [], operations: [], marks: [], node: null, role: undefined };
    expect(headlines({ ...nothing, shown: snapshot(51), properties: [...ALL_HOLD, open] })).toMatchObject([
      { text: "Only a disk has it.", tone: "doubtful", cures },
    ]);
  });

  it("is red for a violated property, but not for an injected fault", () => {
    const shown = snapshot(51, {
      peers: [peer(1), peer(2), peer(3, { state: "failed", since: 48 })],
      faults: [fault("loses")],
    });
    const tones = (properties: PropertyChange[]) =>
      headlines({ shown, keys: [], operations: [], properties, marks: [], node: null, role: undefined }).map(
        ({ tone }) => tone,
      );
    expect(tones(ALL_HOLD)).toEqual(["doubtful", "doubtful"]);
    expect(tones([...ALL_HOLD, change("completeness", { tick: 40, standing: "violated" })])).toEqual([
      "bad",
      "doubtful",
      "doubtful",
    ]);
  });

  it("does not report waiting clients of a log, which may lack answers", () => {
    const [open] = [operation(2, { started: 44 })];
    expect(texts({ operations: [open!] })[0]).toBe("A client has waited 6 ticks to read a.");
    expect(texts({ shown: snapshot(51, { unknown: ["messages"] }), operations: [open!] })).toEqual([
      "3 members are running, with 1 key.",
    ]);
  });

  it("reports a split only if each side lists only itself", () => {
    const apart = btoa("\x00\xff\xff\xff\x00\x01\xff\x01\x00");
    const torn = btoa("\x00\x01\xff\xff\x00\x01\xff\x01\x00");
    const properties = [...ALL_HOLD, change("agreement", { tick: 50, standing: "open", text: "There are 2 rings." })];
    const peers = [peer(1, { known_by: 0 }), peer(2, { known_by: 1 }), peer(3, { known_by: 1 })];
    expect(texts({ shown: snapshot(51, { ages: apart, peers }), properties })).toEqual([
      "The peers have split into groups of 1 and 2. Each group lists only its own members.",
    ]);
    expect(texts({ shown: snapshot(51, { ages: torn, peers }), properties })).toEqual(["There are 2 rings."]);
  });

  it("reports no split from heartbeat ages that predate the joins", () => {
    const alone = btoa("\x00\xff\xff\xff\x00\xff\xff\xff\x00");
    const properties = [...ALL_HOLD, change("agreement", { tick: 50, standing: "open", text: "There are 2 rings." })];
    const peers = [peer(1, { known_by: 2 }), peer(2, { known_by: 1 }), peer(3, { known_by: 1 })];
    expect(texts({ shown: snapshot(51, { ages: alone, peers }), properties })).toEqual(["There are 2 rings."]);
  });

  it("shows old failures of clients after current problems", () => {
    const timedOut = operation(7, { started: 10, ended: 20, outcome: "timeout" });
    const shown = snapshot(51, { peers: [peer(1), peer(2), peer(3, { state: "failed", since: 45, suspected_by: 1 })] });
    expect(texts({ shown, operations: [timedOut] })).toEqual([
      "Peer 3 is down, but still listed by 2 peers, and suspected by 1.",
      "The read of a timed out at tick 20.",
    ]);
    expect(texts({ shown, operations: [{ ...timedOut, ended: 45 }] })[0]).toBe("The read of a timed out at tick 45.");
  });

  it("names the crashed replicas of a waiting client, if the others are no quorum", () => {
    const failed = { state: "failed" as const, since: 45, known_by: 3 };
    const shown = snapshot(51, { peers: [peer(1), peer(2, failed), peer(3, failed), peer(4), peer(5)] });
    expect(texts({ shown })).toEqual(["Peers 2 and 3 are down, but still listed."]);
    expect(texts({ shown, operations: [operation(1, { started: 46 })] })[0]).toBe(
      "A client has waited 4 ticks to read a. Peers 2 and 3 are down.",
    );
  });

  it("suggests a sufficient timeout value, if one is known", () => {
    const progress = change("progress", { tick: 47, needed_timeout: 12, advice: "Write OPERATION_TIMEOUT: 12." });
    const timedOut = operation(7, { started: 35, ended: 45, outcome: "timeout" });
    expect(texts({ operations: [timedOut], properties: [...ALL_HOLD, progress] })).toEqual([
      "The read of a timed out at tick 45. Write OPERATION_TIMEOUT: 12.",
    ]);
  });

  it("names the peers that the store waits for before the resulting timeouts", () => {
    const cures = [{ title: "Restart peer 3", line: "RESTART 3 KEEP", risk: "", lines: ["RESTART 3 KEEP"] }];
    const wait = change("progress", {
      tick: 40,
      standing: "open",
      text: "The store waits for peer 3. Restart it.",
      brief: "The store waits for peer 3.",
      cures,
    });
    const timedOut = operation(7, { started: 35, ended: 45, outcome: "timeout" });
    expect(texts({ operations: [timedOut], properties: [...ALL_HOLD, wait] })).toEqual([
      "The store waits for peer 3.",
      "The read of a timed out at tick 45.",
    ]);
  });
});

describe("the colour and the order of headlines", () => {
  const operations = [operation(1, { started: 40, ended: 50, outcome: "timeout" })];
  const input = {
    shown: snapshot(51),
    keys: [],
    operations,
    properties: ALL_HOLD,
    marks: [],
    node: null,
    role: undefined,
  };

  it("a timeout is not red, unless it violates a guarantee", () => {
    expect(headlines(input)[0]!.tone).toBe("doubtful");
    const properties = [...ALL_HOLD, change("progress", { tick: 51, standing: "violated", text: "Nobody answers." })];
    expect(headlines({ ...input, properties })[0]).toMatchObject({ tone: "bad", text: "Nobody answers." });
  });

  it("a timeout that the test expects says so, and is no warning", () => {
    const [first] = headlines({ ...input, expected: new Set([1]) });
    expect(first).toMatchObject({
      tone: "plain",
      text: expect.stringContaining("The test requires that."),
    });
  });

  it("a membership test shows the crash before the operations", () => {
    const peers = input.shown.peers.map((view) =>
      view.peer === 2 ? { ...view, state: "failed" as const, known_by: 1 } : view,
    );
    const crashed = { ...input, shown: { ...input.shown, peers } };
    const order = (isMembershipTest: boolean) =>
      headlines({ ...crashed, isMembershipTest }).map(({ text }) => text.slice(0, 14));
    expect(order(false)).toEqual(["The read of a ", "Peer 2 is down"]);
    expect(order(true)).toEqual(["Peer 2 is down", "The read of a "]);
  });

  it("a membership test shows an old timeout last, even if the request has no key", () => {
    const request = operation(1, { key: "", request: "PING", started: 10, ended: 20, outcome: "timeout" });
    expect(headlines({ ...input, operations: [request], isMembershipTest: true, isNarrated: true })).toMatchObject([
      { text: "3 members are running, with 1 key." },
      { why: "operation=1", tone: "plain" },
    ]);
  });

  it("a wait is routine only without a fault, and only for 25 ticks", () => {
    const toneAfter = (ticks: number, shown = input.shown) =>
      headlines({ ...input, shown, operations: [operation(1, { started: 50 - ticks })] })[0]!.tone;
    expect(toneAfter(25)).toBe("plain");
    expect(toneAfter(26)).toBe("doubtful");
    expect(toneAfter(25, snapshot(51, { faults: [fault("loses")] }))).toBe("doubtful");
  });

  it("an exempt violation is not red, and follows a violation for which the peers are to blame", () => {
    const violations = ["durability", "progress"].map((name) => change(name, { standing: "violated" }));
    const properties = [...ALL_HOLD, ...violations];
    expect(headlines({ ...input, operations: [], properties, exempt: new Set(["durability"]) })).toMatchObject([
      { covers: ["progress"], tone: "bad" },
      { covers: ["durability"], tone: "doubtful" },
    ]);
  });
});
