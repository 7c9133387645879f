/** Turns the runs of an experiment into chart data: means over the seeds, with confidence intervals. */
import type { ChartCurve, ChartPoint } from "../ui/chartShapes";
import type { MeasuredRun } from "../wire";
import { areNumbers, numberOf } from "./values";

/** A setting that an experiment varies. The first factor is the x axis, and the second gets one curve per value. */
export interface Factor {
  readonly setting: string;
  readonly values: readonly string[];
}

/** A point in a chart, with the run that opens when the user clicks it. */
export interface RunPoint extends ChartPoint {
  readonly run: MeasuredRun;
}

/**
 * Return the 97.5% quantile of Student's t-distribution.
 *
 * From five degrees of freedom on, it uses a series expansion that is accurate to 0.1%.
 */
const studentT = (degrees: number): number =>
  [12.706, 4.303, 3.182, 2.776][degrees - 1] ?? 1.96 + 2.372 / degrees + 2.823 / degrees ** 2 + 2.9 / degrees ** 3;

/**
 * Return the mean as `y`, and its 95% confidence interval as `low` and `high`.
 *
 * For a single number, there is no interval. `low` is at least 0, because no measure can be negative.
 */
export function estimate(numbers: readonly number[]): Pick<ChartPoint, "y" | "low" | "high"> {
  const n = numbers.length;
  const y = numbers.reduce((sum, value) => sum + value, 0) / n;
  if (n < 2) return { y };
  const margin = studentT(n - 1) * Math.sqrt(numbers.reduce((sum, value) => sum + (value - y) ** 2, 0) / (n - 1) / n);
  return { y, low: Math.max(0, y - margin), high: y + margin };
}

/** Return the values of a run's varied settings as text, such as "T_FAIL 4, FANOUT 2". */
export const valuesText = ({ values }: MeasuredRun): string =>
  Object.entries(values)
    .map((pair) => pair.join(" "))
    .join(", ");
export const runLabel = (run: MeasuredRun): string => `${valuesText(run)}, seed ${run.seed}`;

/** Group the runs by their value of the setting `factor`. Without a factor, return one group with all runs. */
export const split = (runs: readonly MeasuredRun[], factor?: Factor) =>
  factor?.values.map((value) => ({
    name: value,
    runs: runs.filter(({ values }) => values[factor.setting] === value),
  })) ?? [{ name: "", runs }];

const runsWithMeasures = (runs: readonly MeasuredRun[], ...measures: string[]) =>
  runs.filter(({ numbers }) => measures.every((name) => numbers[name] != null));

/**
 * Return curves that plot the mean of `measure` against the first setting, one for each value of the second setting.
 *
 * Each point links to the run that is closest to its mean. Runs that lack the measure are left out.
 */
export function meanCurves(
  allRuns: readonly MeasuredRun[],
  [first, second]: readonly Factor[],
  measure: string,
): ChartCurve<RunPoint>[] {
  const measured = (run: MeasuredRun) => run.numbers[measure]!;
  return split(allRuns, second).map((curve) => ({
    name: curve.name,
    points: split(curve.runs, first).flatMap((group, i) => {
      const runs = runsWithMeasures(group.runs, measure);
      if (!runs.length) return [];
      const mean = estimate(runs.map(measured));
      const run = runs.reduce((best, candidate) =>
        Math.abs(measured(candidate) - mean.y) < Math.abs(measured(best) - mean.y) ? candidate : best,
      );
      return [
        {
          ...mean,
          x: areNumbers(first!.values) ? numberOf(first!.values[i]!) : i,
          run,
          label: `mean of ${runs.length} of ${group.runs.length} runs`,
        },
      ];
    }),
  }));
}

/**
 * Return a scatter plot of the measure named `y` against the measure named `x`, with a dot for each run that has both.
 *
 * @param colors The setting whose values each get their own colour, if any.
 */
export const scatter = (
  allRuns: readonly MeasuredRun[],
  colors: Factor | undefined,
  x: string,
  y: string,
): ChartCurve<RunPoint>[] =>
  split(runsWithMeasures(allRuns, x, y), colors).map(({ name, runs }) => ({
    name,
    points: [],
    dots: runs.map((run) => ({ x: +run.numbers[x]!.toFixed(2), y: run.numbers[y]!, run, label: runLabel(run) })),
  }));

/** Whether the setting `factor` has several values, and all of them gave exactly the same measurements. */
export function hasNoEffect(runs: readonly MeasuredRun[], factor: Factor): boolean {
  const results = split(runs, factor).map((group) => JSON.stringify(group.runs.map(({ numbers }) => numbers)));
  return results.length > 1 && new Set(results).size === 1;
}
