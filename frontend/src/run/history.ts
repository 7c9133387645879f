/** Queries on a run's history: its timeline marks, and the state of its operations and properties at a snapshot. */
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
import { expectationsWith } from "./expectations";
import { checksOf, stateOf } from "./score";
import { neededReplies, peersWith, repliesOf, type Vote } from "./replies";

// --- marks ---

/** Return the first snapshot after `shown` whose last tick is in `ticks`, or null if there is none. */
export function nextSnapshot(ticks: readonly number[], shown: number): number | null {
  let best: number | null = null;
  for (const tick of ticks) {
    const at = snapshotAfter(tick);
    if (at > shown && (best === null || at < best)) best = at;
  }
  return best;
}

/** Return the last snapshot before `shown` whose last tick is in `ticks`, or null if there is none. */
export function previousSnapshot(ticks: readonly number[], shown: number): number | null {
  let best: number | null = null;
  for (const tick of ticks) {
    const at = snapshotAfter(tick);
    if (at < shown && (best === null || at > best)) best = at;
  }
  return best;
}

/** Return a timeline mark for each failed check that has a tick. */
export function lostPoints(grade: RunGrade | null): { tick: number; text: string; lane: "lost" }[] {
  return [...checksOf(grade), ...expectationsWith(grade, false)].flatMap((check) => {
    const tick = check.result_at ?? check.tick;
    return stateOf(check) === "failed" && tick !== null
      ? [{ tick, text: `${check.title}: ${check.reason}`, lane: "lost" }]
      : [];
  });
}

