/** The history of a run as of a tick: marks, operations, properties. */
import { snapshotAfter } from "../routing/routes";
import {
  type Cure,
  type Lane,
  type Mark,
  NODE_LIVENESS,
  type OperationView,
  PROPERTIES,
  type PropertyChange,
  type RunGrade,
} from "../wire";
import { meaningOf, endingOf, OUTCOME_WORDS, requestOf } from "./operations";

// --- marks ---

/** Return the first snapshot after `shown` that adds one of `ticks`, or null. */
export function nextSnapshot(ticks: readonly number[], shown: number): number | null {
  let best: number | null = null;
  for (const tick of ticks) {
    const at = snapshotAfter(tick);
    if (at > shown && (best === null || at < best)) best = at;
  }
  return best;
}

export function previousSnapshot(ticks: readonly number[], shown: number): number | null {
  let best: number | null = null;
  for (const tick of ticks) {
    const at = snapshotAfter(tick);
    if (at < shown && (best === null || at > best)) best = at;
  }
  return best;
}

/** Lost points as marks of the timeline. */
export function lostPoints(grade: RunGrade | null): { tick: number; text: string; lane: "lost" }[] {
  if (!grade) return [];
  return [...grade.mp1.checks, ...grade.mp2.checks].flatMap((check) =>
    check.passed === false && check.tick !== null
      ? [{ tick: check.tick, text: `${check.title}: ${check.reason}`, lane: "lost" }]
      : [],
  );
}

/** Kinds of marks to jump to. The digit keys select them, from the second on. */
export const MARK_KINDS = [
  ["any", "any mark"],
  ["failure", "crashes"],
  ["detection", "detections"],
  ["operation", "operations"],
  ["unserved", "failed operations"],
  ["lost", "lost points"],
  ["property", "violations"],
  ["role", "roles and sentences"],
] as const;
export type MarkKind = (typeof MARK_KINDS)[number][0];

const LANES: Partial<Record<MarkKind, readonly Lane[]>> = {
  failure: ["failure", "peer"],
  detection: ["detection"],
  operation: ["operation", "unserved"],
  unserved: ["unserved"],
  property: ["property", "error"],
  role: ["role", "said"],
};

/** Return the ticks of all marks of a kind. */
export function ticksOf(kind: MarkKind, marks: readonly Mark[], grade: RunGrade | null): number[] {
  const lanes = LANES[kind];
  const found = kind === "lost" ? [] : marks.filter((mark) => !lanes || lanes.includes(mark.lane));
  const lost = kind === "lost" || kind === "any" ? lostPoints(grade) : [];
  return [...found, ...lost].map((mark) => mark.tick);
}

export interface LossBand {
  readonly from: number;
  readonly to: number;
  /** Mean share of messages lost, 0 to 1. */
  readonly share: number;
}

/** Return the intervals in which messages were lost; gaps of up to `gap` ticks are bridged. */
export function lossBands(start: number, sent: readonly number[], lost: readonly number[], gap = 12): LossBand[] {
  const spans: { from: number; to: number }[] = [];
  lost.forEach((count, i) => {
    if (!count) return;
    const last = spans.at(-1);
    if (last && i - last.to < gap) last.to = i + 1;
    else spans.push({ from: i, to: i + 1 });
  });
  return spans.map(({ from, to }) => {
    const sum = (counts: readonly number[]) => counts.slice(from, to).reduce((a, b) => a + b, 0);
    return { from: start + from, to: start + to, share: sum(lost) / sum(sent) };
  });
}

// --- operations ---

/** Return the operation as of snapshot `tick`, without later answers and without its end if that is later. */
export function asOf(operation: OperationView, tick: number): OperationView {
  const { answers, replies, path, ended } = operation;
  const hasEnded = ended !== null && ended < tick;
  if (hasEnded && Math.max(answers.at(-1)?.tick ?? 0, replies?.at(-1)?.tick ?? 0) < tick) return operation;
  return {
    ...operation,
    answers: answers.filter((answer) => answer.tick < tick),
    ...(replies && { replies: replies.filter((reply) => reply.tick < tick) }),
    ...(path && { path: path.filter((hop) => hop.tick < tick) }),
    ...(!hasEnded && { ended: null, outcome: null }),
  };
}

