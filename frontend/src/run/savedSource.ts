/** A `RunSource` that reads a saved run embedded in the page, without a server. */
import type {
  Frame,
  History,
  KeyHistories,
  KeyView,
  Lesson,
  MessageWindow,
  PeerView,
  Problem,
  RunGrade,
  RunInfo,
  Snapshot,
  Explanation,
} from "../wire";
import { problem, ApiError } from "./api";
import { isGossip, sentIn } from "./messages";
import type { Answers, RunSource, Topic } from "./source";
import type { ModelUpdate } from "./runModel";

/** The contents of a saved run, as the server writes them. */
export interface SavedRun {
  readonly info: RunInfo;
  readonly history: History;
  /** The first snapshot in full, followed by the difference to each later snapshot. */
  readonly pictures: readonly [Snapshot, ...SavedDifference[]];
  readonly grades: readonly RunGrade[];
  readonly consistency: KeyHistories;
  readonly story: Lesson;
  readonly messages: MessageWindow | null;
  /** The saved *Why?* explanations, keyed by the query string of their question. */
  readonly why: Readonly<Record<string, Explanation>>;
  /** The alternative runs that explanations refer to, by `other_run`. Only the snapshots of their steps are saved. */
  readonly other_runs: Readonly<Record<string, Pick<SavedRun, "history" | "pictures">>>;
}

/** A change to a list: either the whole new list, or the changed indexes (`at`) and their new values (`to`). */
type ElementChanges<T> =
  { readonly all: readonly T[] | null } | { readonly at: readonly number[]; readonly to: readonly T[] };

/** The fields of a snapshot that differ from the previous snapshot. */
export type SavedDifference = Partial<Omit<Snapshot, "peers" | "keys">> & {
  readonly peers?: ElementChanges<PeerView>;
  readonly keys?: ElementChanges<KeyView>;
};

