/** Summarises an experiment's results in sentences. It reports only changes that the confidence intervals support. */
import { groupBy } from "../run/attributes";
import { measureTitle } from "../run/measures";
import { joinWords, plural } from "../run/phrasing";
import type { MeasuredRun } from "../wire";
import { estimate, type Factor, split } from "./curves";
import { settingTitle } from "./settingNames";

/**
 * The minimum number of seeds for a conclusion. Fewer runs too often agree by chance, giving an interval of width 0.
 */
export const MIN_SEEDS = 5;
/** The maximum number of changes that one sentence names. */
const MAX_NAMED = 3;
/**
 * The smallest change that is reported, as a fraction of the larger mean.
 *
 * If the seed has no effect, the intervals have width 0, and any tiny change would otherwise count.
 */
const MIN_CHANGE = 0.005;
/** The tolerance for floating-point errors when intervals are compared. */
const EPSILON = 1e-9;
const MAX_DECIMALS = 20;

/** Put a title's first letter in lower case, unless it starts a name in capitals such as `T_FAIL`. */
const lower = (title: string) => title.replace(/^[A-Z](?=[a-z])/, (first) => first.toLowerCase());

/** Format two different means with at least `minDigits` decimal places, and enough to tell them apart. */
function formatMeans(means: [number, number], minDigits: number): string[] {
  for (let digits = minDigits; ; digits++) {
    const texts = means.map((mean) =>
      mean.toLocaleString("en", { maximumFractionDigits: mean >= 100 ? digits - 1 : digits }),
    );
    if (texts[0] !== texts[1] || digits === MAX_DECIMALS) return texts;
  }
}

/**
 * Describe how a measure changes from the first group of runs to the second.
 *
 * Returns a list with one phrase. The list is empty if the change is not significant, or if any run lacks the measure.
 */
function describeChange(measure: string, ...groups: (readonly MeasuredRun[])[]): string[] {
  if (groups.flat().some(({ numbers }) => numbers[measure] == null)) return [];
  const [before, after] = groups.map((runs) => estimate(runs.map(({ numbers }) => numbers[measure]!)));
  const direction =
    after!.low! > before!.high! + EPSILON ? "rise" : after!.high! < before!.low! - EPSILON ? "fall" : null;
  const means: [number, number] = [before!.y, after!.y];
  if (!direction || Math.abs(means[1] - means[0]) < MIN_CHANGE * Math.max(...means.map(Math.abs))) return [];
  // An availability of 0.96 must not be shown as 1.
  const [from, to] = formatMeans(means, measure === "availability" ? 3 : 1);
  return [`${lower(measureTitle(measure))} ${direction} from ${from} to ${to}`];
}

/** A clear change of a measure. `values` names the two compared values of the setting, as in "4 instead of 1". */
interface Change {
  readonly values: string;
  readonly phrase: string;
  readonly size: number;
}

/** Return the largest clear change of a measure between any two `groups`, or null if there is none. */
function findLargestChange(measure: string, groups: ReturnType<typeof split>): Change | null {
  const meanOf = (runs: readonly MeasuredRun[]) => estimate(runs.map(({ numbers }) => numbers[measure]!)).y;
  let largest: Change | null = null;
  for (const [index, from] of groups.entries())
    // Among equal changes, the one between the most distant values comes first, and is kept.
    for (const to of groups.slice(index + 1).reverse()) {
      const [phrase] = describeChange(measure, from.runs, to.runs);
      const size = Math.abs(meanOf(to.runs) - meanOf(from.runs));
      if (phrase && size > (largest?.size ?? 0))
        largest = { values: `${to.name} instead of ${from.name}`, phrase, size };
    }
  return largest;
}

/**
 * Return texts that name the largest change of each measure among all values of the first varied setting.
 *
 * There is one text for each value of the second setting, or just one if there is no second setting. With too few
 * seeds, a single sentence says so. If the first setting has only one value, the result is empty.
 *
 * @param measures The names of the measures to compare, the most important first.
 */
export function conclusions(
  allRuns: readonly MeasuredRun[],
  [first, second]: readonly Factor[],
  measures: readonly string[],
): string[] {
  if (first!.values.length < 2) return [];
  const curves = split(allRuns, second).map(({ name, runs }) => ({ name, groups: split(runs, first) }));
  if (curves.some(({ groups }) => groups.some(({ runs }) => runs.length < MIN_SEEDS)))
    return [`A conclusion needs at least ${MIN_SEEDS} seeds for each point.`];
  return curves.flatMap(({ name, groups }) => {
    const where = second ? ` and ${name} for ${lower(settingTitle(second.setting))}` : "";
    const setting = `for ${lower(settingTitle(first!.setting))}${where}`;
    const changes = measures.flatMap((measure) => findLargestChange(measure, groups) ?? []);
    if (!changes.length) {
      const names = groups.map((group) => group.name);
      const values = names.length > 2 ? joinWords(names) : `${names[1]} instead of ${names[0]}`;
      return [`With ${values} ${setting}, these runs show no clear difference.`];
    }
    const byValues = groupBy(changes.slice(0, MAX_NAMED), ({ values }) => values);
    const sentences = [...byValues].map(
      ([values, named]) => `With ${values} ${setting}, ${joinWords(named.map(({ phrase }) => phrase))}.`,
    );
    if (changes.length > MAX_NAMED)
      sentences.push(`The charts show ${plural(changes.length - MAX_NAMED, "more change")}.`);
    return [sentences.join(" ")];
  });
}
