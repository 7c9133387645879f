/**
 * Finds the faults that a user has written as `AT` lines into a course test or a shipped scenario.
 *
 * The server's answers call these faults "your", but its marks only say so for faults that were added during the run.
 */
import { atLineOf } from "../../run/undoStep";
import type { ActionInfo, Mark, MarkKind } from "../../wire";

export interface AddedFaults {
  readonly actions: readonly ActionInfo[];
  /** The ticks in which the test or the scenario may also crash peers. */
  readonly sharedTicks: ReadonlySet<number>;
}

export const NO_ADDED_FAULTS: AddedFaults = { actions: [], sharedTicks: new Set() };

/**
 * Return those of the scenario's `faults` that are the user's.
 *
 * @param answeredLines The `AT` lines that the server's answers name.
 * @param testTicks The ticks in which the course's tests start.
 */
export function findAddedFaults(
  faults: readonly ActionInfo[],
  answeredLines: readonly string[],
  testTicks: readonly number[],
): AddedFaults {
  const lines = new Set(answeredLines);
  const isAdded = (fault: ActionInfo) => lines.has(atLineOf(fault));
  const otherTicks = faults.filter((fault) => !isAdded(fault)).map(({ tick }) => tick);
  return { actions: faults.filter(isAdded), sharedTicks: new Set([...testTicks, ...otherTicks]) };
}

/** The keywords of the lines that can cause each kind of mark. */
const CAUSES: Partial<Record<MarkKind, RegExp>> = {
  crashed: /^(FAIL|KILL)/,
  restarted: /^RESTART/,
  "restarted-with-disk": /^RESTART/,
  joined: /^JOIN/,
  leaving: /^LEAVE/,
  forgotten: /^FORGET/,
};

/** Return whether one of the added faults has crashed, started or removed the peer of `mark`. */
export function isOfAddedFault({ tick, peer, kind }: Mark, { actions, sharedTicks }: AddedFaults): boolean {
  const causes = actions.filter((action) => action.tick === tick && CAUSES[kind]?.test(action.verb));
  if (causes.some(({ peers }) => peer !== null && peers.includes(peer))) return true;
  // A line such as `FAIL RANDOM` names no peer, so its victim is only known if nothing else crashes peers in the tick.
  return causes.some(({ peers }) => !peers.length) && !sharedTicks.has(tick);
}
