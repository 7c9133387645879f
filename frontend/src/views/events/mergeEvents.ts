/**
 * Merges similar events into lines, without listing an effect before its cause.
 *
 * A merged line stands where its first event stands. So an event must not join a line that began before a possible
 * cause of that event. It begins a new line instead.
 */
import type { FeedEvent, FeedLine, Stage } from "./feedLine";

/** Consecutive events are merged only if they are at most this many ticks apart. */
const MAX_GAP_TICKS = 5;

const ORIGINS: readonly Stage[] = ["fault", "error"];
/** For each stage, the other stages whose events can cause it. Events of one `topic` can also cause each other. */
const CAUSES: Readonly<Record<Stage, readonly Stage[]>> = {
  fault: [],
  error: ["fault"],
  note: ORIGINS,
  suspicion: ORIGINS,
  removal: [...ORIGINS, "suspicion"],
  success: ORIGINS,
  failure: [...ORIGINS, "removal", "success"],
  damage: [...ORIGINS, "removal", "success"],
  guarantee: [...ORIGINS, "removal", "success", "failure", "damage"],
};

/** A group of similar events, oldest first. `indexes` has the index of each in the list of all events. */
interface Crowd {
  readonly events: FeedEvent[];
  readonly indexes: number[];
}

/** Return whether a crowd has enough events for a merged line. Otherwise each event keeps its own line. */
const isMerged = ({ events }: Crowd): boolean => events.length >= events[0]!.least;

function groupEvents(events: readonly FeedEvent[]): Crowd[] {
  const crowds: Crowd[] = [];
  const newestOfKind = new Map<string, Crowd>();
  /** For each stage, the index at which its newest line stands. */
  const stageIndexes = new Map<Stage, number>();
  const newestOfTopic = new Map<string, { readonly crowd: Crowd; readonly index: number }>();

  function canJoin(event: FeedEvent, crowd: Crowd): boolean {
    const start = crowd.indexes[0]!;
    if (!event.isExempt && event.tick - crowd.events.at(-1)!.tick > MAX_GAP_TICKS) return false;
    const related = event.topic === undefined ? undefined : newestOfTopic.get(event.topic);
    if (related && related.crowd !== crowd && related.index > start) return false;
    return CAUSES[event.stage].every((stage) => (stageIndexes.get(stage) ?? 0) <= start);
  }

  for (const [index, event] of events.entries()) {
    let crowd = newestOfKind.get(event.kind);
    if (!crowd || !canJoin(event, crowd)) {
      crowd = { events: [], indexes: [] };
      crowds.push(crowd);
      newestOfKind.set(event.kind, crowd);
    }
    crowd.events.push(event);
    crowd.indexes.push(index);
    const lineIndex = isMerged(crowd) ? crowd.indexes[0]! : index;
    stageIndexes.set(event.stage, Math.max(lineIndex, stageIndexes.get(event.stage) ?? 0));
    if (event.topic !== undefined) newestOfTopic.set(event.topic, { crowd, index: lineIndex });
  }
  return crowds;
}

function mergedLineOf({ events }: Crowd): FeedLine {
  const first = events[0]!;
  const last = events.at(-1)!;
  return { ...first, lastTick: last.tick, tone: last.tone, text: first.many(events) };
}

/**
 * Return the lines for `events`, the newest first. `events` must be in order of time.
 *
 * A merged line has the "Why?" question of its first event, and the tone of its last event.
 */
export function feedLines(events: readonly FeedEvent[]): FeedLine[] {
  const lines: (FeedLine | undefined)[] = Array(events.length);
  for (const crowd of groupEvents(events)) {
    if (isMerged(crowd)) lines[crowd.indexes[0]!] = mergedLineOf(crowd);
    else for (const index of crowd.indexes) lines[index] = events[index];
  }
  return lines.filter((line) => line !== undefined).reverse();
}