export function operationsAt(all: readonly OperationView[], tick: number): OperationView[] {
  return all.filter((operation) => operation.started < tick).map((op) => asOf(op, tick));
}

/** Keys whose storage was confirmed to a client and that no client has tried to delete since. */
export function confirmedKeys(operations: readonly OperationView[]): Set<string> {
  const keys = new Set<string>();
  for (const operation of operations) {
    const { key, outcome } = operation;
    if (meaningOf(operation).deletes) keys.delete(key);
    else if (meaningOf(operation).stores && outcome === "success") keys.add(key);
  }
  return keys;
}

/** Return the transaction number in a question of *Why?*; null: the question is not about an operation. */
export function operationIn(question: string | null): number | null {
  const found = /^operation=(\d+)$/.exec(question ?? "");
  return found && Number(found[1]);
}

/**
 * What a replica has answered to an operation.
 *
 * - `yes`: it has answered, and has stored or read its copy.
 * - `no`: it has answered that its copy does not allow the operation.
 * - `replied`: it has answered, but has not changed its copy, as in the first round of a write.
 * - `late`: it answered only after the operation had ended.
 * - `waiting`: it has sent no answer, whatever it did with its copy.
 */
export type Vote = "yes" | "no" | "replied" | "late" | "waiting";

/** Return one vote per replica, the primary's first. */
export function votes({ replicas, answers, replies, coordinator, ended }: OperationView): Vote[] {
  return replicas.map((replica) => {
    const results = answers.filter(({ peer }) => peer === replica);
    const reply = replies?.find(({ source }) => source === replica);
    // A log has results but no messages, and a coordinator needs no message to use its own copy.
    const sent = reply ?? (!replies || replica === coordinator ? results[0] : undefined);
    if (!sent) return "waiting";
    // A message takes at least one tick, but the client gets its answer at once.
    const isImmediate = reply ? reply.target === 0 : Boolean(replies);
    const isInTime = ({ tick }: { tick: number }) => ended === null || tick < ended + Number(isImmediate);
    if (!isInTime(sent)) return "late";
    const counted = results.filter(isInTime);
    if (!counted.length) return "replied";
    return counted.some(({ ok }) => ok) ? "yes" : "no";
  });
}

const countVotes = (operation: OperationView, ...wanted: Vote[]): number =>
  votes(operation).filter((vote) => wanted.includes(vote)).length;

/** Return whether the votes would mislead: the answers of a quorum did not arrive, or a log lacks some answers. */
export function votesMislead(operation: OperationView): boolean {
  const heard = countVotes(operation, "yes", "no");
  if (operation.outcome !== "timeout") return false;
  return heard ? heard >= operation.quorum : meaningOf(operation).writes && !operation.replies;
}

const VOTE_TEXTS: Readonly<Record<Vote, string>> = {
  yes: "yes",
  no: "no",
  replied: "answered without changing its copy",
  late: "answered too late",
  waiting: "no answer",
};

/** What a replica that votes yes did for an operation. */
const voteAction = (operation: OperationView): string => (meaningOf(operation).writes ? "stored it" : "had it");

/** Say how far an operation that still waits has come with `yes` votes. The replies to a write's query round are no votes. */
export const quorumSoFar = (operation: OperationView, yes: number): string =>
  `${yes} ${meaningOf(operation).writes ? "stored it" : "answered"}, ${operation.quorum} needed`;

/** Say in a few words why an operation had no success. */
export function failureReason(operation: OperationView): string {
  const { outcome, quorum, replicas } = operation;
  if (outcome === "lost") return OUTCOME_WORDS.lost.because;
  const [yes, no] = [countVotes(operation, "yes"), countVotes(operation, "no")];
  const heard = yes + no + countVotes(operation, "replied");
  // The quorum of a user's node is not known.
  if (!quorum) {
    if (no && (outcome === "failure" || !yes)) return `${no} of ${replicas.length} refused it`;
    if (yes) return `${yes} of ${replicas.length} ${voteAction(operation)}`;
    return heard ? `${heard} of ${replicas.length} answered` : OUTCOME_WORDS[endingOf(operation)].because;
  }
  // A log lacks the replies to a write's query round, so some replica may have answered.
  if (!heard && meaningOf(operation).writes && !operation.replies) return `no quorum of ${quorum}`;
  if (heard < quorum) return `${heard || "none"} answered, ${quorum} needed`;
  if (outcome === "timeout") return yes && yes < quorum ? quorumSoFar(operation, yes) : "too few replies arrived";
  const { compares, needs_key } = meaningOf(operation);
  return compares ? "its condition was not met" : needs_key ? "there is no such key" : "the key exists already";
}

