/** Finds out when the peers have recovered from a fault, using the changes of the properties and of damaged keys. */
import { lastTickOf } from "../../routing/routes";
import type { DamageChange, PropertyChange } from "../../wire";

/** A range of ticks in which something was wrong. `to` is the first tick in which it was right again, or null. */
export interface Period {
  readonly from: number;
  to: number | null;
}

/** The properties that describe the current state of the peers, as in `tolerance/_episodes.py`. */
const STATE_PROPERTIES: ReadonlySet<string> = new Set([
  "completeness",
  "agreement",
  "replicas",
  "convergence",
  "eventually",
  "detection",
]);

interface Change {
  readonly tick: number;
  readonly subject: string;
  readonly isWrong: boolean;
}

/** Return the periods in which at least one subject was wrong. */
function periodsOf(changes: Change[]): Period[] {
  const periods: Period[] = [];
  const wrong = new Set<string>();
  for (const { tick, subject, isWrong } of changes.sort((a, b) => a.tick - b.tick)) {
    if (isWrong) wrong.add(subject);
    else wrong.delete(subject);
    const last = periods.at(-1);
    const isContinued = last !== undefined && (last.to === null || last.to === tick);
    if (isContinued) last.to = wrong.size ? null : tick;
    else if (wrong.size) periods.push({ from: tick, to: null });
  }
  return periods;
}

const changeOfDamage = ({ tick, kind, count }: DamageChange): Change => ({ tick, subject: kind, isWrong: count > 0 });

/** Return the periods in which keys were lost, wrong, or back after a delete. */
export const damagedPeriods = (damage: readonly DamageChange[]): Period[] => periodsOf(damage.map(changeOfDamage));

/** Return the periods in which the peers had not recovered, or null if no checked property can show a recovery. */
export function unsettledPeriods(
  properties: readonly PropertyChange[],
  damage: readonly DamageChange[],
): Period[] | null {
  const changes: Change[] = [];
  const wasWrong = new Map<string, boolean>();
  let isChecked = false;
  for (const { tick, name, standing, kind } of properties) {
    if (!STATE_PROPERTIES.has(name)) continue;
    isChecked ||= kind !== "unchecked";
    const isWrong = standing !== "holds" && kind !== "unchecked";
    // Most changes of a property only give a new reason.
    if (wasWrong.get(name) === isWrong) continue;
    wasWrong.set(name, isWrong);
    changes.push({ tick: lastTickOf(tick), subject: name, isWrong });
  }
  return isChecked ? periodsOf([...changes, ...damage.map(changeOfDamage)]) : null;
}

/** Return the first period that has not ended by `tick`, if any. */
export function findPeriodAfter(periods: readonly Period[], tick: number): Period | undefined {
  // Churn causes thousands of faults and periods, so we use a binary search.
  let low = 0;
  let high = periods.length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((periods[middle]!.to ?? Infinity) <= tick) low = middle + 1;
    else high = middle;
  }
  return periods[low];
}

/** Return the first tick from `tick` on that is in none of the `periods`, or null if there is none yet. */
export function findFreeTick(periods: readonly Period[], tick: number): number | null {
  const period = findPeriodAfter(periods, tick);
  return period && period.from <= tick ? period.to : tick;
}
