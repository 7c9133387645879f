/** An experiment and its runs so far. */
import { ApiError, runExperiment } from "../run/api";
import { withSetting } from "../run/confSettings";
import { scenarioLoader } from "../run/scenarioLoader.svelte";
import { csvFile, download } from "../ui/download";
import type { MeasuredRun } from "../wire";
import { type Factor, runLabel } from "./curves";

/** `name` and `text`: of the scenario. */
export interface Design {
  readonly name: string;
  readonly text: string;
  readonly factors: readonly Factor[];
  readonly seeds: number;
}

export const runCount = ({ factors, seeds }: Pick<Design, "factors" | "seeds">): number =>
  factors.reduce((count, { values }) => count * values.length, seeds);

export class Experiment {
  /** It goes on while the user watches one of its runs. */
  static latest: Experiment | null = null;

  runs: readonly MeasuredRun[] = $state.raw([]);
  isRunning = $state(true);
  /** Why it was refused, or ended early. */
  error = $state("");
  /** Sentences on words and varied settings that have no effect. */
  notes: readonly string[] = $state.raw([]);
  /** The measures that *Every run* draws; empty: not chosen yet. */
  readonly axes = $state({ x: "", y: "" });
  readonly measures = $derived(Object.keys(this.runs[0]?.numbers ?? {}));
  private readonly abort = new AbortController();

  constructor(readonly design: Design) {
    Experiment.latest?.stop();
    Experiment.latest = this;
    void this.measure();
  }

  stop(): void {
    this.abort.abort();
  }

  /** Play one of its runs in the workbench. */
  open(run: MeasuredRun): void {
    const text = Object.entries(run.values).reduce(
      (text, [setting, value]) => withSetting(text, setting, value),
      this.design.text,
    );
    void scenarioLoader.text(this.design.name, text, { seed: run.seed, label: runLabel(run) });
  }

  download(): void {
    const settings = this.design.factors.map(({ setting }) => setting);
    const rows = this.runs.map(({ values, seed, numbers }) => [
      ...settings.map((name) => values[name]),
      seed,
      ...this.measures.map((name) => numbers[name]),
    ]);
    download(`${this.design.name}-experiment.csv`, csvFile([[...settings, "seed", ...this.measures], ...rows]));
  }

  private async measure(): Promise<void> {
    const { factors, ...others } = this.design;
    const vary = Object.fromEntries(factors.map(({ setting, values }) => [setting, values]));
    try {
      await runExperiment(
        { ...others, vary },
        ({ runs, error, notes }) => {
          [this.runs, this.error] = [[...this.runs, ...runs], error ?? ""];
          if (notes.length) this.notes = notes;
        },
        this.abort.signal,
      );
    } catch (error) {
      if (!this.abort.signal.aborted)
        this.error = error instanceof ApiError ? error.message : "The connection was lost; run the experiment again.";
    }
    this.isRunning = false;
  }
}
