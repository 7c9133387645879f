/** The state of the comparison page. */
import { compareRuns, ApiError } from "../run/api";
import type { CompareRoute } from "../routing/routes";
import { openRun } from "../run/socketSource";
import { Cursor, NORMAL_SPEED } from "../run/cursor.svelte";
import { branchTitle } from "../run/family";
import type { Run } from "../run/run.svelte";
import type { Comparison } from "../wire";
import {
  type SnapshotDifference,
  keyDifferences,
  peerDifferences,
  type SettingValues,
  settingsOf,
} from "./differences";
import { distinctTitles } from "./titles";

interface PairDifferences {
  readonly peers: readonly SnapshotDifference<number>[];
  readonly keys: readonly SnapshotDifference<string>[];
}
const NO_DIFFERENCES: PairDifferences = { peers: [], keys: [] };

/** A measure, with its value for each run. */
export interface MeasureValues {
  readonly name: string;
  readonly values: readonly (number | null)[];
}

/** Return the label of the compared run at `index`: "A" for 0, "B" for 1, and so on. */
export const letterOf = (index: number): string => String.fromCharCode("A".charCodeAt(0) + index);

/** Two runs that share one time cursor, and their differences. Any further runs are only charted and measured. */
export class RunPair extends Cursor {
  readonly a: Run;
  readonly b: Run;
  /** All compared runs, `a` and `b` first. */
  readonly runs: readonly Run[];
  cursor = $state(0);
  comparison: Comparison | null = $state.raw(null);
  measures: readonly MeasureValues[] = $state.raw([]);
  /** Settings that differ. */
  settings: readonly SettingValues[] = $state.raw([]);
  /** The reason why the comparison failed, or null. */
  error: string | null = $state(null);

  readonly ready = $derived.by(() => this.runs.every((run) => run.shown !== null && run.info !== null));
  /** The titles of the runs, which differ from each other. The list is empty until the runs are loaded. */
  readonly titles = $derived.by(() => {
    const infos = this.runs.flatMap(({ info }) => info ?? []);
    return infos.length === this.runs.length ? distinctTitles(infos, branchTitle, this.settings) : [];
  });
  readonly end = $derived.by(() => Math.max(this.a.end, this.b.end));
  readonly ticks = $derived.by(() => Math.max(1, this.end, this.a.info?.ticks ?? 1, this.b.info?.ticks ?? 1));
  /** Whether `a` or `b` ends before the cursor. */
  readonly behind = $derived.by(() => Math.min(this.a.end, this.b.end) < this.cursor);
  /** The peers and keys that differ at the cursor. While a snapshot is loading, the previous result is kept. */
  readonly differences: PairDifferences = $derived.by(() => {
    const [a, b] = [this.a.shown, this.b.shown];
    if (this.behind) this.known = NO_DIFFERENCES;
    else if (a && b && a.tick === b.tick)
      this.known = { peers: peerDifferences(a, b), keys: keyDifferences(this.a.keys, this.b.keys) };
    return this.known;
  });
  private known = NO_DIFFERENCES;

  constructor(route: CompareRoute) {
    super();
    this.a = openRun(route.a, null);
    this.b = openRun(route.b, null);
    this.runs = [this.a, this.b, ...(route.more ?? []).map((run) => openRun(run, null))];
    this.cursor = route.tick ?? 0;
    void this.compare(route.tick === null);
  }

  close(): void {
    this.playing = false;
    for (const run of this.runs) run.close();
  }

  /**
   * Fetch the comparison from the server. An API error is stored in `error`.
   *
   * @param moveCursor Whether to go to the first difference, or to the last compared tick if there is no difference.
   */
  async compare(moveCursor = false): Promise<void> {
    try {
      const [first, ...others] = this.runs.map((run) => run.model.run);
      const comparisons = await Promise.all(others.map((other) => compareRuns(first!, other)));
      this.comparison = comparisons[0]!;
      this.measures = comparisons[0]!.numbers.map(({ name, a }, i) => ({
        name,
        values: [a, ...comparisons.map(({ numbers }) => numbers[i]!.b)],
      }));
      this.settings = settingsOf(comparisons);
      this.error = null;
      if (moveCursor) this.cursor = this.comparison.differ_at ?? this.comparison.until;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.error = error.problem.detail || error.problem.title;
    }
  }

  /** Move both runs to the shared cursor. A run that ends earlier shows its last snapshot. */
  sync(): void {
    const snapshot = this.cursor;
    for (const run of [this.a, this.b]) {
      if (!run.model.live) continue;
      if (snapshot >= run.end ? run.inPast : run.model.pastTick !== snapshot) run.seek(snapshot);
    }
  }

  seek(tick: number): void {
    this.cursor = Math.max(1, Math.min(this.end, Math.round(tick)));
  }

  /** Return the ticks of the events that only one run has. The "previous" and "next" buttons jump to these. */
  protected ticksOf(): number[] {
    const { marks_a = [], marks_b = [] } = this.comparison ?? {};
    return [...marks_a, ...marks_b].map((mark) => mark.tick);
  }

  override togglePlay(): void {
    if (this.playing) this.playing = false;
    else {
      if (this.cursor >= this.end) this.cursor = 0;
      this.play(NORMAL_SPEED);
    }
  }
}
