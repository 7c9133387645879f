/** Detects when the peers have recovered from the user's injected faults, and describes the effects of those faults. */
import type { ActionInfo, Check, Comparison, Mark, PropertyChange } from "../wire";
import { groupBy } from "./attributes";
import { propertiesAt } from "./history";
import { isUnanswered } from "./operations";
import { joinWords, namePeers, plural } from "./phrasing";

/** Injected faults that are so close in time that their effects are reported together. `first` and `last` are ticks. */
export interface Intervention {
  readonly first: number;
  readonly last: number;
  readonly faults: readonly ActionInfo[];
}

/**
 * Return how many ticks a fault needs to show its effect: `t_cleanup` to remove a silent peer, plus time to copy keys.
 */
export const patienceOf = ({ t_cleanup }: { t_cleanup: number }): number => t_cleanup + 10;
/** The minimum number of ticks to wait after a fault, because an operation may still time out. */
const MIN_TICKS = 10;
/** We stop waiting for recovery after this many times the result of `patienceOf`. */
const MAX_PATIENCES = 4;

/**
 * Return the last series of injected faults before snapshot `now`, or null if there is none.
 *
 * Faults belong to the same series if each is at most `patience` ticks after the previous one.
 */
export function interventionAt(injected: readonly ActionInfo[], now: number, patience: number): Intervention | null {
  const all = injected.filter(({ tick, is_fault }) => tick < now && is_fault);
  const faults = all.slice(all.findLastIndex(({ tick }, i) => !i || tick - all[i - 1]!.tick > patience));
  return faults.length ? { first: faults[0]!.tick, last: faults.at(-1)!.tick, faults } : null;
}

/**
 * Return the first snapshot in which the group has settled after a fault in tick `last`, or null if none up to `now`.
 *
 * The group has settled when the fault has had up to `patience` ticks to show its effect, and no checked property is
 * still undecided. After `MAX_PATIENCES * patience` ticks, it counts as settled in any case.
 */
export function settledAt(
  last: number,
  properties: readonly PropertyChange[],
  patience: number,
  now: number,
): number | null {
  const [earliest, latest] = [last + MIN_TICKS, last + MAX_PATIENCES * patience];
  const changes = properties.filter(({ tick, kind }) => tick > last && tick < latest && kind !== "unchecked");
  // Once the member lists are wrong, the fault has taken effect, so we need not wait the full `patience`.
  const effectTick =
    changes.find(({ name, standing }) => name === "completeness" && standing === "open")?.tick ?? Infinity;
  const since = Math.max(earliest, Math.min(effectTick, last + patience));
  const candidates = [since, ...new Set(changes.map(({ tick }) => tick).filter((tick) => tick > since))];
  const settled = candidates.find(
    (tick) =>
      tick <= now &&
      propertiesAt(properties, tick).every(({ standing, isUntested }) => standing !== "open" || isUntested),
  );
  return settled ?? (latest <= now ? latest : null);
}

export interface AftermathInput {
  readonly intervention: Intervention;
  /** The last snapshot to consider for the group's recovery. `isOver` is true if the group has settled by then. */
  readonly until: number;
  readonly isOver: boolean;
  readonly marks: readonly Mark[];
  readonly properties: readonly PropertyChange[];
  /** Compares the run (`b`) with the same run without the faults (`a`). It is null if not available. */
  readonly comparison: Pick<Comparison, "operations" | "checks" | "marks_a" | "marks_b"> | null;
  /** The failed checks, and whether the grade is final. It is null if the faults cannot affect a grade. */
  readonly grade: { readonly failed: readonly Check[]; readonly isFinal: boolean } | null;
  /** The snapshot at the cursor. It is only set if `comparison` and `grade` include later ticks. */
  readonly aheadOf?: number | undefined;
}

const VIOLATIONS: Readonly<Record<string, string>> = {
  durability: "at least one key was lost",
  consistency: "a client got a wrong answer",
  accuracy: "live peers were considered dead",
};
/** The maximum number of kinds of faults, or of ticks, that the sentence lists. More are summarised. */
const MAX_LISTED_ITEMS = 3;

/** Describe what the user did, such as "crashed peers 3 and 5 and split the network". */
function describeFaults(faults: readonly ActionInfo[]): string {
  const alike = [...groupBy(faults, ({ deed, words }) => deed || words).values()];
  if (alike.length > MAX_LISTED_ITEMS) return `injected ${faults.length} faults`;
  const describe = (group: readonly ActionInfo[]) =>
    group[0]!.deed ? `${group[0]!.deed} ${namePeers(group.flatMap(({ peers }) => peers))}` : group[0]!.words;
  return joinWords(alike.map(describe));
}

