/** Small default values, which each test overrides as needed. */
import type { FaultImpact, FaultView } from "../src/wire";
import type {
  ActionInfo,
  Check,
  Frame,
  KeyView,
  LogOf,
  LogSetGrade,
  Mark,
  MessageWindow,
  OperationView,
  PeerView,
  RunInfo,
  Section,
  Series,
  Snapshot,
  ExplanationStep,
} from "../src/wire";

export const peer = (number: number, over: Partial<PeerView> = {}): PeerView => ({
  peer: number,
  state: "member",
  position: (number - 1) / 10,
  since: 1,
  copies: 30,
  known_by: 2,
  suspected_by: 0,
  pace: 1,
  ...over,
});

export const key = (name: string, over: Partial<KeyView> = {}): KeyView => ({
  key: name,
  position: 0.5,
  value: "v",
  replicas: [1, 2, 3],
  holders: [1, 2, 3],
  stale: [],
  stale_values: [],
  ...over,
});

export const snapshot = (tick: number, over: Partial<Snapshot> = {}): Snapshot => ({
  tick,
  peers: [peer(1), peer(2), peer(3)],
  ages: btoa("\x00\x01\x0f\x01\x00\x02\xff\x19\x00"),
  keys: [key("a")],
  messages: { kinds: [], sources: [], targets: [], fates: [], every: 1, membership: 0 },
  key_count: 1,
  ages_side: 3,
  unknown: [],
  faults: [],
  places: [],
  attributes: [],
  looks: [],
  repairs: [],
  ...over,
});

/** Active since tick 100, without peers or links. */
export const fault = (does: FaultImpact, over: Partial<FaultView> = {}): FaultView => ({
  line: "AT 100 FAULT",
  title: "A fault",
  says: "something happens",
  label: "",
  does,
  peers: [],
  links: [],
  since: 100,
  until: null,
  ends: "HEAL",
  ...over,
});

export const series = (start: number, sent: number[], lost: number[] = sent.map(() => 0)): Series => ({
  start,
  sent,
  lost,
  received: sent,
  live: sent,
  listed: sent,
  suspected: sent,
  copies: sent,
  missing: sent,
});

export const operation = (transaction: number, over: Partial<OperationView> = {}): OperationView => ({
  transaction,
  kind: "read",
  key: "a",
  value: null,
  coordinator: 1,
  replicas: [1, 2, 3],
  quorum: 2,
  started: 10,
  answers: [],
  ended: null,
  outcome: null,
  ...over,
});

export const mark = (tick: number, over: Partial<Mark> = {}): Mark => ({
  tick,
  lane: "failure",
  peer: 3,
  text: "Peer 3 crashes.",
  why: "",
  kind: "crashed",
  by: null,
  count: 1,
  key: null,
  transaction: null,
  detail: "",
  injected: false,
  file: "",
  line: 0,
  brief: "",
  ...over,
});

/** The further fields of a `PropertyChange` that is about nothing in particular. */
export const NO_SUBJECTS = {
  cures: [],
  needed_timeout: null,
  unchanged: [],
  deadline: null,
  kind: "" as const,
  peers: [],
  transaction: null,
  claim: "",
  place: "",
  brief: "",
  advice: "",
  checked: 1,
};

export const frame = (number: number, over: Partial<Frame> = {}): Frame => ({
  run: "r",
  number,
  complete: false,
  state: "running",
  snapshot: snapshot(number),
  history: null,
  ...over,
});

export const info = (over: Partial<RunInfo> = {}): RunInfo => ({
  id: "r",
  name: "read",
  scenario: "MAX_NNB: 3",
  seed: 7,
  peers: 3,
  tick: 0,
  ticks: 700,
  state: "running",
  speed: 10,
  fanout: 3,
  t_fail: 10,
  t_cleanup: 20,
  replicas: 3,
  read_quorum: 2,
  write_quorum: 2,
  actions: [],
  injected: [],
  tested_key: null,
  loads: [],
  faults: [],
  created: "2026-01-01T00:00:00Z",
  error: null,
  origin: "run",
  grading: null,
  run_id: "",
  conf: "",
  parent: null,
  forked_at: null,
  rules: 6,
  newest_rules: 6,
  node: null,
  store: "SOUND",
  label: "",
  of_lesson: false,
  notes: [],
  premises: [],
  subject: null,
  ...over,
});

export const check = (id: string, over: Partial<Check> = {}): Check => ({
  id,
  title: id,
  points: 1,
  max: 1,
  passed: true,
  reason: "",
  evidence: [],
  tick: null,
  explanation: null,
  expected_failures: [],
  starts_at: null,
  result_at: null,
  closes_at: null,
  provisional: null,
  provisional_points: 0,
  changed_premise: "",
  applies: true,
  kind: "",
  guarantee: "",
  owner: "",
  expectation: null,
  ...over,
});

export const section = (checks: readonly Check[]): Section => ({
  total: checks.reduce((sum, check) => sum + check.points, 0),
  max: checks.reduce((sum, check) => sum + check.max, 0),
  checks,
});

export const logOf = (test: string, over: Partial<LogOf> = {}): LogOf => ({
  test,
  replay: null,
  lines: 700,
  unread: 0,
  why: "",
  ...over,
});

export const logSet = (path: string, over: Partial<LogSetGrade> = {}): LogSetGrade => ({
  path,
  kind: "mp2",
  official: section([]),
  strict: section([]),
  notes: [],
  error: null,
  logs: [],
  page: null,
  missing: [],
  to_mend: {},
  uncorrected: null,
  needs_scenario: false,
  maximum: 0,
  verdict: null,
  files: [],
  ...over,
});

/** Messages by id, kind, source, target, fate and arrival; all about key `k`. */
export const messages = (
  rows: readonly (readonly [string, string, number, number, number, number | null])[],
): MessageWindow => ({
  first: 100,
  until: 110,
  total: rows.length,
  every: 1,
  counts: [],
  ids: rows.map(([id]) => id),
  kinds: rows.map(([, kind]) => kind),
  sources: rows.map((row) => row[2]),
  targets: rows.map((row) => row[3]),
  fates: rows.map((row) => row[4]),
  arrivals: rows.map((row) => row[5]),
  keys: rows.map(() => ["k"]),
  more_keys: rows.map(() => 0),
  transactions: rows.map(() => 7),
  moments: [],
  more_moments: 0,
});

export const step = (tick: number, over: Partial<ExplanationStep> = {}): ExplanationStep => ({
  tick,
  peers: [],
  part: "cause",
  text: "",
  messages: [],
  fact: null,
  suspect: "",
  importance: "normal",
  ...over,
});

/** An injected crash, unless `over` says otherwise. */
export function action(tick: number, text: string, over: Partial<ActionInfo> = {}): ActionInfo {
  const [verb = "", ...rest] = text.split(" ");
  const peers = rest.slice(0, 1).map(Number).filter(Boolean);
  return {
    tick,
    text,
    verb,
    peers,
    words: `crashed peer ${peers}`,
    deed: "crashed",
    until: null,
    is_fault: true,
    ...over,
  };
}
