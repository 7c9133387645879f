/** Classifies and names client operations, both those of the built-in store and those of a node's workload. */
import { type OperationKind, OPERATIONS, type OperationView, type Outcome } from "../wire";
import { neededReplies, peersWith } from "./replies";

type Meaning = (typeof OPERATIONS)[OperationKind];
type Asked = Pick<OperationView, "kind" | "key" | "request" | "reads">;

/** Return flags for what an operation does, such as `deletes`. For a workload's request, only `writes` is known. */
export function meaningOf({ kind, request, reads = false }: Asked): Meaning {
  const ofStore = request ? undefined : OPERATIONS[kind as OperationKind];
  return ofStore ?? { needs_key: false, writes: !reads, stores: false, deletes: false, compares: true };
}

/** Return an operation's request as text, such as `read coffee` or `add 3`. */
export const requestOf = ({ kind, key, request }: Asked): string => request || `${kind} ${key}`;

/** Return the value that a successful read or workload request returned to the client, or null for other operations. */
export const answerOf = (operation: OperationView): string | null =>
  operation.outcome === "success" && (operation.request || !meaningOf(operation).writes) ? operation.value : null;

export const hasFailed = ({ outcome }: OperationView): boolean => outcome !== null && outcome !== "success";

/** Return whether an operation ended without any answer to its client. The outcome "failure" counts as an answer. */
export const isUnanswered = ({ outcome }: OperationView): boolean => outcome === "timeout" || outcome === "lost";

/**
 * Return why the built-in store has refused an operation, or null if the replies do not show the cause.
 *
 * Do not call this for other code, which may refuse for reasons of its own.
 */
export function findRefusalCause(operation: OperationView): string | null {
  const { outcome, answers, tallies } = operation;
  const { compares, needs_key } = meaningOf(operation);
  if (outcome !== "failure" || compares || answers.every(({ ok }) => ok)) return null;
  // One of the stores with a planted bug reports a timeout as a failure.
  const replyCount = tallies ? peersWith(operation, "arrived").length : answers.length;
  if (replyCount < neededReplies(operation)) return null;
  return needs_key ? "no such key" : "the key already exists";
}

interface OutcomeWords {
  /** The verb phrase in singular, plural and past tense, such as "times out", "time out" and "timed out". */
  readonly one: string;
  readonly many: string;
  readonly past: string;
  /** A short label for the result, to use in pictures. */
  readonly label: string;
  /** The reason to show if the replicas' responses do not give a better one. */
  readonly because: string;
  readonly question: string;
}

/**
 * How an operation ended. In addition to the outcomes, "wrong" is an answer that contradicts other answers, and
 * "gave-up" means that a student's code logged a failure where it should have succeeded.
 */
export type Ending = Outcome | "wrong" | "gave-up";

/** Return an operation's outcome, or "gave-up" if a student's code logged a failure. The operation must have ended. */
export const endingOf = ({ outcome, logged }: OperationView): Ending => (logged === "fail" ? "gave-up" : outcome!);

/** The words that the page uses for each way in which an operation can end. */
export const OUTCOME_WORDS: Readonly<Record<Ending, OutcomeWords>> = {
  success: { one: "succeeds", many: "succeed", past: "succeeded", label: "done", because: "", question: "Why?" },
  failure: {
    one: "is refused",
    many: "are refused",
    past: "was refused",
    label: "refused",
    because: "it was refused",
    question: "Why did it fail?",
  },
  timeout: {
    one: "times out",
    many: "time out",
    past: "timed out",
    label: "timed out",
    because: "no answer came",
    question: "Why did it time out?",
  },
  lost: {
    one: "is lost: its coordinator went down",
    many: "are lost: their coordinators went down",
    past: "was lost",
    label: "coordinator crashed",
    because: "its coordinator went down",
    question: "Why was it lost?",
  },
  "gave-up": {
    one: "is logged as failed",
    many: "are logged as failed",
    past: "was logged as failed",
    label: "fail",
    because: "its coordinator logged a failure",
    question: "Why did it fail?",
  },
  wrong: {
    one: "gets a wrong answer",
    many: "get wrong answers",
    past: "got a wrong answer",
    label: "wrong answer",
    because: "it contradicts other answers",
    question: "Why?",
  },
};

/** An operation stays visible on the ring for this many ticks after it ends. */
export const AFTERGLOW_TICKS = 6;
