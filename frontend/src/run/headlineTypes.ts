/** The input and the result of headline.ts, which findings.ts needs too. */
import type { Cure, KeyView, Mark, NodeInfo, OperationView, PropertyChange, Snapshot, ToleranceReport } from "../wire";

/** The data from which the headlines of one snapshot are computed. */
export interface HeadlineInput {
  readonly shown: Snapshot;
  readonly keys: readonly KeyView[];
  /** The operations as they were at that snapshot. */
  readonly operations: readonly OperationView[];
  readonly properties: readonly PropertyChange[];
  readonly marks: readonly Mark[];
  readonly node: NodeInfo | null;
  /** The name of the attribute that holds a peer's role, such as leader or follower. */
  readonly role: string | undefined;
  /** The transaction numbers of the operations that the course's test expects to fail. */
  readonly expected?: ReadonlySet<number>;
  /** Whether the grade, which can arrive after the snapshot, has yet to say if an operation was meant to fail. */
  readonly awaitsGrade?: (operation: OperationView) => boolean;
  /** Whether the course grades only the member lists. Headlines about keys then come last, unless they are "bad". */
  readonly isMembershipTest?: boolean;
  /** Whether the run is a test of the course, and all faults so far belong to that test. */
  readonly isScripted?: boolean;
  /** Whether the banner narrates a test of the course. The answer for a user's fault then reports its recovery. */
  readonly isNarrated?: boolean;
  /** The names of the violated properties for which the peers are not to blame. They are never "bad". */
  readonly exempt?: ReadonlySet<string>;
}

export interface Headline {
  readonly text: string;
  /** A second line in smaller type, such as the evidence for `text`. */
  readonly detail?: string;
  /** Whether the headline says how far the course's test is. */
  readonly isTest?: boolean;
  /** Whether that test has ended, so that it must not be named beside newer events. */
  readonly isOver?: boolean;
  /** Whether the headline only counts the peers and keys, for lack of anything else to report. */
  readonly isFallback?: boolean;
  /** A shorter text, for narrow spaces or pages that show the full text elsewhere. It may be empty. */
  readonly brief?: string;
  /** "bad" is drawn in red, and is only for a failed check or guarantee. A fault or a timeout alone is "doubtful". */
  readonly tone: "bad" | "doubtful" | "good" | "plain";
  /** Clicking the headline goes to this tick, and selects `key` or `peer`. */
  readonly tick?: number | undefined;
  readonly key?: string | null;
  readonly peer?: number | null;
  /** The *Why?* question about this headline, as a query string for `/why`. */
  readonly why?: string;
  /** The properties whose status this headline reports, so that they need no separate headline. */
  readonly covers?: readonly string[];
  /** The suggested fixes, if the headline reports that the store is waiting for peers. */
  readonly cures?: readonly Cure[];
  /** Whether the headline says how far the peers are in noticing a fault or repairing its effects. */
  readonly isProgress?: boolean;
  /** The server's result, if the headline reports whether the system has survived. */
  readonly tolerance?: ToleranceReport["result"];
}
