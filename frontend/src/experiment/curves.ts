/** The runs of an experiment as curves: means over the seeds, with confidence intervals. */
import type { ChartCurve, ChartPoint } from "../ui/chartShapes";
import type { MeasuredRun } from "../wire";
import { areNumbers } from "./values";

/** A varied setting. The first one is the x axis, and the second has a curve per value. */
export interface Factor {
  readonly setting: string;
  readonly values: readonly string[];
}

/** `run`: the one that a click opens. */
export interface RunPoint extends ChartPoint {
  readonly run: MeasuredRun;
}

/** The 97.5 % quantile of Student's t; from five degrees of freedom on by its expansion, to 0.1 %. */
const studentT = (degrees: number): number =>
  [12.706, 4.303, 3.182, 2.776][degrees - 1] ?? 1.96 + 2.372 / degrees + 2.823 / degrees ** 2 + 2.9 / degrees ** 3;

/** Return the mean `y` and its 95 % confidence interval, which a single number lacks. No measure is negative. */
export function estimate(numbers: readonly number[]): Pick<ChartPoint, "y" | "low" | "high"> {
  const n = numbers.length;
  const y = numbers.reduce((sum, one) => sum + one, 0) / n;
  if (n < 2) return { y };
  const margin = studentT(n - 1) * Math.sqrt(numbers.reduce((sum, one) => sum + (one - y) ** 2, 0) / (n - 1) / n);
  return { y, low: Math.max(0, y - margin), high: y + margin };
}

export const valuesText = ({ values }: MeasuredRun): string =>
  Object.entries(values)
    .map((pair) => pair.join(" "))
    .join(", ");
export const runLabel = (run: MeasuredRun): string => `${valuesText(run)}, seed ${run.seed}`;

/** Return the runs for each value of a setting; without one, all in one group. */
export const split = (runs: readonly MeasuredRun[], factor?: Factor) =>
  factor?.values.map((value) => ({
    name: value,
    runs: runs.filter(({ values }) => values[factor.setting] === value),
  })) ?? [{ name: "", runs }];

const having = (runs: readonly MeasuredRun[], ...measures: string[]) =>
  runs.filter(({ numbers }) => measures.every((name) => numbers[name] != null));

/** Return a measure over the first setting. A point stands for the run that is closest to it. */
export function meanCurves(
  all: readonly MeasuredRun[],
  [first, second]: readonly Factor[],
  measure: string,
): ChartCurve<RunPoint>[] {
  const of = (run: MeasuredRun) => run.numbers[measure]!;
  return split(all, second).map((curve) => ({
    name: curve.name,
    points: split(curve.runs, first).flatMap((group, i) => {
      const runs = having(group.runs, measure);
      if (!runs.length) return [];
      const mean = estimate(runs.map(of));
      const run = runs.reduce((best, one) => (Math.abs(of(one) - mean.y) < Math.abs(of(best) - mean.y) ? one : best));
      return [
        {
          ...mean,
          x: areNumbers(first!.values) ? +first!.values[i]! : i,
          run,
          label: `mean of ${runs.length} of ${group.runs.length} runs`,
        },
      ];
    }),
  }));
}

/** Return a dot for each run, with one measure against another. */
export const scatter = (
  all: readonly MeasuredRun[],
  colors: Factor | undefined,
  x: string,
  y: string,
): ChartCurve<RunPoint>[] =>
  split(having(all, x, y), colors).map(({ name, runs }) => ({
    name,
    points: [],
    dots: runs.map((run) => ({ x: +run.numbers[x]!.toFixed(2), y: run.numbers[y]!, run, label: runLabel(run) })),
  }));

/** Whether a setting has several values, and yet no run differs by it. */
export function hasNoEffect(runs: readonly MeasuredRun[], factor: Factor): boolean {
  const results = split(runs, factor).map((group) => JSON.stringify(group.runs.map(({ numbers }) => numbers)));
  return results.length > 1 && new Set(results).size === 1;
}