/** The kinds of marks that the user can jump to, with their labels. The digit keys select all kinds but the first. */
export const MARK_KINDS = [
  ["any", "any mark"],
  ["failure", "crashes"],
  ["detection", "detections"],
  ["operation", "operations"],
  ["unserved", "failed operations"],
  ["lost", "lost points"],
  ["property", "violations"],
  ["role", "roles and notes"],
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

/** Return the ticks of all timeline marks of the given kind. The failed checks in `grade` count as "lost" marks. */
export function ticksOf(kind: MarkKind, marks: readonly Mark[], grade: RunGrade | null): number[] {
  const lanes = LANES[kind];
  const found = kind === "lost" ? [] : marks.filter((mark) => !lanes || lanes.includes(mark.lane));
  const lost = kind === "lost" || kind === "any" ? lostPoints(grade) : [];
  return [...found, ...lost].map((mark) => mark.tick);
}

export interface LossBand {
  readonly from: number;
  readonly to: number;
  /** The fraction of the messages sent in this interval that were lost, from 0 to 1. */
  readonly share: number;
}

/**
 * Return the intervals of ticks in which messages were lost, merging those that are less than `gap` ticks apart.
 *
 * `sent` and `lost` hold one count per tick, beginning at tick `start`.
 */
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

/** Return the operation as it was at snapshot `tick`, without any answers or outcome that came later. */
export function asOf(operation: OperationView, tick: number): OperationView {
  const { answers, replies, tallies, path, ended } = operation;
  const hasEnded = ended !== null && ended < tick;
  const changed = Math.max(answers.at(-1)?.tick ?? 0, replies?.at(-1)?.tick ?? 0, tallies?.at(-1)?.tick ?? 0);
  if (hasEnded && changed < tick) return operation;
  return {
    ...operation,
    answers: answers.filter((answer) => answer.tick < tick),
    ...(replies && { replies: replies.filter((reply) => reply.tick < tick) }),
    ...(tallies && { tallies: tallies.filter((tally) => tally.tick < tick) }),
    ...(path && { path: path.filter((hop) => hop.tick < tick) }),
    ...(!hasEnded && { ended: null, outcome: null }),
  };
}

/** Return the operations that had started by snapshot `tick`, each as it was at that snapshot. */
export function operationsAt(all: readonly OperationView[], tick: number): OperationView[] {
  return all.filter((operation) => operation.started < tick).map((operation) => asOf(operation, tick));
}

/** Return the keys that a client has stored successfully, and that no client has tried to delete since. */
export function confirmedKeys(operations: readonly OperationView[]): Set<string> {
  const keys = new Set<string>();
  for (const operation of operations) {
    const { key, outcome } = operation;
    if (meaningOf(operation).deletes) keys.delete(key);
    else if (meaningOf(operation).stores && outcome === "success") keys.add(key);
  }
  return keys;
}

/** Return the transaction number in a *Why?* question such as `operation=7`, or null for any other question. */
export function operationIn(question: string | null): number | null {
  const found = /^operation=(\d+)$/.exec(question ?? "");
  return found && Number(found[1]);
}

/** Return how each replica responded to the operation's current round. */
export const votes = (operation: OperationView): Vote[] => repliesOf(operation).map(({ vote }) => vote);

const countVotes = (operation: OperationView, ...wanted: Vote[]): number =>
  votes(operation).filter((vote) => wanted.includes(vote)).length;

/**
 * Return whether showing the replicas' responses would be misleading for an operation that timed out.
 *
 * That can happen only without a record of the replies: a quorum has logged a result, or the log omits the answers.
 */
export function votesMislead(operation: OperationView): boolean {
  const answerCount = countVotes(operation, "yes", "no");
  if (operation.outcome !== "timeout" || operation.tallies) return false;
  return answerCount ? answerCount >= operation.quorum : meaningOf(operation).writes;
}

/** One character for each vote, for lists of operations. */
export const VOTE_SYMBOLS: Record<Vote, string> = {
  yes: "●",
  no: "✕",
  replied: "◐",
  late: "◌",
  waiting: "○",
  underway: "◔",
  lost: "⊗",
  ignored: "⊖",
};

const VOTE_TEXTS: Readonly<Record<Vote, string>> = {
  yes: "yes",
  no: "no",
  replied: "answered without changing its copy",
  late: "answered too late",
  waiting: "no answer",
  underway: "reply on its way",
  lost: "reply lost",
  ignored: "reply not counted",
};

/** Return the words for what a replica did if it voted "yes". */
const voteAction = (operation: OperationView): string => (meaningOf(operation).writes ? "stored it" : "had it");

/** Describe a round's progress in the words of *Why?*, such as "1 confirmed, 2 needed". */
export const describeRound = (arrived: number, needed: number, isWrite = false): string =>
  `${arrived} ${isWrite ? "confirmed" : "answered"}, ${needed} needed`;

/** Describe progress towards a quorum. Without a record of the replies, this counts what the replicas have logged. */
export const quorumSoFar = (operation: OperationView): string =>
  operation.tallies
    ? describeRound(
        peersWith(operation, "arrived").length,
        neededReplies(operation),
        operation.tallies.at(-1)?.is_write,
      )
    : `${countVotes(operation, "yes")} ${voteAction(operation)}, ${operation.quorum} needed`;

/** Return a short phrase that explains why an operation did not succeed, such as "1 answered, 2 needed". */
export function failureReason(operation: OperationView): string {
  const { outcome, quorum, replicas } = operation;
  if (outcome === "lost") return OUTCOME_WORDS.lost.because;
  const [yes, no] = [countVotes(operation, "yes"), countVotes(operation, "no")];
  const answerCount = yes + no + countVotes(operation, "replied");
  // The quorum of a user's node is not known.
  if (!quorum) {
    if (no && (outcome === "failure" || !yes)) return `${no} of ${replicas.length} refused it`;
    // Other replicas may have done the same, although their replies have not arrived.
    if (countVotes(operation, "underway", "lost", "late"))
      return `${answerCount} of ${replicas.length} replies arrived`;
    if (yes) return `${yes} of ${replicas.length} ${voteAction(operation)}`;
    return answerCount ? `${answerCount} of ${replicas.length} answered` : OUTCOME_WORDS[endingOf(operation)].because;
  }
  if (operation.tallies && answerCount < neededReplies(operation)) return quorumSoFar(operation);
  if (operation.tallies && outcome === "timeout") return "no time for another round";
  // A log lacks the replies to a write's query round, so some replica may have answered.
  if (!answerCount && meaningOf(operation).writes) return `no quorum of ${quorum}`;
  if (answerCount < quorum) return `${answerCount || "none"} answered, ${quorum} needed`;
  if (outcome === "timeout") return yes && yes < quorum ? quorumSoFar(operation) : "too few replies arrived";
  const { compares, needs_key } = meaningOf(operation);
  return compares ? "its condition was not met" : needs_key ? "there is no such key" : "the key already exists";
}

/** Describe how each replica responded, such as "1 of 2 had it (quorum 2): peer 3 yes, peer 5 no answer". */
export function describeVotes(operation: OperationView): string {
  const replicaVotes = votes(operation);
  const yes = replicaVotes.filter((vote) => vote === "yes").length;
  const each = repliesOf(operation).map(({ peer, vote }) => `peer ${peer} ${VOTE_TEXTS[vote]}`);
  return `${yes} of ${replicaVotes.length} ${voteAction(operation)}${operation.quorum ? ` (quorum ${operation.quorum})` : ""}: ${each.join(", ")}`;
}

/** Return whether each search term in `words` occurs in the operation's number, request, coordinator or outcome. */
export function matches(operation: OperationView, words: string): boolean {
  const text =
    `${operation.transaction} ${requestOf(operation)} peer${operation.coordinator} ${operation.outcome ?? "running"}`.toLowerCase();
  return words
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}

// --- properties ---

/** The status of one checked property at a snapshot. */
export interface PropertyRow {
  readonly name: string;
  readonly title: string;
  /** The sentence that states what the property requires. */
  readonly rule: string;
  readonly standing: PropertyChange["standing"];
  readonly text: string;
  /** A shorter form of `text`, or "" if there is none. */
  readonly brief: string;
  /** The snapshot in which the property was first violated or, if it never was, in which its status last changed. */
  readonly changedAt: number;
  /** The key concerned, if any. */
  readonly key: string | null;
  /** The suggested fixes, if the store is waiting for peers. */
  readonly cures: readonly Cure[];
  /** Advice that names the required timeout if the current timeout is too short for operations, and otherwise "". */
  readonly moreTime: string;
  /** Whether the property was violated earlier, but is not violated at this snapshot. */
  readonly before: boolean;
  /** Whether the property is undecided only because the run has not exercised it. That is not a problem in itself. */
  readonly isUntested: boolean;
  /** The node's invariants that were not exercised, because the values that they read never changed. */
  readonly unchanged: readonly string[];
  readonly kind: PropertyChange["kind"];
  readonly peers: readonly number[];
  /** The tick by which the property must hold again, or null if it is not recovering or has no time limit. */
  readonly deadline: number | null;
}

const STATUS_TEXTS: Record<PropertyChange["standing"], string> = {
  holds: "holds",
  open: "not yet decided",
  violated: "violated",
};

/** Return the words that the page shows for a property's status, such as "holds" or "not checked". */
export function statusOf({ name, standing, kind, isUntested, unchanged }: PropertyRow): string {
  if (isUntested) return unchanged.length ? "never exercised" : "not checked";
  // This property is only reported once the run has violated the node's assumptions.
  if (name === "assumptions") return "not met";
  return kind === "outside" ? "does not apply" : STATUS_TEXTS[standing];
}

const TITLES: Readonly<Record<string, string>> = {
  code: "No exceptions",
  invariant: "The node's own rules",
  eventually: "The node's own goals",
};

/**
 * Return the status of each property at snapshot `tick`. The list is empty for a log replay, and before the first tick.
 *
 * If `workloadRule` is given, it replaces the description of the property "consistency".
 */
export function propertiesAt(changes: readonly PropertyChange[], tick: number, workloadRule?: string): PropertyRow[] {
  const hasNodes = changes[0]?.name === "code";
  const workloadRules = workloadRule ? [["consistency", workloadRule] as const] : [];
  return [...new Map([...PROPERTIES, ...(hasNodes ? NODE_LIVENESS : []), ...workloadRules])].flatMap(([name, rule]) => {
    const past = changes.filter((change) => change.name === name && change.tick <= tick);
    const last = past.at(-1);
    if (!last) return [];
    const first = past.find((change) => change.standing === "violated");
    const before = last.standing !== "violated" && first !== undefined;
    const title = TITLES[name] ?? name[0]!.toUpperCase() + name.slice(1);
    // A property can recover and be violated again. The text is about the newest violation, so the tick must be too.
    const current = past[past.findLastIndex((change) => change.standing !== "violated") + 1];
    const { tick: changedAt, key } = current ?? first ?? last;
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
