import { describe, expect, it } from "vitest";
import { formatUrl, parseUrl, runRoute } from "../src/routing/routes";
import { attributeAt, defaultRingAttributes, tracksOf } from "../src/run/attributes";
import { type HeadlineInput, headlines } from "../src/run/headline";
import { roleNames, roleOf } from "../src/run/messages";
import { cellTable } from "../src/run/node";
import { stepPath, valueSpans } from "../src/views/attributes/trackShapes";
import { queryOf, readFilter } from "../src/views/messages/filter";
import type { AttributeChange, NodeInfo } from "../src/wire";
import { mark, snapshot, NO_SUBJECTS } from "./fixtures";

const node: NodeInfo = {
  ring_size: null,
  name: "raft",
  reference: "raft@0",
  operations: [],
  messages: ["gossip", "all"],
  uses_ring: false,
  lists: null,
  workload: null,
  language: "Python",
  gossip: [],
  source: "raft.py",
  title: "node raft.py",
  shows_variables: true,
  writes_log: false,
  can_be_graded: false,
  uses_disk: false,
  has_steps: true,
  tick_ms: null,
};
/** Values of peer 1 from the ticks 0, 10, 20, … on. */
const changes = (name: string, ...values: AttributeChange["value"][]) =>
  values.map((value, i) => ({ tick: 10 * i, peer: 1, name, value }));

describe("the messages of a folder of C++", () => {
  const detector: NodeInfo = { ...node, language: "C++", lists: "node", messages: [], gossip: ["PING", "ACK"] };
  const store = { ...detector, messages: ["READ"] };
  const query = (filter: string | null, of: NodeInfo) =>
    queryOf(readFilter(filter, of), { first: 1, until: 2 }, 10, 9, 5);

  it("are the store's messages by default, and gossip on request", () => {
    expect(query(null, store)).toContain("layer=store");
    expect(query("show:gossip_ACK", store)).toContain("layer=membership&kind=ACK");
    expect(roleNames(store).map(([, name]) => name)).toEqual(["READ", "membership"]);
    expect(roleOf("PING", store, true)).toBe("gossip");
  });

  it("each have their own colour if there is no store", () => {
    expect(query(null, detector)).not.toContain("layer");
    expect(["PING", "ACK"].map((kind) => roleOf(kind, detector, true))).toEqual(
      roleNames(detector).map(([role]) => role),
    );
  });
});

describe("the headline of a node", () => {
  const first = (roles: string[], over: Partial<HeadlineInput> = {}) => {
    const shown = snapshot(51, { key_count: 0, attributes: roles.map((role, i) => ({ role, term: String(i + 1) })) });
    const properties = [{ tick: 1, name: "code", standing: "holds", text: "", key: null, ...NO_SUBJECTS } as const];
    return headlines({ shown, keys: [], operations: [], properties, marks: [], node, role: "role", ...over })[0]!;
  };

  it("names the leaders, or else counts the roles", () => {
    expect(first(["follower", "leader", "follower"]).text).toBe("3 peers are running. Peer 2 is leader in term 2.");
    expect(first(["follower", "candidate", "follower"]).text).toBe("No peer is leader.");
    expect(first(["leader", "follower", "leader"]).text).toBe(
      "Peer 1 is leader in term 1 and peer 3 is leader in term 3.",
    );
    expect(first(["idle", "ready", "idle"]).text).toBe("3 peers are running. Role: 2 idle, 1 ready.");
  });

  it("counts no keys of a store that keeps them where Ringscope cannot see them", () => {
    const store = { node: { ...node, uses_ring: true } };
    expect(first([], store).text).toBe("3 peers are running.");
    expect(first([], { ...store, shown: snapshot(51, { key_count: 2 }) }).text).toBe(
      "3 peers are running, with 2 keys.",
    );
  });

  it("is the first error, from its tick on", () => {
    const errors = (...ticks: number[]) => ({
      marks: ticks.map((tick) => mark(tick, { lane: "error", text: "KeyError" })),
    });
    expect(first(["follower"], errors(40, 50))).toMatchObject({ text: "KeyError", tick: 40, peer: 3 });
    expect(first(["leader"], errors(51)).isFallback).toBe(true);
  });
});

describe("attributes", () => {
  it("on the ring are role and term, else those that vary", () => {
    const plain = [...changes("limit", 5), ...changes("len(log)", 0, 1), ...changes("count", 0, 1)];
    expect(defaultRingAttributes(tracksOf(plain, {}))).toEqual(["count"]);
    expect(
      defaultRingAttributes(tracksOf([...plain, ...changes("term", 0), ...changes("role", "follower")], {})),
    ).toEqual(["role", "term"]);
  });

  it("have a size only as long as it is recorded", () => {
    const tracks = tracksOf(changes("len(log)", 0, 4), { "len(log)": 20 });
    expect([10, 11, 20, 21].map((tick) => attributeAt(snapshot(tick), 1, "len(log)", tracks))).toEqual([
      "0",
      "4",
      "4",
      undefined,
    ]);
  });

  it("may have any name", () => {
    expect(attributeAt(snapshot(1, { attributes: [{}] }), 1, "constructor")).toBeUndefined();
    for (const attributes of [null, [], ["a, b&c", "len(log)"]]) {
      const [path, search = ""] = formatUrl(runRoute("r", { attributes })).split("?");
      expect(parseUrl(path!, search)).toMatchObject({ attributes });
    }
  });

  it("are steps with a gap while their peer is down", () => {
    expect(stepPath(valueSpans(changes("term", 0, 1, null, 2), 35), Number, Number)).toBe("M0 0H10V1H20M30 2H35");
  });
});

it("a node's messages are not mistaken for built-in messages of the same name", () => {
  expect([roleOf("gossip", node), roleOf("all", node), roleOf("gossip", node, true)]).toEqual([
    "hue-0",
    "hue-1",
    "gossip",
  ]);
  expect(queryOf(readFilter("show:on_all", node), { first: 1, until: 9 }, 3, 9, 5)).toContain("layer=store&kind=all");
});

it("by default, the table of cells shows the list whose length changes", () => {
  const list = (title: string, ...columns: number[]) => ({
    title,
    cells: columns.map((column) => ({ column, text: "" })),
  });
  const shown = snapshot(9, {
    looks: [{ lists: [list("others", 0), list("log", 9, 10)] }, {}, { lists: [list("log", 8, 9)] }],
  });
  const tracks = tracksOf(
    [0, 1].flatMap((tick) => [
      { tick, peer: 1, name: "len(log)", value: tick },
      { tick, peer: 1, name: "len(others)", value: 1 },
    ]),
    {},
  );
  expect(cellTable(shown, tracks)).toMatchObject({
    title: "log",
    columns: [8, 9, 10],
    rows: [list("log", 9, 10), undefined, list("log", 8, 9)],
  });
  expect(cellTable(shown, [])).toBeNull();
});