/** Decode a saved run from JSON that was compressed with deflate and then encoded as base64. */
export async function decodeSavedRun(text: string): Promise<SavedRun> {
  const bytes = Uint8Array.from(atob(text.trim()), (letter) => letter.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  return (await new Response(stream).json()) as SavedRun;
}

/** Rebuild all snapshots from the first one and the saved differences. Unchanged parts are shared, not copied. */
export function restoreSnapshots([first, ...differences]: SavedRun["pictures"]): Snapshot[] {
  let last = first;
  return [
    first,
    ...differences.map(({ peers, keys, ...rest }) => {
      last = {
        ...last,
        ...rest,
        peers: peers ? (applyDifference(last.peers, peers) ?? []) : last.peers,
        keys: keys ? applyDifference(last.keys, keys) : last.keys,
      };
      return last;
    }),
  ];
}

function applyDifference<T>(before: readonly T[] | null, changes: ElementChanges<T>): readonly T[] | null {
  if ("all" in changes) return changes.all;
  const after = [...(before ?? [])];
  changes.at.forEach((index, i) => (after[index] = changes.to[i]!));
  return after;
}

/** Return the grade at snapshot `tick`, given `grades`, which has one entry for each change of the grade. */
export function gradeAt(grades: readonly RunGrade[], tick: number): RunGrade {
  const last = grades.findLast((grade) => grade.tick <= tick) ?? grades[0]!;
  return { ...last, tick };
}

/** Return the saved messages that match `query`. The filters are the same as in the server's `MessageQuery`. */
export function selectMessages(all: MessageWindow, query: URLSearchParams): MessageWindow {
  const number = (name: string, fallback: number) => Number(query.get(name) ?? fallback);
  const [first, until] = [number("from", 0), Math.min(number("to", all.until), all.until)];
  const [layer, kind, key] = ["layer", "kind", "key"].map((name) => query.get(name));
  const [peer, transaction] = [number("peer", 0), number("transaction", 0)];
  const counts = new Array<number>(Math.max(0, until - first)).fill(0);
  const matching = all.ids.flatMap((id, i) => {
    const tick = sentIn(id);
    const isMatch =
      tick >= first &&
      tick < until &&
      (!layer || isGossip(id) === (layer === "membership")) &&
      (!kind || all.kinds[i] === kind) &&
      (!peer || all.sources[i] === peer || all.targets[i] === peer) &&
      (!transaction || all.transactions[i] === transaction) &&
      // Only the first few keys of a message are saved, so a message with more keys may match too.
      (!key || all.keys[i]!.includes(key) || all.more_keys[i]! > 0);
    if (isMatch) counts[tick - first]!++;
    return isMatch ? i : [];
  });
  const every = Math.max(1, Math.ceil(matching.length / number("limit", 5000)));
  const chosen = matching.filter((_, i) => i % every === 0);
  const pickChosen = <T>(column: readonly T[]): T[] => chosen.map((i) => column[i]!);
  return {
    ...{ first, until, total: matching.length, every, counts },
    ...{
      ids: pickChosen(all.ids),
      kinds: pickChosen(all.kinds),
      sources: pickChosen(all.sources),
      targets: pickChosen(all.targets),
    },
    ...{
      fates: pickChosen(all.fates),
      arrivals: pickChosen(all.arrivals),
      keys: pickChosen(all.keys),
      more_keys: pickChosen(all.more_keys),
    },
    transactions: pickChosen(all.transactions),
    moments: all.moments.filter(
      ({ tick, observer, member }) => tick >= first && tick < until && (!peer || observer === peer || member === peer),
    ),
    more_moments: all.more_moments,
  };
}

const READ_ONLY = problem(409, "Not done", "This is a saved run, so it is read-only.");

/** Serves a saved run from memory. Every command that would change the run is rejected. */
export class SavedSource implements RunSource {
  readonly offline = true;
  private readonly snapshots: readonly Snapshot[];
  private readonly answers: { readonly [topic in Topic]?: (query: URLSearchParams) => Answers[topic] } = {
    info: () => this.saved.info,
    grade: (query) => gradeAt(this.saved.grades, Number(query.get("tick") ?? this.snapshots.length - 1)),
    family: () => [],
    consistency: () => this.saved.consistency,
    messages: (query) => selectMessages(this.saved.messages!, query),
    why: (query) => this.saved.why[query.toString()]!,
  };

  constructor(
    private readonly saved: SavedRun,
    private readonly update: (message: ModelUpdate) => void,
  ) {
    this.snapshots = restoreSnapshots(saved.pictures);
    // This is deferred, because the caller must have stored the source before the first update arrives.
    queueMicrotask(() => void this.watch());
  }

  async watch(): Promise<void> {
    const frame = this.frame(this.snapshots.length - 1);
    this.update({ type: "frame", frame: { ...frame, history: this.saved.history } });
    this.update({ type: "linked", link: "live" });
  }

  async seek(tick: number): Promise<Frame> {
    return this.frame(tick);
  }

  canAnswer(topic: Topic, query?: string): boolean {
    if (topic === "messages") return this.saved.messages !== null;
    if (topic === "why" && query !== undefined) return query in this.saved.why;
    return topic in this.answers;
  }

  async fetch<T extends Topic>(topic: T, query = ""): Promise<Answers[T]> {
    const answer = this.canAnswer(topic, query) && this.answers[topic];
    if (!answer) throw new ApiError(problem(404, "Not saved", "The saved file does not contain this information."));
    return answer(new URLSearchParams(query)) as Answers[T];
  }

  async preview(otherRun: string, tick: number): Promise<Pick<Frame, "snapshot" | "history">> {
    const { history, pictures } = this.saved.other_runs[otherRun]!;
    const snapshot = restoreSnapshots(pictures).find((candidate) => candidate.tick === tick);
    if (!snapshot)
      throw new ApiError(
        problem(
          404,
          "Not saved",
          "This tick was not saved. The saved file contains only the ticks that are shown in the explanation.",
        ),
      );
    return { snapshot, history };
  }

  async story(onStory: (story: Lesson) => void): Promise<void> {
    onStory(this.saved.story);
  }

  async control(): Promise<Problem> {
    return READ_ONLY;
  }

  async act(): Promise<Problem> {
    return READ_ONLY;
  }

  async undo(): Promise<Problem> {
    return READ_ONLY;
  }

  async branch(): Promise<RunInfo> {
    throw new ApiError(READ_ONLY);
  }

  close(): void {}

  private frame(tick: number): Frame {
    const snapshot = this.snapshots[Math.min(tick, this.snapshots.length - 1)]!;
    const { id, state } = this.saved.info;
    return { run: id, number: 1, complete: true, state, snapshot, history: null };
  }
}