/** Return the failed checks that would have earned more points without the injected faults. */
export const checksLost = ({ comparison, grade }: Pick<AftermathInput, "comparison" | "grade">): Check[] =>
  grade?.failed.filter(({ id }) => comparison?.checks.some(({ check, a, b }) => check === id && a > b)) ?? [];

/** Return clauses that say when the crashed peers were removed, and when the missing copies were restored. */
function describeRecovery({ intervention: { first, last }, until, marks, properties }: AftermathInput): string[] {
  const later = (tick: number) => `${plural(tick - last, "tick")} later`;
  const since = marks.filter(({ tick }) => tick >= first && tick < until);
  const facts: string[] = [];

  const crashed = since.flatMap(({ kind, injected, peer }) => (kind === "crashed" && injected ? peer! : []));
  const removals = since.filter(({ kind, peer }) => kind === "removed" && crashed.includes(peer!));
  if (crashed.length && removals.length === crashed.length && removals.at(-1)!.tick > last)
    facts.push(`all peers had removed ${crashed.length > 1 ? "them" : "it"} ${later(removals.at(-1)!.tick)}`);

  // Report missing copies only if the injected faults caused them, and no crash in the scenario added to them.
  const changes = properties.filter(({ tick, kind }) => tick > first && tick <= until && kind !== "unchecked");
  const copies = changes.filter(({ name }) => name === "replicas");
  const isCausedByFaults = copies.some(({ tick, standing }) => tick <= last + 1 && standing !== "holds");
  const isLost = changes.some(({ name, standing }) => name === "durability" && standing === "violated");
  const repaired = copies.find(({ tick, standing }) => tick - 1 > last && standing === "holds")?.tick;
  const hasOtherCause = since.some(
    ({ kind, injected, tick }) => kind === "crashed" && !injected && tick < (repaired ?? until),
  );
  if (isCausedByFaults && !hasOtherCause && !isLost)
    facts.push(
      repaired ? `every key had all its copies again ${later(repaired - 1)}` : "some keys have too few copies",
    );
  return facts;
}

/** Return clauses about the violations and unanswered operations that the faults caused before snapshot `before`. */
function describeHarm(
  { operations, marks_a, marks_b }: NonNullable<AftermathInput["comparison"]>,
  before = Infinity,
): string[] {
  const violatedIn = (marks: readonly Mark[]) =>
    marks.flatMap(({ kind, detail }) => (kind === "violated" ? detail : []));
  const past = marks_b.filter(({ tick }) => tick < before);
  const violated = [...new Set(violatedIn(past))].filter((name) => !violatedIn(marks_a).includes(name));
  const visibleEffects = violated.flatMap((name) => VIOLATIONS[name] ?? []);
  const unanswered = operations.filter(
    ({ a, b }) => b && isUnanswered(b) && b.ended! < before && !(a && isUnanswered(a)),
  );
  return [
    ...(visibleEffects.length ? visibleEffects : violated.map((name) => `the guarantee “${name}” was violated`)),
    ...(unanswered.length ? [`${plural(unanswered.length, "operation")} got no answer`] : []),
  ];
}

/**
 * Summarise in one sentence what the user's faults did. `isBad` is true if they cost points, answers or guarantees.
 *
 * The faults are only blamed for harm that does not also occur in the run without them.
 */
export function describeAftermath(input: AftermathInput): { text: string; isBad: boolean } {
  const { intervention, comparison, grade, isOver, aheadOf } = input;
  const { first, last, faults } = intervention;
  const ticks = [...new Set(faults.map(({ tick }) => String(tick)))];
  const when =
    ticks.length > MAX_LISTED_ITEMS
      ? `between ticks ${first} and ${last}`
      : `at tick${ticks.length > 1 ? "s" : ""} ${joinWords(ticks)}`;
  const [harmed, lost] = [comparison ? describeHarm(comparison, aheadOf) : [], checksLost(input)];
  const isBad = lost.length + harmed.length > 0;
  // If there was harm, details of the recovery would only distract from it.
  const facts = isBad ? harmed : describeRecovery(input);
  const points = lost.reduce((sum, check) => sum + check.max - check.points, 0);
  if (lost.length)
    facts.push(
      `${plural(lost.length, "check")} ${aheadOf ? "will fail" : "failed"}, which costs ${plural(points, "point")}`,
    );
  else if (comparison && grade?.isFinal) facts.push("no points were lost");
  else if (comparison && grade)
    facts.push(isBad ? "the checks are not decided yet" : "no points have been lost so far");
  else if (comparison && isOver && !isBad)
    facts.push("nothing that you did caused a lost answer or violated a guarantee");

  const deed = `You ${describeFaults(faults)} ${when}`;
  const list = facts.length > 2 ? `${facts.slice(0, -1).join(", ")}, and ${facts.at(-1)}` : facts.join(", and ");
  return { text: list ? `${deed}: ${list}.` : `${deed}.`, isBad };
}
