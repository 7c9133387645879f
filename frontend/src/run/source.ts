/** The interface through which a `Run` gets its data. See socketSource.ts (server) and savedSource.ts (saved run). */
import type {
  BranchBody,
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

/** Maps each topic that can be fetched about a run to the type of the response. */
export interface Answers {
  readonly info: RunInfo;
  /** The grade at the query's `tick`, or the newest grade if the query has no tick. */
  readonly grade: RunGrade;
  /** All runs that are related by branching, starting with the original run. */
  readonly family: readonly RunInfo[];
  readonly messages: MessageWindow;
  readonly why: Explanation;
  readonly consistency: KeyHistories;
}
export type Topic = keyof Answers;

export interface RunSource {
  /** Whether this is a saved run, which has no server and is read-only. */
  readonly offline: boolean;
  /** Return whether `topic` can be fetched. If `query` is given, test that particular query. */
  canAnswer(topic: Topic, query?: string): boolean;
  /** Fetch a topic. `query` is a query string as in the REST API, such as `tick=40`. */
  fetch<T extends Topic>(topic: T, query?: string, signal?: AbortSignal): Promise<Answers[T]>;
  /** Start delivering frames to the update callback, beginning with a complete frame. */
  watch(): Promise<void>;
  seek(tick: number): Promise<Frame | Problem>;
  /** Fetch the snapshot `tick` and the history of an alternative run that a *Why?* explanation refers to. */
  preview(otherRun: string, tick: number, signal: AbortSignal): Promise<Pick<Frame, "snapshot" | "history">>;
  /** Load the story. `onStory` receives it several times, each time with more detail. */
  story(onStory: (story: Lesson) => void, signal: AbortSignal): Promise<void>;
  control(command: Control["command"], value?: number | null): Promise<RunInfo | Problem>;
  act(line: string | readonly string[]): Promise<RunInfo | Problem>;
  /** Remove the last injected action, provided that it has not taken effect yet. */
  undo(): Promise<RunInfo | Problem>;
  branch(branch: BranchBody): Promise<RunInfo>;
  close(): void;
}

/** A function that opens the source of a run. The source calls `update` for each change. */
export type OpenSource = (update: (message: ModelUpdate) => void) => RunSource;
