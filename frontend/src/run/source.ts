/** Sources of a run: the server, or a saved run inside the page. */
import type {
  BranchBody,
  Comparison,
  Control,
  Frame,
  KeyHistories,
  Lesson,
  MessageWindow,
  Problem,
  RunGrade,
  RunInfo,
  Explanation,
} from "../wire";
import type { ModelUpdate } from "./runModel";

/** Topics about a run, with the type of their answer. */
export interface Answers {
  readonly info: RunInfo;
  /** At the query's `tick`, else at the end. */
  readonly grade: RunGrade;
  /** All runs that share a branch, the first one first. */
  readonly family: readonly RunInfo[];
  readonly messages: MessageWindow;
  readonly why: Explanation;
  readonly consistency: KeyHistories;
  /** The run (b) beside itself without the actions that were injected from the query's `since` on (a). */
  readonly without: Comparison;
}
export type Topic = keyof Answers;

export interface RunSource {
  /** Saved and read-only. */
  readonly offline: boolean;
  /** Whether a topic is available, or exactly this `query` of it. */
  canAnswer(topic: Topic, query?: string): boolean;
  /** Fetch a topic. `query`: as in the URL of the REST interface. */
  fetch<T extends Topic>(topic: T, query?: string, signal?: AbortSignal): Promise<Answers[T]>;
  /** Send a complete frame, then all that follow. */
  watch(): Promise<void>;
  seek(tick: number): Promise<Frame | Problem>;
  /** Fetch a snapshot, and the history, of the `other_run` of an explanation. */
  preview(otherRun: string, tick: number, signal: AbortSignal): Promise<Pick<Frame, "snapshot" | "history">>;
  /** Load the story. `onStory` receives it several times, each time with more detail. */
  story(onStory: (story: Lesson) => void, signal: AbortSignal): Promise<void>;
  control(command: Control["command"], value?: number | null): Promise<RunInfo | Problem>;
  act(line: string | readonly string[]): Promise<RunInfo | Problem>;
  /** Undo the last injected action, if it is pending. */
  undo(): Promise<RunInfo | Problem>;
  branch(branch: BranchBody): Promise<RunInfo>;
  close(): void;
}

/** Opens the source of a run, which sends its updates to `tell`. */
export type OpenSource = (update: (message: ModelUpdate) => void) => RunSource;
