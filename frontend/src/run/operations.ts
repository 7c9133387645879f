/** What an operation means and is called, be it one of the store or of a node's workload. */
import { type OperationKind, OPERATIONS, type OperationView, type Outcome } from "../wire";

type Meaning = (typeof OPERATIONS)[OperationKind];
type Asked = Pick<OperationView, "kind" | "key" | "request" | "reads">;

/** Only its workload knows what such an operation does; the page knows just whether it reads. */
export function meaningOf({ kind, request, reads = false }: Asked): Meaning {
  const ofStore = request ? undefined : OPERATIONS[kind as OperationKind];
  return ofStore ?? { needs_key: false, writes: !reads, stores: false, deletes: false, compares: true };
}

/** Such as `read coffee` or `add 3`. */
export const requestOf = ({ kind, key, request }: Asked): string => request || `${kind} ${key}`;

/** What a client was told besides its success; null: nothing. */
export const answerOf = (operation: OperationView): string | null =>
  operation.outcome === "success" && (operation.request || !meaningOf(operation).writes) ? operation.value : null;

export const hasFailed = ({ outcome }: OperationView): boolean => outcome !== null && outcome !== "success";

/** Whether its client has heard nothing. A `failure` is an answer. */
export const isUnanswered = ({ outcome }: OperationView): boolean => outcome === "timeout" || outcome === "lost";

interface OutcomeWords {
  /** What one operation does, what several do, and what one did. */
  readonly one: string;
  readonly many: string;
  readonly past: string;
  /** What its client has got, as the label of a picture. */
  readonly label: string;
  /** The reason, where no votes of replicas tell more. */
  readonly because: string;
  readonly question: string;
}

/** `wrong`: an answer that contradicts others. `gave-up`: a student's code has logged a fail where a success was due. */
export type Ending = Outcome | "wrong" | "gave-up";

/** Of an operation that has ended. */
export const endingOf = ({ outcome, logged }: OperationView): Ending => (logged === "fail" ? "gave-up" : outcome!);

/** The page's words for the end of an operation. */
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
    one: "is lost with its coordinator",
    many: "are lost with their coordinators",
    past: "was lost",
    label: "coordinator crashed",
    because: "its peer went down",
    question: "Why was it lost?",
  },
  "gave-up": {
    one: "is logged as a fail",
    many: "are logged as fails",
    past: "was logged as a fail",
    label: "fail",
    because: "its peer logged a fail",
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

/** An operation stays on the ring for this many ticks after its end. */
export const AFTERGLOW = 6;
