/** The types of the event list's lines, and of the events that they are made from. */
import type { OperationView } from "../../wire";

/** One line of the event list. It describes a single event or a group of similar events. */
export interface FeedLine {
  /** The tick of the line's first event. */
  readonly tick: number;
  /** The tick of the last event. Only a line that merges several events has it. */
  readonly lastTick?: number;
  readonly text: string;
  /**
   * Selects the line's colour and icon. Faults are injected on purpose, so they have their own tone instead of "bad".
   */
  readonly tone: "good" | "fault" | "doubtful" | "bad" | "plain";
  /** The question that the line's "Why?" button opens, or an empty string if it has no button. */
  readonly why: string;
  /** The operation that the line describes. If the line merges several operations, this is the first. */
  readonly operation?: OperationView;
  /** Whether this is a fault or the end of a fault. Such lines explain the others, so `chooseLines` prefers them. */
  readonly isFault?: boolean;
  /** Whether the line says that keys are damaged or restored. `chooseLines` keeps it like a fault. */
  readonly isDamage?: boolean;
  /** Whether the line lists the violated guarantees for which the peers are not to blame. */
  readonly isExempt?: boolean;
  /** Whether the user has added this action. */
  readonly isOwn?: boolean;
}

/** The place of an event in a chain of causes. mergeEvents.ts says which stage can cause which. */
export type Stage =
  "fault" | "error" | "note" | "suspicion" | "removal" | "success" | "failure" | "damage" | "guarantee";

/** A single event, with the rules for merging it with similar events into one line. */
export interface FeedEvent extends FeedLine {
  /** Only events of the same kind are merged. */
  readonly kind: string;
  readonly stage: Stage;
  /** Events with the same topic stay in their order, such as the crash and the restart of one peer. */
  readonly topic?: string | undefined;
  /** The minimum number of events that are merged into one line. */
  readonly least: number;
  /** Returns the text of the merged line. */
  readonly many: (events: readonly FeedEvent[]) => string;
  /** The peer that the event is about, the kind of its operation, or the name of its guarantee. */
  readonly subject: string | number | null;
}