/** Describe the vote of each replica. */
export function describeVotes(operation: OperationView): string {
  const cast = votes(operation);
  const yes = cast.filter((vote) => vote === "yes").length;
  const each = operation.replicas.map((peer, i) => `peer ${peer} ${VOTE_TEXTS[cast[i]!]}`);
  return `${yes} of ${cast.length} ${voteAction(operation)}${operation.quorum ? ` (quorum ${operation.quorum})` : ""}: ${each.join(", ")}`;
}

export function matches(operation: OperationView, words: string): boolean {
  const text =
    `${operation.transaction} ${requestOf(operation)} peer${operation.coordinator} ${operation.outcome ?? "running"}`.toLowerCase();
  return words
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}

// --- properties ---

export interface PropertyRow {
  readonly name: string;
  readonly title: string;
  /** The rule that it checks. */
  readonly rule: string;
  readonly standing: PropertyChange["standing"];
  readonly text: string;
  /** A shorter form of `text`; empty: there is none. */
  readonly brief: string;
  /** Snapshot in which it was first violated, else that of its last change. */
  readonly changedAt: number;
  /** The key concerned, if any. */
  readonly key: string | null;
  /** If the store waits for peers: what ends that. */
  readonly cures: readonly Cure[];
  /** If operations had no time for their rounds: the sentence that names the timeout they need. Else empty. */
  readonly moreTime: string;
  /** It was violated earlier and no longer is. */
  readonly before: boolean;
  /** It is open only because the run has not put it to the test: nothing is amiss, and nothing is shown. */
  readonly isUntested: boolean;
  /** The author's invariants that were never at stake. */
  readonly unchanged: readonly string[];
  readonly kind: PropertyChange["kind"];
  readonly peers: readonly number[];
  /** The last tick that recovery may take; null: it is not recovering, or has no time limit. */
  readonly deadline: number | null;
}

const STATUS_TEXTS: Record<PropertyChange["standing"], string> = {
  holds: "holds",
  open: "not yet decided",
  violated: "violated",
};

export function statusOf({ name, standing, kind, isUntested, unchanged }: PropertyRow): string {
  if (isUntested) return unchanged.length ? "never at stake" : "not checked";
  // This verdict exists only once the run has left the assumptions.
  if (name === "assumptions") return "run is outside";
  return kind === "outside" ? "not judged" : STATUS_TEXTS[standing];
}

const TITLES: Readonly<Record<string, string>> = {
  code: "No exceptions",
  invariant: "The node's own rules",
  eventually: "The node's own goals",
};

/** Return the verdicts at snapshot `tick`; none for a log, and none before the first tick. */
export function propertiesAt(changes: readonly PropertyChange[], tick: number, workloadRule?: string): PropertyRow[] {
  const hasNodes = changes[0]?.name === "code";
  const own = workloadRule ? [["consistency", workloadRule] as const] : [];
  return [...new Map([...PROPERTIES, ...(hasNodes ? NODE_LIVENESS : []), ...own])].flatMap(([name, rule]) => {
    const past = changes.filter((change) => change.name === name && change.tick <= tick);
    const last = past.at(-1);
    if (!last) return [];
    const first = past.find((change) => change.standing === "violated");
    const before = last.standing !== "violated" && first !== undefined;
    const title = TITLES[name] ?? name[0]!.toUpperCase() + name.slice(1);
    const { tick: changedAt, key } = first ?? last;
    const isUntested = last.kind === "unchecked";
    return [
      {
        name,
        title,
        rule,
        standing: last.standing,
        text: last.text,
        brief: last.brief,
        changedAt,
        key,
        cures: last.cures,
        moreTime: last.needed_timeout ? last.advice : "",
        before,
        isUntested,
        unchanged: last.unchanged ?? [],
        kind: last.kind,
        peers: last.peers,
        deadline: last.standing === "open" && last.kind !== "outside" ? (last.deadline ?? null) : null,
      },
    ];
  });
}
