/** Runs an experiment on the server, and collects the results as they arrive. */
import { ApiError, runExperiment } from "../run/api";
import { withSetting } from "../run/confSettings";
import { scenarioLoader } from "../run/scenarioLoader.svelte";
import { csvFile, download } from "../ui/download";
import type { MeasuredRun } from "../wire";
import { type Factor, runLabel } from "./curves";
import { isName } from "./settingNames";
import { numberOf } from "./values";

/** The inputs of an experiment: a scenario's `name` and `text`, the settings to vary, and the number of seeds. */
export interface Design {
  readonly name: string;
  readonly text: string;
  readonly factors: readonly Factor[];
  /** The values of those names in `text` that are not varied. */
  readonly numbers: Readonly<Record<string, string>>;
  readonly seeds: number;
  /** The first tick whose operations count for the availability. */
  readonly since: number;
}

/** Return the total number of runs in an experiment: one for each seed and each combination of values. */
export const runCount = ({ factors, seeds }: Pick<Design, "factors" | "seeds">): number =>
  factors.reduce((count, { values }) => count * values.length, seeds);

/** An experiment and its results so far. Creating an instance starts it, and stops the previous experiment. */
export class Experiment {
  /** The most recent experiment. It is kept here so that it continues while the user opens one of its runs. */
  static latest: Experiment | null = null;

  runs: readonly MeasuredRun[] = $state.raw([]);
  isRunning = $state(true);
  /** The reason why the experiment was rejected or ended early, or else an empty string. */
  error = $state("");
  /** The server's warnings about scenario lines and varied settings that have no effect. */
  notes: readonly string[] = $state.raw([]);
  /** The measures on the axes of the scatter plot. An empty string means that the user has not chosen one yet. */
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

  /** Start one of the experiment's runs again with the same settings and seed, and open its page. */
  open(run: MeasuredRun): void {
    let text = this.design.text;
    const numbers = { ...this.design.numbers };
    for (const [setting, value] of Object.entries(run.values)) {
      if (isName(setting)) numbers[setting] = value;
      else text = withSetting(text, setting, value);
    }
    void scenarioLoader.text(this.design.name, text, { seed: run.seed, label: runLabel(run), numbers });
  }

  /** Download the results so far as a CSV file with one row per run. */
  download(): void {
    const settings = this.design.factors.map(({ setting }) => setting);
    const rows = this.runs.map(({ values, seed, numbers }) => [
      ...settings.map((name) => (isName(name) ? numberOf(values[name]!) : values[name])),
      seed,
      ...this.measures.map((name) => numbers[name]),
    ]);
    // A name keeps its `$` only if a measure has the same column.
    const columns = settings.map((name) => (this.measures.includes(name.slice(1)) ? name : name.replace(/^\$/, "")));
    download(`${this.design.name}-experiment.csv`, csvFile([[...columns, "seed", ...this.measures], ...rows]));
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
        this.error = error instanceof ApiError ? error.message : "The connection was lost. Run the experiment again.";
    }
    this.isRunning = false;
  }
}
